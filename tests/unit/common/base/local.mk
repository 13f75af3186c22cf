# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/base/all
tests_unit_common_base_all_LDADD = libbase.la $(CMOCKA_LIBS)
tests_unit_common_base_all_SOURCES = $(unit_main) \
	tests/unit/common/base/pool_check.h \
	tests/unit/common/base/heap_check.h \
	tests/unit/common/base/test_addr.c \
	tests/unit/common/base/test_bom.c \
	tests/unit/common/base/test_checksum.c \
	tests/unit/common/base/test_clusterkey.c \
	tests/unit/common/base/test_cursor.c \
	tests/unit/common/base/test_err.c \
	tests/unit/common/base/test_heap.c \
	tests/unit/common/base/test_hex.c \
	tests/unit/common/base/test_keyed.c \
	tests/unit/common/base/test_link.c \
	tests/unit/common/base/test_pool.c \
	tests/unit/common/base/test_rng.c \
	tests/unit/common/base/test_secretfile.c \
	tests/unit/common/base/test_slab.c \
	tests/unit/common/base/test_suggest.c \
	tests/unit/common/base/test_units.c \
	tests/unit/common/base/test_utf8.c
