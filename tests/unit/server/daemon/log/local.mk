# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/log/all
tests_unit_server_daemon_log_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_log_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/log/test_log.c \
	tests/unit/server/daemon/log/test_log_form.c \
	tests/unit/server/daemon/log/test_log_json.c \
	tests/unit/server/daemon/log/test_log_out.c \
	tests/unit/server/daemon/log/test_log_ring.c \
	tests/unit/server/daemon/log/test_log_text.c
