# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libdaemon.la
libdaemon_la_LIBADD = libconf.la libhashtext.la
libdaemon_la_SOURCES = \
	src/daemon/daemon.c src/daemon/daemon.h \
	src/daemon/daemon_cluster.c \
	src/daemon/daemon_figures.c \
	src/daemon/daemon_hashes.c \
	src/daemon/daemon_keys.c \
	src/daemon/daemon_members.c \
	src/daemon/daemon_metrics.c \
	src/daemon/daemon_methods.c src/daemon/daemon_methods.h \
	src/daemon/daemon_operate.c src/daemon/daemon_state.h \
	src/daemon/daemon_parts.c \
	src/daemon/daemon_reload.c \
	src/daemon/daemon_sockets.c \
	src/daemon/daemon_storage.c \
	src/daemon/daemon_web.c \
	src/daemon/key_watch.c src/daemon/key_watch.h \
	src/daemon/keyring.c src/daemon/keyring.h \
	src/daemon/loop.c src/daemon/loop.h \
	src/daemon/member_names.c src/daemon/member_names.h \
	src/daemon/member_news.c src/daemon/member_news.h \
	src/daemon/own_address.c src/daemon/own_address.h \
	src/daemon/restart.c src/daemon/restart.h \
	src/daemon/watchdog.c src/daemon/watchdog.h

# The control protocol's description as a string. On top of the build folder: in a build in the tree
# it would lie among the sources otherwise.
nodist_libdaemon_la_SOURCES = control_idl.c
control_varlink = $(top_srcdir)/src/daemon/org.dht.Control.varlink
EXTRA_DIST += src/daemon/org.dht.Control.varlink
CLEANFILES += control_idl.c
control_idl.c: $(control_varlink) Makefile
	$(AM_V_GEN){ echo '#include "daemon/daemon_methods.h"'; echo 'const char control_idl[] ='; \
		sed 's/[\\"]/\\&/g; s/.*/"&\\n"/' '$(control_varlink)'; echo ';'; } >$@-t && mv $@-t $@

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
