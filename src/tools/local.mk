# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libtools.la libsetup.la libsession.la libdhttool.la

# What dht and dhtctl have in common.
libtools_la_SOURCES = \
	src/tools/common/bad_hash.c src/tools/common/bad_hash.h \
	src/tools/common/cells.c src/tools/common/cells.h \
	src/tools/common/channel.c src/tools/common/channel.h \
	src/tools/common/child.c src/tools/common/child.h \
	src/tools/common/console.c src/tools/common/console.h \
	src/tools/common/fault.c src/tools/common/fault.h \
	src/tools/common/interrupt.c src/tools/common/interrupt.h \
	src/tools/common/layout.c src/tools/common/layout.h \
	src/tools/common/opts.c src/tools/common/opts.h \
	src/tools/common/outfile.c src/tools/common/outfile.h \
	src/tools/common/own_path.c src/tools/common/own_path.h \
	src/tools/common/secret.c src/tools/common/secret.h \
	src/tools/common/subcommand.c src/tools/common/subcommand.h \
	src/tools/common/terminal.c src/tools/common/terminal.h \
	src/tools/common/text.c src/tools/common/text.h \
	src/tools/common/waiting.c src/tools/common/waiting.h \
	src/tools/common/render.c src/tools/common/render.h
libtools_la_LIBADD = libsys.la $(SODIUM_LIBS) $(JANSSON_LIBS)

# What dhtctl init, dhtctl join and dht join have in common.
libsetup_la_SOURCES = \
	src/tools/setup/changes.c \
	src/tools/setup/effective_config.c src/tools/setup/effective_config.h \
	src/tools/setup/follow_unit.c src/tools/setup/follow_unit.h \
	src/tools/setup/keytext.c src/tools/setup/keytext.h \
	src/tools/setup/machine.c src/tools/setup/machine.h \
	src/tools/setup/plan.c \
	src/tools/setup/plan_client.c \
	src/tools/setup/plan_follow.c \
	src/tools/setup/plan_share.c \
	src/tools/setup/plan_share_key.c \
	src/tools/setup/setup.c src/tools/setup/setup.h \
	src/tools/setup/token.c src/tools/setup/token.h \
	src/tools/setup/undo.c src/tools/setup/undo.h \
	src/tools/setup/verify.c
libsetup_la_LIBADD = libprofile.la $(SODIUM_LIBS) $(JANSSON_LIBS)

# What dht and dht-share have in common.
libsession_la_SOURCES = \
	src/tools/session/connect.c src/tools/session/connect.h \
	src/tools/session/files.c src/tools/session/files.h \
	src/tools/session/index.c src/tools/session/index.h \
	src/tools/session/input.c src/tools/session/input.h \
	src/tools/session/session.c src/tools/session/session.h \
	src/tools/session/sharer.c src/tools/session/sharer.h \
	src/tools/session/survey.c src/tools/session/survey.h
libsession_la_LIBADD = liblist.la libfolder.la libsetup.la libtools.la libdht.la $(JANSSON_LIBS) \
	$(NETTLE_LIBS) $(FTS_LIBS) -lpthread

# All of dht but main, so that the tests can link it.
libdhttool_la_SOURCES = \
	src/tools/dht/announce.c src/tools/dht/announce.h \
	src/tools/dht/backlog.c src/tools/dht/backlog.h \
	src/tools/dht/cmd_bench.c \
	src/tools/dht/cmd_drop.c \
	src/tools/dht/cmd_exit.c \
	src/tools/dht/cmd_get.c \
	src/tools/dht/cmd_hash.c \
	src/tools/dht/cmd_index.c \
	src/tools/dht/cmd_join.c \
	src/tools/dht/cmd_ping.c \
	src/tools/dht/cmd_put.c \
	src/tools/dht/cmd_servers.c \
	src/tools/dht/cmd_want.c \
	src/tools/dht/commands.h \
	src/tools/dht/histogram.c src/tools/dht/histogram.h \
	src/tools/dht/load.c src/tools/dht/load.h \
	src/tools/dht/put_dirs.c src/tools/dht/put_dirs.h \
	src/tools/dht/put_keep.c src/tools/dht/put_keep.h
