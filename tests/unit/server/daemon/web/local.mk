# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/web/all
tests_unit_server_daemon_web_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_web_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/web/test_figures.c \
	tests/unit/server/daemon/web/test_metrics.c \
	tests/unit/server/daemon/web/test_own_name.c \
	tests/unit/server/daemon/web/test_page.c \
	tests/unit/server/daemon/web/test_self_lookup.c \
	tests/unit/server/daemon/web/test_web.c
