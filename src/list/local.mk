# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += liblist.a
liblist_a_SOURCES = \
	src/list/columns.c src/list/columns.h \
	src/list/file_hash.c src/list/file_hash.h \
	src/list/hashline.c src/list/hashline.h \
	src/list/lines.c src/list/lines.h \
	src/list/sums.c src/list/sums.h \
	src/list/sums_readers.c src/list/sums_readers.h \
	src/list/user_cache.c src/list/user_cache.h
