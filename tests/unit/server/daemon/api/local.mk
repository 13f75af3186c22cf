# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/api/all
tests_unit_server_daemon_api_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_api_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/api/test_methods.c
