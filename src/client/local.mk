# SPDX-License-Identifier: BSD-2-Clause

# The reader of client.ini and of the servers' names, which the tools use too.
noinst_LTLIBRARIES += libprofile.la
libprofile_la_SOURCES = src/client/profile.c src/client/profile.h \
	src/client/resolve.c src/client/resolve.h \
	src/client/server_names.c src/client/server_names.h
libprofile_la_LIBADD = $(INIH_LIBS)

# Hashes as text, which dhtd's page reads as the clients do.
noinst_LTLIBRARIES += libhashtext.la
libhashtext_la_SOURCES = src/client/hashtext.c

# Everything, for the programs and the tests of the tree.
noinst_LTLIBRARIES += libclient.la
libclient_la_SOURCES = \
	src/client/answer.c \
	src/client/batch.c \
	src/client/calls.c \
	src/client/compose.c \
	src/client/configured.c \
	src/client/dht.h \
	src/client/handle.c src/client/handle.h \
	src/client/hashfile.c \
	src/client/hashset.c src/client/hashset.h \
	src/client/hedge.c \
	src/client/keep.c src/client/keep.h src/client/keep_impl.h \
	src/client/keep_check.c \
	src/client/keep_renew.c \
	src/client/pages.c \
	src/client/plain.c \
	src/client/port.c \
	src/client/providers.c src/client/providers.h \
	src/client/request.c \
	src/client/requester.c src/client/requester.h \
	src/client/requester_impl.h \
	src/client/servers.c \
	src/client/sockets.c src/client/sockets.h \
	src/client/text.c \
	src/client/watching.c
libclient_la_LIBADD = libhashtext.la libprofile.la libwire.la $(NETTLE_LIBS) $(SODIUM_LIBS)

# What is installed: the same, with nothing visible but dht.h's names.
lib_LTLIBRARIES += libdht.la
libdht_la_SOURCES =
libdht_la_LIBADD = libclient.la
libdht_la_LDFLAGS = -version-info 5:0:5 -no-undefined \
	-Wl,--version-script=$(srcdir)/src/client/libdht.map
EXTRA_libdht_la_DEPENDENCIES = $(srcdir)/src/client/libdht.map

include_HEADERS += src/client/dht.h
pkgconfig_DATA += src/client/dht.pc
EXTRA_DIST += src/client/libdht.map
