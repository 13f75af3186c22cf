# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/table/blocks.c src/core/table/blocks.h \
	src/core/table/bucket.h \
	src/core/table/bucket_split.c src/core/table/bucket_split.h \
	src/core/table/hashset.c src/core/table/hashset.h \
	src/core/table/page.c src/core/table/page.h \
	src/core/table/provread.c src/core/table/provread.h \
	src/core/table/provread_swarm.c \
	src/core/table/provset.c src/core/table/provset.h \
	src/core/table/shelf.c src/core/table/shelf.h \
	src/core/table/swarms.c src/core/table/swarms.h \
	src/core/table/table.c src/core/table/table.h \
	src/core/table/table_digest.c \
	src/core/table/table_impl.h \
	src/core/table/table_merge.c \
	src/core/table/table_scan.c \
	src/core/table/table_sweep.c \
	src/core/table/table_walk.c src/core/table/table_walk.h \
	src/core/table/version.c src/core/table/version.h
