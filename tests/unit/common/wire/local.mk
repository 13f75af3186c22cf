# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/wire/all
tests_unit_common_wire_all_LDADD = libwire.la $(CMOCKA_LIBS)
tests_unit_common_wire_all_SOURCES = $(unit_main) tests/unit/common/wire/bodies.h tests/unit/common/wire/examples.h \
	tests/unit/common/wire/peer_examples.h tests/unit/common/wire/peer_walk.h \
	tests/unit/common/wire/test_fields.c \
	tests/unit/common/wire/test_list.c \
	tests/unit/common/wire/test_msg.c \
	tests/unit/common/wire/test_msg_base.c \
	tests/unit/common/wire/test_msg_build.c \
	tests/unit/common/wire/test_msg_ext.c \
	tests/unit/common/wire/test_option.c \
	tests/unit/common/wire/test_peer.c \
	tests/unit/common/wire/test_peer_body.c \
	tests/unit/common/wire/test_saved.c \
	tests/unit/common/wire/test_saved_text.c \
	tests/unit/common/wire/test_tracker.c
