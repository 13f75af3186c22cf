# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/control/census.c src/daemon/control/census.h \
	src/daemon/control/control.c src/daemon/control/control.h \
	src/daemon/control/control_client.c src/daemon/control/control_client.h \
	src/daemon/control/control_service.c src/daemon/control/control_service.h \
	src/daemon/control/control_socket.c src/daemon/control/control_socket.h \
	src/daemon/control/health.c src/daemon/control/health.h \
	src/daemon/control/own_address.c src/daemon/control/own_address.h \
	src/daemon/control/placement.c src/daemon/control/placement.h \
	src/daemon/control/replaced.c src/daemon/control/replaced.h \
	src/daemon/control/statsjson.c src/daemon/control/statsjson.h \
	src/daemon/control/transfer.c src/daemon/control/transfer.h \
	src/daemon/control/varlink.c src/daemon/control/varlink.h
