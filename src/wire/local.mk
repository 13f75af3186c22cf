# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libwire.la
libwire_la_SOURCES = \
	src/wire/fields.c src/wire/fields.h \
	src/wire/hash.h \
	src/wire/list.c src/wire/list.h \
	src/wire/msg.c src/wire/msg.h \
	src/wire/option.c src/wire/option.h \
	src/wire/peer.c src/wire/peer.h \
	src/wire/record.h \
	src/wire/saved.c src/wire/saved.h \
	src/wire/tracker.c src/wire/tracker.h
libwire_la_LIBADD = libbase.la
