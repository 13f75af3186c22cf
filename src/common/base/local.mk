# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libbase.la
libbase_la_SOURCES = \
	src/common/base/addr.c src/common/base/addr.h \
	src/common/base/bom.c src/common/base/bom.h \
	src/common/base/bytes.h \
	src/common/base/checksum.c src/common/base/checksum.h \
	src/common/base/clusterkey.c src/common/base/clusterkey.h \
	src/common/base/cursor.h \
	src/common/base/err.c src/common/base/err.h \
	src/common/base/exitcode.h \
	src/common/base/fold.h \
	src/common/base/heap.c src/common/base/heap.h \
	src/common/base/hex.c src/common/base/hex.h \
	src/common/base/hmap.h \
	src/common/base/keyed.c src/common/base/keyed.h \
	src/common/base/link.h \
	src/common/base/budget.h \
	src/common/base/pool.c src/common/base/pool.h \
	src/common/base/slab.c src/common/base/slab.h \
	src/common/base/rng.c src/common/base/rng.h \
	src/common/base/saturate.h \
	src/common/base/secretfile.c src/common/base/secretfile.h \
	src/common/base/sha256.h \
	src/common/base/spin.h \
	src/common/base/suggest.c src/common/base/suggest.h \
	src/common/base/units.c src/common/base/units.h \
	src/common/base/utf8.c src/common/base/utf8.h
libbase_la_LIBADD = $(SODIUM_LIBS)
