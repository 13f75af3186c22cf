# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/session/all
tests_unit_common_session_all_LDADD = $(tools_test_ldadd)
tests_unit_common_session_all_SOURCES = $(unit_main) \
	tests/unit/common/session/test_connect.c \
	tests/unit/common/session/test_files.c \
	tests/unit/common/session/test_input.c \
	tests/unit/common/session/test_session.c \
	tests/unit/common/session/test_survey.c
