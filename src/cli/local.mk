# SPDX-License-Identifier: BSD-2-Clause
noinst_LTLIBRARIES += libcli.la
libcli_la_SOURCES = \
	src/cli/bad_hash.c src/cli/bad_hash.h \
	src/cli/cells.c src/cli/cells.h \
	src/cli/channel.c src/cli/channel.h \
	src/cli/child.c src/cli/child.h \
	src/cli/completion.c src/cli/completion.h \
	src/cli/console.c src/cli/console.h \
	src/cli/fault.c src/cli/fault.h \
	src/cli/interrupt.c src/cli/interrupt.h \
	src/cli/layout.c src/cli/layout.h \
	src/cli/opts.c src/cli/opts.h \
	src/cli/outfile.c src/cli/outfile.h \
	src/cli/own_path.c src/cli/own_path.h \
	src/cli/secret.c src/cli/secret.h \
	src/cli/subcommand.c src/cli/subcommand.h \
	src/cli/terminal.c src/cli/terminal.h \
	src/cli/text.c src/cli/text.h \
	src/cli/waiting.c src/cli/waiting.h \
	src/cli/render.c src/cli/render.h
libcli_la_LIBADD = libsys.la $(SODIUM_LIBS) $(JANSSON_LIBS)
