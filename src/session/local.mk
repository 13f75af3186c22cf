# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsession.a
libsession_a_SOURCES = \
	src/session/connect.c src/session/connect.h \
	src/session/files.c src/session/files.h \
	src/session/index.c src/session/index.h \
	src/session/input.c src/session/input.h \
	src/session/session.c src/session/session.h \
	src/session/sharer.c src/session/sharer.h \
	src/session/survey.c src/session/survey.h
session_ldadd = libsession.a liblist.a libsetup.a libcli.a libprofile.la $(folder_ldadd) \
	$(FTS_LIBS)
