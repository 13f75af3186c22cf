# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/api/api.h \
	src/server/daemon/api/hashes.c \
	src/server/daemon/api/keys.c \
	src/server/daemon/api/methods.c \
	src/server/daemon/api/metrics.c \
	src/server/daemon/api/peers.c \
	src/server/daemon/api/records.c \
	src/server/daemon/api/routes.c \
	src/server/daemon/api/status.c
EXTRA_DIST += src/server/daemon/api/org.dht.Control.varlink
