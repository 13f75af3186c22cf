# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/member/member.c src/core/member/member.h \
	src/core/member/member_beat.c \
	src/core/member/member_dead.c \
	src/core/member/member_gossip.c \
	src/core/member/member_impl.h \
	src/core/member/member_join.c \
	src/core/member/member_memory.c \
	src/core/member/member_port.c \
	src/core/member/member_probe.c \
	src/core/member/member_sync.c \
	src/core/member/member_take.c \
	src/core/member/member_view.c \
	src/core/member/partition_state.h \
	src/core/member/partset.h \
	src/core/member/ring.c src/core/member/ring.h \
	src/core/member/ring_cost.c src/core/member/ring_cost.h \
	src/core/member/view.c src/core/member/view.h
