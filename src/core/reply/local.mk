# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/reply/change.c src/core/reply/change.h \
	src/core/reply/reply.c src/core/reply/reply.h \
	src/core/reply/request.c src/core/reply/request.h \
	src/core/reply/save.c src/core/reply/save.h
