# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/seal/all
tests_unit_server_core_seal_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_seal_all_SOURCES = $(unit_main) tests/unit/server/core/seal/seal_rig.c \
	tests/unit/server/core/seal/seal_rig.h \
	tests/unit/server/core/seal/test_mail.c \
	tests/unit/server/core/seal/test_rejected.c \
	tests/unit/server/core/seal/test_seal.c \
	tests/unit/server/core/seal/test_seal_replay.c \
	tests/unit/server/core/seal/test_seal_session.c \
	tests/unit/server/core/seal/test_seal_skew.c
