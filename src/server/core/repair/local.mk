# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/repair/repair.c src/server/core/repair/repair.h \
	src/server/core/repair/repair_compare.c \
	src/server/core/repair/repair_impl.h \
	src/server/core/repair/repair_part.c \
	src/server/core/repair/repair_pull.c \
	src/server/core/repair/repair_view.c
