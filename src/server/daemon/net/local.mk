# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/net/address_file.c src/server/daemon/net/address_file.h \
	src/server/daemon/net/bind_fault.c src/server/daemon/net/bind_fault.h \
	src/server/daemon/net/cluster_thread.c src/server/daemon/net/cluster_thread.h \
	src/server/daemon/net/exit_auth.c src/server/daemon/net/exit_auth.h \
	src/server/daemon/net/fdstore.c src/server/daemon/net/fdstore.h \
	src/server/daemon/net/inherited.c src/server/daemon/net/inherited.h \
	src/server/daemon/net/latency.c src/server/daemon/net/latency.h \
	src/server/daemon/net/listeners.c src/server/daemon/net/listeners.h \
	src/server/daemon/net/netstat.c src/server/daemon/net/netstat.h \
	src/server/daemon/net/packet_queue.c src/server/daemon/net/packet_queue.h \
	src/server/daemon/net/pause.c src/server/daemon/net/pause.h \
	src/server/daemon/net/peer_sockets.c src/server/daemon/net/peer_sockets.h \
	src/server/daemon/net/probe.c src/server/daemon/net/probe.h \
	src/server/daemon/net/seeds.c src/server/daemon/net/seeds.h \
	src/server/daemon/net/udp.c src/server/daemon/net/udp.h \
	src/server/daemon/net/worker.c src/server/daemon/net/worker.h
