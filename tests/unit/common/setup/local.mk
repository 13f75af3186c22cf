# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/setup/all
tests_unit_common_setup_all_LDADD = $(tools_test_ldadd)
tests_unit_common_setup_all_SOURCES = $(unit_main) \
	tests/unit/common/setup/test_effective_config.c \
	tests/unit/common/setup/test_keytext.c \
	tests/unit/common/setup/test_token.c \
	tests/unit/common/setup/test_undo.c
