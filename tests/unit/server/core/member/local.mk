# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/member/all
tests_unit_server_core_member_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_member_all_SOURCES = $(unit_main) tests/unit/server/core/member/member_rig.c \
	tests/unit/server/core/member/member_rig.h tests/unit/server/core/member/member_scene.h \
	tests/unit/server/core/member/ring_rig.h \
	tests/unit/server/core/member/test_member.c \
	tests/unit/server/core/member/test_member_base.c \
	tests/unit/server/core/member/test_member_dead.c \
	tests/unit/server/core/member/test_member_join.c \
	tests/unit/server/core/member/test_member_loss.c \
	tests/unit/server/core/member/test_member_memory.c \
	tests/unit/server/core/member/test_member_updates.c \
	tests/unit/server/core/member/test_ring.c \
	tests/unit/server/core/member/test_ring_balance.c \
	tests/unit/server/core/member/test_ring_model.c \
	tests/unit/server/core/member/test_view.c
