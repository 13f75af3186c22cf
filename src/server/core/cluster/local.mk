# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/cluster/cluster.c src/server/core/cluster/cluster.h \
	src/server/core/cluster/explain.c src/server/core/cluster/explain.h \
	src/server/core/cluster/survey.c src/server/core/cluster/survey.h
