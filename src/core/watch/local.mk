# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/watch/watch.c src/core/watch/watch.h \
	src/core/watch/watch_impl.c src/core/watch/watch_impl.h \
	src/core/watch/watch_known.c \
	src/core/watch/watch_poll.c
