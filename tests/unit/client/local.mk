# SPDX-License-Identifier: BSD-2-Clause
client_test_ldadd = libclient.la libwire.la libbase.la $(SODIUM_LIBS) $(CMOCKA_LIBS) -lpthread

check_PROGRAMS += tests/unit/client/all
tests_unit_client_all_LDADD = $(client_test_ldadd)
tests_unit_client_all_SOURCES = $(unit_main) tests/unit/client/model.c tests/unit/client/model.h \
	tests/unit/client/responder.c tests/unit/client/responder.h tests/unit/client/rig.c \
	tests/unit/client/rig.h \
	tests/unit/client/test_answer.c \
	tests/unit/client/test_batch.c \
	tests/unit/client/test_calls.c \
	tests/unit/client/test_compose.c \
	tests/unit/client/test_configured.c \
	tests/unit/client/test_handle.c \
	tests/unit/client/test_hashfile.c \
	tests/unit/client/test_hashset.c \
	tests/unit/client/test_hashtext.c \
	tests/unit/client/test_hedge.c \
	tests/unit/client/test_keep.c \
	tests/unit/client/test_pages.c \
	tests/unit/client/test_plain.c \
	tests/unit/client/test_port.c \
	tests/unit/client/test_profile.c \
	tests/unit/client/test_providers.c \
	tests/unit/client/test_request.c \
	tests/unit/client/test_requester.c \
	tests/unit/client/test_resolve.c \
	tests/unit/client/test_server_names.c \
	tests/unit/client/test_servers.c \
	tests/unit/client/test_text.c \
	tests/unit/client/test_watching.c

# A file that wraps functions is a program of its own.
check_PROGRAMS += tests/unit/client/test_request_memory
tests_unit_client_test_request_memory_SOURCES = $(unit_main) \
	tests/unit/client/test_request_memory.c tests/unit/client/rig.c
tests_unit_client_test_request_memory_LDADD = $(client_test_ldadd)
tests_unit_client_test_request_memory_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc

check_PROGRAMS += tests/unit/client/test_sockets
tests_unit_client_test_sockets_SOURCES = $(unit_main) tests/unit/client/test_sockets.c \
	tests/unit/client/responder.c
tests_unit_client_test_sockets_LDADD = $(client_test_ldadd)
tests_unit_client_test_sockets_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=sendmmsg
