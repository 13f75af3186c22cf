# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/tools/lib/list/all
tests_unit_tools_lib_list_all_LDADD = $(tools_test_ldadd)
tests_unit_tools_lib_list_all_SOURCES = $(unit_main) \
	tests/unit/tools/lib/list/test_hashline.c \
	tests/unit/tools/lib/list/test_lines.c \
	tests/unit/tools/lib/list/test_pattern.c \
	tests/unit/tools/lib/list/test_sums.c
