# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libshare.la

# All of dht-share but main, so that the tests can link it.
libshare_la_SOURCES = \
	src/share/cmd_fetch.c \
	src/share/cmd_share.c \
	src/share/commands.h \
	src/share/fetch/assembly.c src/share/fetch/assembly.h \
	src/share/fetch/await.c src/share/fetch/await.h \
	src/share/fetch/download.c src/share/fetch/download.h \
	src/share/fetch/download_holders.c \
	src/share/fetch/download_line.c \
	src/share/fetch/download_origin.c \
	src/share/fetch/download_parts.h \
	src/share/fetch/fetcher.c src/share/fetch/fetcher.h \
	src/share/fetch/pace.c src/share/fetch/pace.h \
	src/share/fetch/meter.c src/share/fetch/meter.h \
	src/share/fetch/place.c src/share/fetch/place.h \
	src/share/fetch/relay.c src/share/fetch/relay.h \
	src/share/fetch/spool.c src/share/fetch/spool.h \
	src/share/fetch/transfer.c src/share/fetch/transfer.h \
	src/share/fetch/url.c src/share/fetch/url.h \
	src/share/fetch/window.c src/share/fetch/window.h \
	src/share/finder.c src/share/finder.h \
	src/share/finder_directory.c \
	src/share/finder_parts.h \
	src/share/finder_search.c \
	src/share/head.c src/share/head.h \
	src/share/known.c src/share/known.h \
	src/share/line/call.c src/share/line/call.h \
	src/share/line/desk.c src/share/line/desk.h \
	src/share/line/door.c src/share/line/door.h \
	src/share/line/door_guest.c \
	src/share/line/election.c src/share/line/election.h \
	src/share/line/outlet.h \
	src/share/line/rules.c src/share/line/rules.h \
	src/share/line/talk.c src/share/line/talk.h \
	src/share/list/batch.c src/share/list/batch.h \
	src/share/list/release.c src/share/list/release.h \
	src/share/list/target.c src/share/list/target.h \
	src/share/manifest.c src/share/manifest.h \
	src/share/metrics.c src/share/metrics.h \
	src/share/neighbours.c src/share/neighbours.h \
	src/share/offer.c src/share/offer.h \
	src/share/request.c src/share/request.h \
	src/share/routes.c src/share/routes.h \
	src/share/routes_file.c \
	src/share/routes_json.c \
	src/share/routes_line.c \
	src/share/routes_parts.h \
	src/share/service.c src/share/service.h \
	src/share/settings.c src/share/settings.h \
	src/share/status.c src/share/status.h \
	src/share/trouble.c src/share/trouble.h

# For the program and its tests.
share_ldadd = libshare.la libhttp.la libfolder.la libdhttool.la libconf.la \
	libtools.la libdht.la $(HTTPD_LIBS) $(CURL_LIBS) $(CONFIG_LIBS) $(INIH_LIBS) \
	$(JANSSON_LIBS) $(SODIUM_LIBS) -lpthread

bin_PROGRAMS += dht-share
dht_share_SOURCES = src/share/main.c
dht_share_LDADD = $(share_ldadd)
