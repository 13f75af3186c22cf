# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/gate/all
tests_unit_server_core_gate_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_gate_all_SOURCES = $(unit_main) \
	tests/unit/server/core/gate/test_auth.c \
	tests/unit/server/core/gate/test_connection.c \
	tests/unit/server/core/gate/test_limit.c \
	tests/unit/server/core/gate/test_proof.c \
	tests/unit/server/core/gate/test_proof_token.c \
	tests/unit/server/core/gate/test_recent.c
