# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/core/state/all
tests_unit_core_state_all_LDADD = $(core_test_ldadd)
tests_unit_core_state_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/core/state/test_authority.c \
	tests/unit/core/state/test_pending_acks.c \
	tests/unit/core/state/test_import.c \
	tests/unit/core/state/test_journal.c
