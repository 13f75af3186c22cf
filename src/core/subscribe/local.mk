# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/subscribe/subscriptions.c src/core/subscribe/subscriptions.h \
	src/core/subscribe/subscriptions_ask.c \
	src/core/subscribe/subscriptions_impl.h \
	src/core/subscribe/subscriptions_wait.c \
	src/core/subscribe/peer_subscribe.c
