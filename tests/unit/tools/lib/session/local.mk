# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/tools/lib/session/all
tests_unit_tools_lib_session_all_LDADD = $(tools_test_ldadd)
tests_unit_tools_lib_session_all_SOURCES = $(unit_main) \
	tests/unit/tools/lib/session/test_connect.c \
	tests/unit/tools/lib/session/test_files.c \
	tests/unit/tools/lib/session/test_input.c \
	tests/unit/tools/lib/session/test_session.c \
	tests/unit/tools/lib/session/test_survey.c
