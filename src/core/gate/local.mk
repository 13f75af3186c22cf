# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/gate/auth.c src/core/gate/auth.h \
	src/core/gate/connection.c src/core/gate/connection.h \
	src/core/gate/limit.c src/core/gate/limit.h \
	src/core/gate/proof.c src/core/gate/proof.h \
	src/core/gate/recent.c src/core/gate/recent.h
