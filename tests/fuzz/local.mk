# SPDX-License-Identifier: BSD-2-Clause
# Each corpus is replayed by `make check` with any compiler; --enable-fuzzers (clang) links the
# targets with libFuzzer as well:  tests/fuzz/fuzz_msg NEW-INPUTS tests/fuzz/corpus/msg
fuzz_replays = tests/fuzz/replay_client tests/fuzz/replay_conf tests/fuzz/replay_dump \
	tests/fuzz/replay_head tests/fuzz/replay_http tests/fuzz/replay_inside \
	tests/fuzz/replay_checkpoint tests/fuzz/replay_msg tests/fuzz/replay_pages tests/fuzz/replay_peer \
	tests/fuzz/replay_server tests/fuzz/replay_sums tests/fuzz/replay_line tests/fuzz/replay_record \
	tests/fuzz/replay_pass tests/fuzz/replay_pieces tests/fuzz/replay_tracker tests/fuzz/replay_varlink \
	tests/fuzz/replay_decoder tests/fuzz/replay_encoder

EXTRA_PROGRAMS += $(fuzz_replays)
CLEANFILES += $(fuzz_replays)
EXTRA_DIST += tests/fuzz/run-corpus.sh tests/fuzz/corpus
corpus_tests += tests/fuzz/run-corpus.sh
tests/fuzz/run-corpus.log: $(fuzz_replays)

# For the targets that keep a server from one input to the next.
fuzz_table_sources = tests/fuzz/fuzz.h tests/fuzz/mappings.c
fuzz_table_ldflags = -Wl,--wrap=mmap

tests_fuzz_replay_client_SOURCES = tests/fuzz/fuzz_client.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_client_LDADD = libclient.la

tests_fuzz_replay_conf_SOURCES = tests/fuzz/fuzz_conf.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_conf_LDADD = $(daemon_ldadd)

tests_fuzz_replay_decoder_SOURCES = tests/fuzz/fuzz_decoder.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_decoder_LDADD = $(share_ldadd)

tests_fuzz_replay_encoder_SOURCES = tests/fuzz/fuzz_encoder.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_encoder_LDADD = $(share_ldadd)

tests_fuzz_replay_dump_SOURCES = tests/fuzz/fuzz_dump.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_dump_LDADD = $(dhtctl_ldadd)

tests_fuzz_replay_pieces_SOURCES = tests/fuzz/fuzz_pieces.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_pieces_LDADD = $(folder_ldadd)
tests_fuzz_replay_pass_SOURCES = tests/fuzz/fuzz_pass.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_pass_LDADD = libshare.a libbase.la $(SODIUM_LIBS)
tests_fuzz_replay_head_SOURCES = tests/fuzz/fuzz_head.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_head_LDADD = libshare.a libbase.la

tests_fuzz_replay_http_SOURCES = tests/fuzz/fuzz_http.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_http_LDADD = $(daemon_ldadd)

tests_fuzz_replay_inside_SOURCES = tests/fuzz/fuzz_inside.c $(fuzz_table_sources) \
	tests/fuzz/replay.c
tests_fuzz_replay_inside_LDADD = $(corecheck_ldadd)
tests_fuzz_replay_inside_LDFLAGS = $(AM_LDFLAGS) $(fuzz_table_ldflags)

tests_fuzz_replay_checkpoint_SOURCES = tests/fuzz/fuzz_checkpoint.c $(fuzz_table_sources) \
	tests/fuzz/replay.c
tests_fuzz_replay_checkpoint_LDADD = $(core_ldadd)
tests_fuzz_replay_checkpoint_LDFLAGS = $(AM_LDFLAGS) $(fuzz_table_ldflags)

tests_fuzz_replay_msg_SOURCES = tests/fuzz/fuzz_msg.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_msg_LDADD = libwire.la

tests_fuzz_replay_pages_SOURCES = tests/fuzz/fuzz_pages.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_pages_LDADD = $(daemon_ldadd)

fuzz_peer_sources = tests/fuzz/fuzz_peer.c tests/fuzz/fuzz.h tests/unit/common/wire/peer_walk.h
tests_fuzz_replay_peer_SOURCES = $(fuzz_peer_sources) tests/fuzz/replay.c
tests_fuzz_replay_peer_LDADD = libwire.la

tests_fuzz_replay_server_SOURCES = tests/fuzz/fuzz_server.c $(fuzz_table_sources) \
	tests/fuzz/replay.c
tests_fuzz_replay_server_LDADD = $(corecheck_ldadd)
tests_fuzz_replay_server_LDFLAGS = $(AM_LDFLAGS) $(fuzz_table_ldflags)

tests_fuzz_replay_sums_SOURCES = tests/fuzz/fuzz_sums.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_sums_LDADD = $(dht_ldadd)

tests_fuzz_replay_record_SOURCES = tests/fuzz/fuzz_record.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_record_LDADD = $(share_ldadd)

tests_fuzz_replay_line_SOURCES = tests/fuzz/fuzz_line.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_line_LDADD = libshare.a libsys.a libbase.la $(JANSSON_LIBS) $(NETTLE_LIBS)

tests_fuzz_replay_tracker_SOURCES = tests/fuzz/fuzz_tracker.c $(fuzz_table_sources) \
	tests/fuzz/replay.c
tests_fuzz_replay_tracker_LDADD = $(core_ldadd)
tests_fuzz_replay_tracker_LDFLAGS = $(AM_LDFLAGS) $(fuzz_table_ldflags)

