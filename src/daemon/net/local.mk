# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/net/address_file.c src/daemon/net/address_file.h \
	src/daemon/net/bind_fault.c src/daemon/net/bind_fault.h \
	src/daemon/net/cluster_thread.c src/daemon/net/cluster_thread.h \
	src/daemon/net/exit_auth.c src/daemon/net/exit_auth.h \
	src/daemon/net/fdstore.c src/daemon/net/fdstore.h \
	src/daemon/net/inherited.c src/daemon/net/inherited.h \
	src/daemon/net/latency.c src/daemon/net/latency.h \
	src/daemon/net/listeners.c src/daemon/net/listeners.h \
	src/daemon/net/netstat.c src/daemon/net/netstat.h \
	src/daemon/net/packet_queue.c src/daemon/net/packet_queue.h \
	src/daemon/net/pause.c src/daemon/net/pause.h \
	src/daemon/net/peer_sockets.c src/daemon/net/peer_sockets.h \
	src/daemon/net/probe.c src/daemon/net/probe.h \
	src/daemon/net/seeds.c src/daemon/net/seeds.h \
	src/daemon/net/udp.c src/daemon/net/udp.h \
	src/daemon/net/worker.c src/daemon/net/worker.h
