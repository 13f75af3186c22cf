# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/watch/watch.c src/server/core/watch/watch.h \
	src/server/core/watch/watch_impl.c src/server/core/watch/watch_impl.h \
	src/server/core/watch/watch_known.c \
	src/server/core/watch/watch_poll.c
