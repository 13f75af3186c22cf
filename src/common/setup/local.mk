# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsetup.a
libsetup_a_SOURCES = \
	src/common/setup/changes.c \
	src/common/setup/effective_config.c src/common/setup/effective_config.h \
	src/common/setup/follow_unit.c src/common/setup/follow_unit.h \
	src/common/setup/keytext.c src/common/setup/keytext.h \
	src/common/setup/machine.c src/common/setup/machine.h \
	src/common/setup/plan.c \
	src/common/setup/plan_client.c \
	src/common/setup/plan_follow.c \
	src/common/setup/plan_share.c \
	src/common/setup/plan_share_key.c \
	src/common/setup/setup.c src/common/setup/setup.h \
	src/common/setup/token.c src/common/setup/token.h \
	src/common/setup/undo.c src/common/setup/undo.h \
	src/common/setup/verify.c
