# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/core/subscribe/all
tests_unit_core_subscribe_all_LDADD = $(core_test_ldadd)
tests_unit_core_subscribe_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/core/subscribe/subscriptions_rig.c \
	tests/unit/core/subscribe/subscriptions_rig.h \
	tests/unit/core/subscribe/test_subscriptions.c \
	tests/unit/core/subscribe/test_subscriptions_ask.c \
	tests/unit/core/subscribe/test_subscriptions_wait.c
