# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/reply/all
tests_unit_server_core_reply_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_reply_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/server/core/reply/test_save.c
