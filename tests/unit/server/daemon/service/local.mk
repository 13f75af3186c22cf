# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/service/all
tests_unit_server_daemon_service_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_service_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/service/test_loop.c \
	tests/unit/server/daemon/service/test_restart.c \
	tests/unit/server/daemon/service/test_watchdog.c
