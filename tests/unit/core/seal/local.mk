# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/core/seal/all
tests_unit_core_seal_all_LDADD = $(core_test_ldadd)
tests_unit_core_seal_all_SOURCES = $(unit_main) tests/unit/core/seal/seal_rig.c \
	tests/unit/core/seal/seal_rig.h \
	tests/unit/core/seal/test_mail.c \
	tests/unit/core/seal/test_rejected.c \
	tests/unit/core/seal/test_seal.c \
	tests/unit/core/seal/test_seal_replay.c \
	tests/unit/core/seal/test_seal_session.c \
	tests/unit/core/seal/test_seal_skew.c
