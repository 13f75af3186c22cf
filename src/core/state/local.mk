# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/state/authority.c src/core/state/authority.h \
	src/core/state/pending_acks.c src/core/state/pending_acks.h \
	src/core/state/import.c src/core/state/import.h \
	src/core/state/journal.c src/core/state/journal.h \
	src/core/state/lane.c src/core/state/lane.h \
	src/core/state/policy.h \
	src/core/state/apply.c src/core/state/apply.h
