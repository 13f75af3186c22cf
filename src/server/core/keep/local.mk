# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/keep/flusher.c src/server/core/keep/flusher.h \
	src/server/core/keep/checkpoint.c src/server/core/keep/checkpoint.h \
	src/server/core/keep/checkpoint_impl.h \
	src/server/core/keep/checkpoint_load.c
