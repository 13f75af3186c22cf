# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libsetup.a
libsetup_a_SOURCES = \
	src/tools/lib/setup/changes.c \
	src/tools/lib/setup/effective_config.c src/tools/lib/setup/effective_config.h \
	src/tools/lib/setup/follow_unit.c src/tools/lib/setup/follow_unit.h \
	src/tools/lib/setup/keytext.c src/tools/lib/setup/keytext.h \
	src/tools/lib/setup/machine.c src/tools/lib/setup/machine.h \
	src/tools/lib/setup/plan.c \
	src/tools/lib/setup/plan_client.c \
	src/tools/lib/setup/plan_follow.c \
	src/tools/lib/setup/plan_share.c \
	src/tools/lib/setup/plan_share_key.c \
	src/tools/lib/setup/setup.c src/tools/lib/setup/setup.h \
	src/tools/lib/setup/token.c src/tools/lib/setup/token.h \
	src/tools/lib/setup/undo.c src/tools/lib/setup/undo.h \
	src/tools/lib/setup/verify.c
