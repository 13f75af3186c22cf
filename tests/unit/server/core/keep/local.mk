# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/keep/all
tests_unit_server_core_keep_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_keep_all_SOURCES = $(unit_main) tests/unit/server/core/keep/checkpoint_rig.h \
	tests/unit/server/core/keep/test_flusher.c \
	tests/unit/server/core/keep/test_checkpoint.c \
	tests/unit/server/core/keep/test_checkpoint_pages.c
