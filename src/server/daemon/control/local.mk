# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/control/census.c src/server/daemon/control/census.h \
	src/server/daemon/control/control.c src/server/daemon/control/control.h \
	src/server/daemon/control/control_client.c src/server/daemon/control/control_client.h \
	src/server/daemon/control/control_service.c src/server/daemon/control/control_service.h \
	src/server/daemon/control/control_socket.c src/server/daemon/control/control_socket.h \
	src/server/daemon/control/health.c src/server/daemon/control/health.h \
	src/server/daemon/control/own_address.c src/server/daemon/control/own_address.h \
	src/server/daemon/control/placement.c src/server/daemon/control/placement.h \
	src/server/daemon/control/replaced.c src/server/daemon/control/replaced.h \
	src/server/daemon/control/statsjson.c src/server/daemon/control/statsjson.h \
	src/server/daemon/control/transfer.c src/server/daemon/control/transfer.h \
	src/server/daemon/control/varlink.c src/server/daemon/control/varlink.h
