# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/io/flow.h \
	src/server/core/io/now.h \
	src/server/core/io/outbox.h \
	src/server/core/io/stats.c src/server/core/io/stats.h
