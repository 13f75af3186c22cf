# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/list/all
tests_unit_list_all_LDADD = $(tools_test_ldadd)
tests_unit_list_all_SOURCES = $(unit_main) \
	tests/unit/list/test_hashline.c \
	tests/unit/list/test_lines.c \
	tests/unit/list/test_sums.c
