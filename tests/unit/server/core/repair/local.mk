# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/repair/all
tests_unit_server_core_repair_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_repair_all_SOURCES = $(unit_main) tests/unit/server/core/repair/repair_rig.c \
	tests/unit/server/core/repair/repair_rig.h \
	tests/unit/server/core/repair/test_repair.c \
	tests/unit/server/core/repair/test_repair_faults.c \
	tests/unit/server/core/repair/test_repair_pull.c
