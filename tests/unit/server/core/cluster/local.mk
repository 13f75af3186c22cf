# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/cluster/all
tests_unit_server_core_cluster_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_cluster_all_SOURCES = $(unit_main) tests/unit/server/core/seal/seal_rig.c \
	tests/unit/server/core/cluster/test_explain.c \
	tests/unit/server/core/cluster/test_survey.c
