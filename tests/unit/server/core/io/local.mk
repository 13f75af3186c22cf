# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/io/all
tests_unit_server_core_io_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_io_all_SOURCES = $(unit_main) \
	tests/unit/server/core/io/test_stats.c
