# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/state/all
tests_unit_server_core_state_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_state_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/server/core/state/test_authority.c \
	tests/unit/server/core/state/test_pending_acks.c \
	tests/unit/server/core/state/test_import.c \
	tests/unit/server/core/state/test_journal.c
