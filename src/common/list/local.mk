# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += liblist.a
liblist_a_SOURCES = \
	src/common/list/columns.c src/common/list/columns.h \
	src/common/list/file_hash.c src/common/list/file_hash.h \
	src/common/list/hashline.c src/common/list/hashline.h \
	src/common/list/lines.c src/common/list/lines.h \
	src/common/list/sums.c src/common/list/sums.h \
	src/common/list/sums_readers.c src/common/list/sums_readers.h \
	src/common/list/user_cache.c src/common/list/user_cache.h
