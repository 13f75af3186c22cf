# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/session/all
tests_unit_session_all_LDADD = $(tools_test_ldadd)
tests_unit_session_all_SOURCES = $(unit_main) \
	tests/unit/session/test_connect.c \
	tests/unit/session/test_files.c \
	tests/unit/session/test_input.c \
	tests/unit/session/test_session.c \
	tests/unit/session/test_survey.c
