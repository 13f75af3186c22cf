# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/reply/change.c src/server/core/reply/change.h \
	src/server/core/reply/reply.c src/server/core/reply/reply.h \
	src/server/core/reply/request.c src/server/core/reply/request.h \
	src/server/core/reply/save.c src/server/core/reply/save.h
