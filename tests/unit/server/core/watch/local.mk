# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/watch/all
tests_unit_server_core_watch_all_LDADD = libsim.a $(core_test_ldadd)
tests_unit_server_core_watch_all_SOURCES = $(unit_main) \
	tests/unit/server/core/watch/test_watch.c \
	tests/unit/server/core/watch/test_watch_known.c
