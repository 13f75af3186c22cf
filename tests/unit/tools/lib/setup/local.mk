# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/tools/lib/setup/all
tests_unit_tools_lib_setup_all_LDADD = $(tools_test_ldadd)
tests_unit_tools_lib_setup_all_SOURCES = $(unit_main) \
	tests/unit/tools/lib/setup/test_effective_config.c \
	tests/unit/tools/lib/setup/test_keytext.c \
	tests/unit/tools/lib/setup/test_token.c \
	tests/unit/tools/lib/setup/test_token_stored.c \
	tests/unit/tools/lib/setup/test_undo.c
