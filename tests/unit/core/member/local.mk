# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += \
	tests/unit/core/member/test_member \
	tests/unit/core/member/test_member_base \
	tests/unit/core/member/test_member_join \
	tests/unit/core/member/test_member_loss \
	tests/unit/core/member/test_member_memory \
	tests/unit/core/member/test_member_words \
	tests/unit/core/member/test_ring \
	tests/unit/core/member/test_ring_balance \
	tests/unit/core/member/test_ring_model \
	tests/unit/core/member/test_view

core_member_rig = tests/unit/core/member/member_rig.c tests/unit/core/member/member_rig.h \
	tests/unit/unit.h tests/unit/test_seed.h

tests_unit_core_member_test_ring_SOURCES = tests/unit/core/member/test_ring.c $(core_test_ring)
tests_unit_core_member_test_ring_LDADD = $(core_test_ldadd) -lm

tests_unit_core_member_test_ring_balance_SOURCES = tests/unit/core/member/test_ring_balance.c $(core_test_ring)
tests_unit_core_member_test_ring_balance_LDADD = $(core_test_ldadd) -lm

tests_unit_core_member_test_ring_model_SOURCES = tests/unit/core/member/test_ring_model.c $(core_test_ring)
tests_unit_core_member_test_ring_model_LDADD = $(core_test_ldadd)

tests_unit_core_member_test_view_SOURCES = tests/unit/core/member/test_view.c tests/unit/unit.h
tests_unit_core_member_test_view_LDADD = $(core_test_ldadd)

tests_unit_core_member_test_member_SOURCES = tests/unit/core/member/test_member.c \
	tests/unit/core/member/member_scene.h $(core_member_rig)
tests_unit_core_member_test_member_LDADD = $(core_test_ldadd) $(SODIUM_LIBS)

tests_unit_core_member_test_member_base_SOURCES = tests/unit/core/member/test_member_base.c $(core_member_rig)
tests_unit_core_member_test_member_base_LDADD = $(core_test_ldadd) $(SODIUM_LIBS)

tests_unit_core_member_test_member_join_SOURCES = tests/unit/core/member/test_member_join.c \
	tests/unit/core/member/member_scene.h $(core_member_rig)
tests_unit_core_member_test_member_join_LDADD = $(core_test_ldadd) $(SODIUM_LIBS)

tests_unit_core_member_test_member_loss_SOURCES = tests/unit/core/member/test_member_loss.c $(core_member_rig)
tests_unit_core_member_test_member_loss_LDADD = $(core_test_ldadd) $(SODIUM_LIBS)

tests_unit_core_member_test_member_memory_SOURCES = tests/unit/core/member/test_member_memory.c \
	$(core_member_rig)
tests_unit_core_member_test_member_memory_LDADD = $(core_test_ldadd) $(SODIUM_LIBS)

tests_unit_core_member_test_member_words_SOURCES = tests/unit/core/member/test_member_words.c \
	tests/unit/core/member/member_scene.h $(core_member_rig)
tests_unit_core_member_test_member_words_LDADD = $(core_test_ldadd) $(SODIUM_LIBS)
