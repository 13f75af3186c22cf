# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += liblist.a
liblist_a_SOURCES = \
	src/tools/lib/list/columns.c src/tools/lib/list/columns.h \
	src/tools/lib/list/file_hash.c src/tools/lib/list/file_hash.h \
	src/tools/lib/list/hashline.c src/tools/lib/list/hashline.h \
	src/tools/lib/list/lines.c src/tools/lib/list/lines.h \
	src/tools/lib/list/pattern.c src/tools/lib/list/pattern.h \
	src/tools/lib/list/sums.c src/tools/lib/list/sums.h \
	src/tools/lib/list/sums_readers.c src/tools/lib/list/sums_readers.h \
	src/tools/lib/list/user_cache.c src/tools/lib/list/user_cache.h
