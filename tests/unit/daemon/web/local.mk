# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/daemon/web/all
tests_unit_daemon_web_all_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_web_all_SOURCES = $(unit_main) \
	tests/unit/daemon/web/test_figures.c \
	tests/unit/daemon/web/test_metrics.c \
	tests/unit/daemon/web/test_own_name.c \
	tests/unit/daemon/web/test_page.c \
	tests/unit/daemon/web/test_self_lookup.c \
	tests/unit/daemon/web/test_web.c
