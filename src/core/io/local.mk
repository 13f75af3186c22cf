# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/io/flow.h \
	src/core/io/now.h \
	src/core/io/outbox.h \
	src/core/io/stats.c src/core/io/stats.h
