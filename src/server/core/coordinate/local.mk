# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/coordinate/coordinate.c src/server/core/coordinate/coordinate.h \
	src/server/core/coordinate/rtt.c src/server/core/coordinate/rtt.h \
	src/server/core/coordinate/latest.c src/server/core/coordinate/latest.h \
	src/server/core/coordinate/op.c src/server/core/coordinate/op.h \
	src/server/core/coordinate/op_answer.c \
	src/server/core/coordinate/op_read.c \
	src/server/core/coordinate/op_send.c \
	src/server/core/coordinate/op_write.c
