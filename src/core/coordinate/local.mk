# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/coordinate/coordinate.c src/core/coordinate/coordinate.h \
	src/core/coordinate/rtt.c src/core/coordinate/rtt.h \
	src/core/coordinate/latest.c src/core/coordinate/latest.h \
	src/core/coordinate/op.c src/core/coordinate/op.h \
	src/core/coordinate/op_answer.c \
	src/core/coordinate/op_read.c \
	src/core/coordinate/op_send.c \
	src/core/coordinate/op_write.c
