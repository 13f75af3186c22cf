# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/serve/handle_base.c \
	src/core/serve/handle_ext.c \
	src/core/serve/handle_lookup.c \
	src/core/serve/handlers.h \
	src/core/serve/dispatch.c \
	src/core/serve/peer_fetch.c \
	src/core/serve/peer_input.c \
	src/core/serve/peer_pull.c \
	src/core/serve/peer_store.c \
	src/core/serve/prefetch.c \
	src/core/serve/server.c src/core/serve/server.h \
	src/core/serve/tracker.c
