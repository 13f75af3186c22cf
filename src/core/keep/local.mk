# SPDX-License-Identifier: BSD-2-Clause
libcore_la_SOURCES += \
	src/core/keep/flusher.c src/core/keep/flusher.h \
	src/core/keep/keeper.c src/core/keep/keeper.h \
	src/core/keep/keeper_impl.h \
	src/core/keep/keeper_load.c
