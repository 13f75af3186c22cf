# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/member/member.c src/server/core/member/member.h \
	src/server/core/member/member_beat.c \
	src/server/core/member/member_dead.c \
	src/server/core/member/member_gossip.c \
	src/server/core/member/member_impl.h \
	src/server/core/member/member_join.c \
	src/server/core/member/member_memory.c \
	src/server/core/member/member_port.c \
	src/server/core/member/member_probe.c \
	src/server/core/member/member_sync.c \
	src/server/core/member/member_take.c \
	src/server/core/member/member_view.c \
	src/server/core/member/partition_state.h \
	src/server/core/member/partset.h \
	src/server/core/member/ring.c src/server/core/member/ring.h \
	src/server/core/member/ring_cost.c src/server/core/member/ring_cost.h \
	src/server/core/member/view.c src/server/core/member/view.h