tests_fuzz_replay_varlink_SOURCES = tests/fuzz/fuzz_varlink.c tests/fuzz/fuzz.h tests/fuzz/replay.c
tests_fuzz_replay_varlink_LDADD = $(daemon_ldadd)

if FUZZERS
fuzz_ldflags = $(AM_LDFLAGS) -fsanitize=fuzzer
noinst_PROGRAMS += tests/fuzz/fuzz_client tests/fuzz/fuzz_conf tests/fuzz/fuzz_dump \
	tests/fuzz/fuzz_head tests/fuzz/fuzz_http tests/fuzz/fuzz_inside tests/fuzz/fuzz_checkpoint \
	tests/fuzz/fuzz_msg tests/fuzz/fuzz_pages tests/fuzz/fuzz_peer tests/fuzz/fuzz_server \
	tests/fuzz/fuzz_pass tests/fuzz/fuzz_pieces tests/fuzz/fuzz_decoder tests/fuzz/fuzz_encoder \
	tests/fuzz/fuzz_sums tests/fuzz/fuzz_line tests/fuzz/fuzz_record \
	tests/fuzz/fuzz_tracker tests/fuzz/fuzz_varlink
tests_fuzz_fuzz_client_SOURCES = tests/fuzz/fuzz_client.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_client_LDADD = libclient.la
tests_fuzz_fuzz_client_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_conf_SOURCES = tests/fuzz/fuzz_conf.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_conf_LDADD = $(daemon_ldadd)
tests_fuzz_fuzz_conf_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_decoder_SOURCES = tests/fuzz/fuzz_decoder.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_decoder_LDADD = $(share_ldadd)
tests_fuzz_fuzz_decoder_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_encoder_SOURCES = tests/fuzz/fuzz_encoder.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_encoder_LDADD = $(share_ldadd)
tests_fuzz_fuzz_encoder_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_dump_SOURCES = tests/fuzz/fuzz_dump.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_dump_LDADD = $(dhtctl_ldadd)
tests_fuzz_fuzz_dump_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_pieces_SOURCES = tests/fuzz/fuzz_pieces.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_pieces_LDADD = $(folder_ldadd)
tests_fuzz_fuzz_pieces_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_pass_SOURCES = tests/fuzz/fuzz_pass.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_pass_LDADD = libshare.a libbase.la $(SODIUM_LIBS)
tests_fuzz_fuzz_pass_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_head_SOURCES = tests/fuzz/fuzz_head.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_head_LDADD = libshare.a libbase.la
tests_fuzz_fuzz_head_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_http_SOURCES = tests/fuzz/fuzz_http.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_http_LDADD = $(daemon_ldadd)
tests_fuzz_fuzz_http_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_inside_SOURCES = tests/fuzz/fuzz_inside.c $(fuzz_table_sources)
tests_fuzz_fuzz_inside_LDADD = $(corecheck_ldadd)
tests_fuzz_fuzz_inside_LDFLAGS = $(fuzz_ldflags) $(fuzz_table_ldflags)
tests_fuzz_fuzz_checkpoint_SOURCES = tests/fuzz/fuzz_checkpoint.c $(fuzz_table_sources)
tests_fuzz_fuzz_checkpoint_LDADD = $(core_ldadd)
tests_fuzz_fuzz_checkpoint_LDFLAGS = $(fuzz_ldflags) $(fuzz_table_ldflags)
tests_fuzz_fuzz_msg_SOURCES = tests/fuzz/fuzz_msg.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_msg_LDADD = libwire.la
tests_fuzz_fuzz_msg_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_pages_SOURCES = tests/fuzz/fuzz_pages.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_pages_LDADD = $(daemon_ldadd)
tests_fuzz_fuzz_pages_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_peer_SOURCES = $(fuzz_peer_sources)
tests_fuzz_fuzz_peer_LDADD = libwire.la
tests_fuzz_fuzz_peer_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_server_SOURCES = tests/fuzz/fuzz_server.c $(fuzz_table_sources)
tests_fuzz_fuzz_server_LDADD = $(corecheck_ldadd)
tests_fuzz_fuzz_server_LDFLAGS = $(fuzz_ldflags) $(fuzz_table_ldflags)
tests_fuzz_fuzz_sums_SOURCES = tests/fuzz/fuzz_sums.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_sums_LDADD = $(dht_ldadd)
tests_fuzz_fuzz_sums_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_record_SOURCES = tests/fuzz/fuzz_record.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_record_LDADD = $(share_ldadd)
tests_fuzz_fuzz_record_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_line_SOURCES = tests/fuzz/fuzz_line.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_line_LDADD = libshare.a libsys.a libbase.la $(JANSSON_LIBS) $(NETTLE_LIBS)
tests_fuzz_fuzz_line_LDFLAGS = $(fuzz_ldflags)
tests_fuzz_fuzz_tracker_SOURCES = tests/fuzz/fuzz_tracker.c $(fuzz_table_sources)
tests_fuzz_fuzz_tracker_LDADD = $(core_ldadd)
tests_fuzz_fuzz_tracker_LDFLAGS = $(fuzz_ldflags) $(fuzz_table_ldflags)
tests_fuzz_fuzz_varlink_SOURCES = tests/fuzz/fuzz_varlink.c tests/fuzz/fuzz.h
tests_fuzz_fuzz_varlink_LDADD = $(daemon_ldadd)
tests_fuzz_fuzz_varlink_LDFLAGS = $(fuzz_ldflags)
endif
