# SPDX-License-Identifier: BSD-2-Clause
libcore_la_SOURCES += \
	src/core/subscribe/interest.c src/core/subscribe/interest.h \
	src/core/subscribe/interest_ask.c \
	src/core/subscribe/interest_impl.h \
	src/core/subscribe/interest_wait.c \
	src/core/subscribe/peer_subscribe.c
