# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/base/all
tests_unit_base_all_LDADD = libbase.la $(CMOCKA_LIBS)
tests_unit_base_all_SOURCES = $(unit_main) \
	tests/unit/base/pool_check.h \
	tests/unit/base/heap_check.h \
	tests/unit/base/test_addr.c \
	tests/unit/base/test_bom.c \
	tests/unit/base/test_checksum.c \
	tests/unit/base/test_clusterkey.c \
	tests/unit/base/test_cursor.c \
	tests/unit/base/test_err.c \
	tests/unit/base/test_heap.c \
	tests/unit/base/test_hex.c \
	tests/unit/base/test_keyed.c \
	tests/unit/base/test_link.c \
	tests/unit/base/test_pool.c \
	tests/unit/base/test_rng.c \
	tests/unit/base/test_secretfile.c \
	tests/unit/base/test_slab.c \
	tests/unit/base/test_suggest.c \
	tests/unit/base/test_units.c \
	tests/unit/base/test_utf8.c
