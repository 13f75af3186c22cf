# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/service/loop.c src/server/daemon/service/loop.h \
	src/server/daemon/service/restart.c src/server/daemon/service/restart.h \
	src/server/daemon/service/watchdog.c src/server/daemon/service/watchdog.h
