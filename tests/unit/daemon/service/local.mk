# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/daemon/service/all
tests_unit_daemon_service_all_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_service_all_SOURCES = $(unit_main) \
	tests/unit/daemon/service/test_loop.c \
	tests/unit/daemon/service/test_restart.c \
	tests/unit/daemon/service/test_watchdog.c
