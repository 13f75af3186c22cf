# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsession.a
libsession_a_SOURCES = \
	src/tools/lib/session/connect.c src/tools/lib/session/connect.h \
	src/tools/lib/session/files.c src/tools/lib/session/files.h \
	src/tools/lib/session/index.c src/tools/lib/session/index.h \
	src/tools/lib/session/input.c src/tools/lib/session/input.h \
	src/tools/lib/session/lfs.c src/tools/lib/session/lfs.h \
	src/tools/lib/session/session.c src/tools/lib/session/session.h \
	src/tools/lib/session/sharer.c src/tools/lib/session/sharer.h \
	src/tools/lib/session/survey.c src/tools/lib/session/survey.h
session_ldadd = libsession.a liblist.a libsetup.a libcli.a libprofile.la $(folder_ldadd) \
	$(FTS_LIBS)
