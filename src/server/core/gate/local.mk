# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/gate/auth.c src/server/core/gate/auth.h \
	src/server/core/gate/connection.c src/server/core/gate/connection.h \
	src/server/core/gate/limit.c src/server/core/gate/limit.h \
	src/server/core/gate/proof.c src/server/core/gate/proof.h \
	src/server/core/gate/recent.c src/server/core/gate/recent.h
