# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/web/figures.c src/server/daemon/web/figures.h \
	src/server/daemon/web/metrics.c src/server/daemon/web/metrics.h \
	src/server/daemon/web/own_name.c src/server/daemon/web/own_name.h \
	src/server/daemon/web/page.c src/server/daemon/web/page.h \
	src/server/daemon/web/self_lookup.c src/server/daemon/web/self_lookup.h \
	src/server/daemon/web/web.c src/server/daemon/web/web.h
EXTRA_DIST += src/server/daemon/web/page.html
