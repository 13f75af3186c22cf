# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/cluster/cluster.c src/core/cluster/cluster.h \
	src/core/cluster/explain.c src/core/cluster/explain.h \
	src/core/cluster/survey.c src/core/cluster/survey.h
