# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/control/all
tests_unit_server_daemon_control_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_control_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/control/test_census.c \
	tests/unit/server/daemon/control/test_control.c \
	tests/unit/server/daemon/control/test_control_client.c \
	tests/unit/server/daemon/control/test_control_service.c \
	tests/unit/server/daemon/control/test_control_socket.c \
	tests/unit/server/daemon/control/test_health.c \
	tests/unit/server/daemon/control/test_own_address.c \
	tests/unit/server/daemon/control/test_placement.c \
	tests/unit/server/daemon/control/test_replaced.c \
	tests/unit/server/daemon/control/test_control_socket_acl.c \
	tests/unit/server/daemon/control/test_statsjson.c \
	tests/unit/server/daemon/control/test_transfer.c \
	tests/unit/server/daemon/control/test_varlink.c