libdhttool_la_LIBADD = libsession.la

bin_PROGRAMS += dht
dht_SOURCES = src/tools/dht/main.c
dht_LDADD = libdhttool.la libtools.la libdht.la $(INIH_LIBS) $(JANSSON_LIBS) -lpthread

if SERVER
# All of dhtctl but main, likewise.
noinst_LTLIBRARIES += libdhtctltool.la
libdhtctltool_la_SOURCES = \
	src/tools/dhtctl/admin.c src/tools/dhtctl/admin.h \
	src/tools/dhtctl/base64.c src/tools/dhtctl/base64.h \
	src/tools/dhtctl/cmd_add_peer.c \
	src/tools/dhtctl/cmd_config.c \
	src/tools/dhtctl/cmd_drain.c \
	src/tools/dhtctl/cmd_drop_peer.c \
	src/tools/dhtctl/cmd_explain.c \
	src/tools/dhtctl/cmd_export.c \
	src/tools/dhtctl/cmd_hash_password.c \
	src/tools/dhtctl/cmd_import.c \
	src/tools/dhtctl/cmd_init.c \
	src/tools/dhtctl/cmd_join.c \
	src/tools/dhtctl/cmd_keygen.c \
	src/tools/dhtctl/cmd_keys.c \
	src/tools/dhtctl/cmd_log_level.c \
	src/tools/dhtctl/cmd_lookup.c \
	src/tools/dhtctl/cmd_metrics.c \
	src/tools/dhtctl/cmd_monitor.c \
	src/tools/dhtctl/cmd_partitions.c \
	src/tools/dhtctl/cmd_peers.c \
	src/tools/dhtctl/cmd_reload.c \
	src/tools/dhtctl/cmd_report.c \
	src/tools/dhtctl/cmd_shutdown.c \
	src/tools/dhtctl/cmd_stats.c \
	src/tools/dhtctl/cmd_status.c \
	src/tools/dhtctl/cmd_token.c \
	src/tools/dhtctl/cmd_undrain.c \
	src/tools/dhtctl/cmd_wait.c \
	src/tools/dhtctl/commands.h \
	src/tools/dhtctl/dump.c src/tools/dhtctl/dump.h \
	src/tools/dhtctl/dump_compact.c \
	src/tools/dhtctl/dump_ndjson.c \
	src/tools/dhtctl/keysave.c src/tools/dhtctl/keysave.h \
	src/tools/dhtctl/pages.c src/tools/dhtctl/pages.h \
	src/tools/dhtctl/rates.c src/tools/dhtctl/rates.h \
	src/tools/dhtctl/report.c src/tools/dhtctl/report.h \
	src/tools/dhtctl/setup/apply.c \
	src/tools/dhtctl/setup/ask_token.c \
	src/tools/dhtctl/setup/await.c \
	src/tools/dhtctl/setup/plan_server.c \
	src/tools/dhtctl/setup/server_setup.c src/tools/dhtctl/setup/server_setup.h \
	src/tools/dhtctl/setup/server_setup_impl.h \
	src/tools/dhtctl/spool.c src/tools/dhtctl/spool.h \
	src/tools/dhtctl/varlink_call.c src/tools/dhtctl/varlink_call.h \
	src/tools/dhtctl/varlink_reply.c src/tools/dhtctl/varlink_reply.h
libdhtctltool_la_LIBADD = libsetup.la libtools.la libdht.la libwire.la $(SODIUM_LIBS) $(JANSSON_LIBS)

bin_PROGRAMS += dhtctl
dhtctl_SOURCES = src/tools/dhtctl/main.c
dhtctl_LDADD = libdhtctltool.la libtools.la libdht.la $(SODIUM_LIBS) $(JANSSON_LIBS)
endif
