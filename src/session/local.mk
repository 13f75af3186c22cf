# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libsession.la
libsession_la_SOURCES = \
	src/session/connect.c src/session/connect.h \
	src/session/files.c src/session/files.h \
	src/session/index.c src/session/index.h \
	src/session/input.c src/session/input.h \
	src/session/session.c src/session/session.h \
	src/session/sharer.c src/session/sharer.h \
	src/session/survey.c src/session/survey.h
libsession_la_LIBADD = liblist.la libfolder.la libsetup.la libcli.la libdht.la $(JANSSON_LIBS) \
	$(NETTLE_LIBS) $(FTS_LIBS) -lpthread
