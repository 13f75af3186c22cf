# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/coordinate/all
tests_unit_server_core_coordinate_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_coordinate_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/server/core/coordinate/test_coordinate.c \
	tests/unit/server/core/coordinate/test_coordinate_cut_off.c \
	tests/unit/server/core/coordinate/test_coordinate_follow.c \
	tests/unit/server/core/coordinate/test_coordinate_forged.c \
	tests/unit/server/core/coordinate/test_coordinate_late.c \
	tests/unit/server/core/coordinate/test_coordinate_limits.c \
	tests/unit/server/core/coordinate/test_coordinate_read.c \
	tests/unit/server/core/coordinate/test_coordinate_save.c \
	tests/unit/server/core/coordinate/test_coordinate_start.c \
	tests/unit/server/core/coordinate/test_latest.c \
	tests/unit/server/core/coordinate/test_rtt.c
