# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/subscribe/subscriptions.c src/server/core/subscribe/subscriptions.h \
	src/server/core/subscribe/subscriptions_ask.c \
	src/server/core/subscribe/subscriptions_impl.h \
	src/server/core/subscribe/subscriptions_wait.c \
	src/server/core/subscribe/peer_subscribe.c
