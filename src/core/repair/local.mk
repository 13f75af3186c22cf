# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/repair/repair.c src/core/repair/repair.h \
	src/core/repair/repair_compare.c \
	src/core/repair/repair_impl.h \
	src/core/repair/repair_part.c \
	src/core/repair/repair_pull.c \
	src/core/repair/repair_view.c
