# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/table/blocks.c src/server/core/table/blocks.h \
	src/server/core/table/bucket.h \
	src/server/core/table/bucket_split.c src/server/core/table/bucket_split.h \
	src/server/core/table/hashset.c src/server/core/table/hashset.h \
	src/server/core/table/page.c src/server/core/table/page.h \
	src/server/core/table/provread.c src/server/core/table/provread.h \
	src/server/core/table/provread_swarm.c \
	src/server/core/table/provset.c src/server/core/table/provset.h \
	src/server/core/table/shelf.c src/server/core/table/shelf.h \
	src/server/core/table/swarms.c src/server/core/table/swarms.h \
	src/server/core/table/table.c src/server/core/table/table.h \
	src/server/core/table/table_digest.c \
	src/server/core/table/table_impl.h \
	src/server/core/table/table_merge.c \
	src/server/core/table/table_scan.c \
	src/server/core/table/table_sweep.c \
	src/server/core/table/table_walk.c src/server/core/table/table_walk.h \
	src/server/core/table/version.c src/server/core/table/version.h
