# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/state/authority.c src/server/core/state/authority.h \
	src/server/core/state/pending_acks.c src/server/core/state/pending_acks.h \
	src/server/core/state/import.c src/server/core/state/import.h \
	src/server/core/state/journal.c src/server/core/state/journal.h \
	src/server/core/state/lane.c src/server/core/state/lane.h \
	src/server/core/state/policy.h \
	src/server/core/state/apply.c src/server/core/state/apply.h
