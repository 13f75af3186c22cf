# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/daemon/api/all
tests_unit_daemon_api_all_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_api_all_SOURCES = $(unit_main) \
	tests/unit/daemon/api/test_methods.c
