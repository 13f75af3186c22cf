# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsetup.a
libsetup_a_SOURCES = \
	src/setup/changes.c \
	src/setup/effective_config.c src/setup/effective_config.h \
	src/setup/follow_unit.c src/setup/follow_unit.h \
	src/setup/keytext.c src/setup/keytext.h \
	src/setup/machine.c src/setup/machine.h \
	src/setup/plan.c \
	src/setup/plan_client.c \
	src/setup/plan_follow.c \
	src/setup/plan_share.c \
	src/setup/plan_share_key.c \
	src/setup/setup.c src/setup/setup.h \
	src/setup/token.c src/setup/token.h \
	src/setup/undo.c src/setup/undo.h \
	src/setup/verify.c
