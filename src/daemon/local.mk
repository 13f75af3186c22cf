# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libdaemon.a
libdaemon_a_SOURCES = \
	src/daemon/daemon.c src/daemon/daemon.h \
	src/daemon/health.c src/daemon/health.h \
	src/daemon/load.c src/daemon/load.h \
	src/daemon/persistence.c src/daemon/persistence.h \
	src/daemon/reload.c src/daemon/reload.h \
	src/daemon/sockets.c src/daemon/sockets.h \
	src/daemon/startup.c src/daemon/startup.h \
	src/daemon/state.h
nodist_libdaemon_a_SOURCES =
daemon_ldadd = libdaemon.a libconf.a libhashtext.la $(core_ldadd) $(http_ldadd) $(CONFIG_LIBS) \
	$(SYSTEMD_LIBS) $(LMDB_LIBS) $(URCU_LIBS)

sbin_PROGRAMS += dhtd
dhtd_SOURCES = src/daemon/main.c
dhtd_LDADD = $(daemon_ldadd)

include $(top_srcdir)/src/daemon/log/local.mk
include $(top_srcdir)/src/daemon/conf/local.mk
include $(top_srcdir)/src/daemon/store/local.mk
include $(top_srcdir)/src/daemon/net/local.mk
include $(top_srcdir)/src/daemon/control/local.mk
include $(top_srcdir)/src/daemon/web/local.mk
include $(top_srcdir)/src/daemon/service/local.mk
include $(top_srcdir)/src/daemon/cluster/local.mk
include $(top_srcdir)/src/daemon/api/local.mk
