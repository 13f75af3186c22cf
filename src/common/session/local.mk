# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsession.a
libsession_a_SOURCES = \
	src/common/session/connect.c src/common/session/connect.h \
	src/common/session/files.c src/common/session/files.h \
	src/common/session/index.c src/common/session/index.h \
	src/common/session/input.c src/common/session/input.h \
	src/common/session/session.c src/common/session/session.h \
	src/common/session/sharer.c src/common/session/sharer.h \
	src/common/session/survey.c src/common/session/survey.h
session_ldadd = libsession.a liblist.a libsetup.a libcli.a libprofile.la $(folder_ldadd) \
	$(FTS_LIBS)
