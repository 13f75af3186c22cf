# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/subscribe/all
tests_unit_server_core_subscribe_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_subscribe_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/server/core/subscribe/subscriptions_rig.c \
	tests/unit/server/core/subscribe/subscriptions_rig.h \
	tests/unit/server/core/subscribe/test_subscriptions.c \
	tests/unit/server/core/subscribe/test_subscriptions_ask.c \
	tests/unit/server/core/subscribe/test_subscriptions_wait.c
