# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/wire/all
tests_unit_wire_all_LDADD = libwire.la $(CMOCKA_LIBS)
tests_unit_wire_all_SOURCES = $(unit_main) tests/unit/wire/bodies.h tests/unit/wire/examples.h \
	tests/unit/wire/peer_examples.h tests/unit/wire/peer_walk.h \
	tests/unit/wire/test_fields.c \
	tests/unit/wire/test_list.c \
	tests/unit/wire/test_msg.c \
	tests/unit/wire/test_msg_base.c \
	tests/unit/wire/test_msg_build.c \
	tests/unit/wire/test_msg_ext.c \
	tests/unit/wire/test_option.c \
	tests/unit/wire/test_peer.c \
	tests/unit/wire/test_peer_body.c \
	tests/unit/wire/test_saved.c \
	tests/unit/wire/test_tracker.c
