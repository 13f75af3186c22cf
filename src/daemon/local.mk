# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libdaemon.la
libdaemon_la_LIBADD = libconf.la libhashtext.la
libdaemon_la_SOURCES = \
	src/daemon/daemon.c src/daemon/daemon.h \
	src/daemon/health.c src/daemon/health.h \
	src/daemon/load.c src/daemon/load.h \
	src/daemon/persistence.c src/daemon/persistence.h \
	src/daemon/reload.c src/daemon/reload.h \
	src/daemon/sockets.c src/daemon/sockets.h \
	src/daemon/startup.c src/daemon/startup.h \
	src/daemon/state.h
nodist_libdaemon_la_SOURCES =

sbin_PROGRAMS += dhtd
dhtd_SOURCES = src/daemon/main.c
dhtd_LDADD = libdaemon.la libhttp.la libcore.la $(CONFIG_LIBS) $(SODIUM_LIBS) $(SYSTEMD_LIBS) \
	$(JANSSON_LIBS) $(LMDB_LIBS) $(URCU_LIBS) -lpthread

include $(top_srcdir)/src/daemon/log/local.mk
include $(top_srcdir)/src/daemon/conf/local.mk
include $(top_srcdir)/src/daemon/store/local.mk
include $(top_srcdir)/src/daemon/net/local.mk
include $(top_srcdir)/src/daemon/control/local.mk
include $(top_srcdir)/src/daemon/web/local.mk
include $(top_srcdir)/src/daemon/service/local.mk
include $(top_srcdir)/src/daemon/cluster/local.mk
include $(top_srcdir)/src/daemon/api/local.mk
