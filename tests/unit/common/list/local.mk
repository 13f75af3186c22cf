# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/list/all
tests_unit_common_list_all_LDADD = $(tools_test_ldadd)
tests_unit_common_list_all_SOURCES = $(unit_main) \
	tests/unit/common/list/test_hashline.c \
	tests/unit/common/list/test_lines.c \
	tests/unit/common/list/test_sums.c
