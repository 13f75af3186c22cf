# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/service/loop.c src/daemon/service/loop.h \
	src/daemon/service/restart.c src/daemon/service/restart.h \
	src/daemon/service/sandbox.c src/daemon/service/sandbox.h \
	src/daemon/service/watchdog.c src/daemon/service/watchdog.h
