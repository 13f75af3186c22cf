# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/keep/flusher.c src/core/keep/flusher.h \
	src/core/keep/checkpoint.c src/core/keep/checkpoint.h \
	src/core/keep/checkpoint_impl.h \
	src/core/keep/checkpoint_load.c
