# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libwire.la
libwire_la_SOURCES = \
	src/common/wire/fields.c src/common/wire/fields.h \
	src/common/wire/hash.h \
	src/common/wire/list.c src/common/wire/list.h \
	src/common/wire/msg.c src/common/wire/msg.h \
	src/common/wire/option.c src/common/wire/option.h \
	src/common/wire/peer.c src/common/wire/peer.h \
	src/common/wire/record.h \
	src/common/wire/saved.c src/common/wire/saved.h \
	src/common/wire/tracker.c src/common/wire/tracker.h
libwire_la_LIBADD = libbase.la
