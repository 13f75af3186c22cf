# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsys.a
libsys_a_SOURCES = \
	src/sys/heartbeat.h \
	src/sys/clock.h \
	src/sys/fd.h \
	src/sys/file_acl.h \
	src/sys/file_limit.h \
	src/sys/group.c src/sys/group.h \
	src/sys/guard.c src/sys/guard.h \
	src/sys/interface.c src/sys/interface.h \
	src/sys/local_user.c src/sys/local_user.h \
	src/sys/notify.c src/sys/notify.h \
	src/sys/nowait.c src/sys/nowait.h \
	src/sys/number_json.h \
	src/sys/own_limits.c src/sys/own_limits.h \
	src/sys/own_process.c src/sys/own_process.h \
	src/sys/path.h \
	src/sys/readable.c src/sys/readable.h \
	src/sys/replace.c src/sys/replace.h \
	src/sys/text_json.c src/sys/text_json.h \
	src/sys/thread.c src/sys/thread.h
sys_ldadd = libsys.a libbase.la $(JANSSON_LIBS) -lpthread
