# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/setup/all
tests_unit_setup_all_LDADD = $(tools_test_ldadd)
tests_unit_setup_all_SOURCES = $(unit_main) \
	tests/unit/setup/test_effective_config.c \
	tests/unit/setup/test_keytext.c \
	tests/unit/setup/test_token.c \
	tests/unit/setup/test_undo.c
