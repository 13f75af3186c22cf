# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/table/all
tests_unit_server_core_table_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_table_all_SOURCES = $(unit_main) tests/unit/server/core/table/table_check.h \
	tests/unit/server/core/table/table_crowd.h tests/unit/server/core/table/table_one.h \
	tests/unit/server/core/table/table_rig.h \
	tests/unit/server/core/table/test_blocks.c \
	tests/unit/server/core/table/test_bucket_split.c \
	tests/unit/server/core/table/test_hashset.c \
	tests/unit/server/core/table/test_page.c \
	tests/unit/server/core/table/test_provread.c \
	tests/unit/server/core/table/test_provread_swarm.c \
	tests/unit/server/core/table/test_provset.c \
	tests/unit/server/core/table/test_shelf.c \
	tests/unit/server/core/table/test_swarms.c \
	tests/unit/server/core/table/test_table.c \
	tests/unit/server/core/table/test_table_digest.c \
	tests/unit/server/core/table/test_table_large.c \
	tests/unit/server/core/table/test_table_limits.c \
	tests/unit/server/core/table/test_table_merge.c \
	tests/unit/server/core/table/test_table_model.c \
	tests/unit/server/core/table/test_table_scan.c \
	tests/unit/server/core/table/test_table_shortened.c \
	tests/unit/server/core/table/test_table_source.c \
	tests/unit/server/core/table/test_table_sweep.c \
	tests/unit/server/core/table/test_table_threads.c \
	tests/unit/server/core/table/test_version.c
