# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libdaemon.a
libdaemon_a_SOURCES = \
	src/server/daemon/daemon.c src/server/daemon/daemon.h \
	src/server/daemon/groups.c src/server/daemon/groups.h \
	src/server/daemon/health.c src/server/daemon/health.h \
	src/server/daemon/load.c src/server/daemon/load.h \
	src/server/daemon/persistence.c src/server/daemon/persistence.h \
	src/server/daemon/reload.c src/server/daemon/reload.h \
	src/server/daemon/sockets.c src/server/daemon/sockets.h \
	src/server/daemon/startup.c src/server/daemon/startup.h \
	src/server/daemon/state.h
nodist_libdaemon_a_SOURCES =
daemon_ldadd = libdaemon.a libconf.a libhashtext.la $(core_ldadd) $(http_ldadd) $(CONFIG_LIBS) \
	$(SYSTEMD_LIBS) $(LMDB_LIBS) $(URCU_LIBS)

sbin_PROGRAMS += dhtd
dhtd_SOURCES = src/server/daemon/main.c
dhtd_LDADD = $(daemon_ldadd)

include $(top_srcdir)/src/server/daemon/log/local.mk
include $(top_srcdir)/src/server/daemon/conf/local.mk
include $(top_srcdir)/src/server/daemon/store/local.mk
include $(top_srcdir)/src/server/daemon/net/local.mk
include $(top_srcdir)/src/server/daemon/control/local.mk
include $(top_srcdir)/src/server/daemon/web/local.mk
include $(top_srcdir)/src/server/daemon/service/local.mk
include $(top_srcdir)/src/server/daemon/cluster/local.mk
include $(top_srcdir)/src/server/daemon/api/local.mk
