# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/daemon/net/all
# Before glibc 2.34, dlsym() is in libdl.
tests_unit_daemon_net_all_LDADD = $(daemon_test_ldadd) -ldl
tests_unit_daemon_net_all_SOURCES = $(unit_main) \
	tests/unit/daemon/net/test_address_file.c \
	tests/unit/daemon/net/test_fdstore.c \
	tests/unit/daemon/net/test_inherited.c \
	tests/unit/daemon/net/test_latency.c \
	tests/unit/daemon/net/test_listeners.c \
	tests/unit/daemon/net/test_netstat.c \
	tests/unit/daemon/net/test_packet_queue.c \
	tests/unit/daemon/net/test_pause.c \
	tests/unit/daemon/net/test_peer_sockets.c \
	tests/unit/daemon/net/test_probe.c \
	tests/unit/daemon/net/test_seeds.c \
	tests/unit/daemon/net/test_udp.c \
	tests/unit/daemon/net/test_exit_auth.c \
	tests/unit/daemon/net/test_worker.c
