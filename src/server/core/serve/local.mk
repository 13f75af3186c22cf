# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/serve/handle_base.c \
	src/server/core/serve/handle_ext.c \
	src/server/core/serve/handle_lookup.c \
	src/server/core/serve/handlers.h \
	src/server/core/serve/dispatch.c \
	src/server/core/serve/peer_fetch.c \
	src/server/core/serve/peer_input.c \
	src/server/core/serve/peer_pull.c \
	src/server/core/serve/peer_store.c \
	src/server/core/serve/prefetch.c \
	src/server/core/serve/server.c src/server/core/serve/server.h \
	src/server/core/serve/tracker.c
