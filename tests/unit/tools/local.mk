# SPDX-License-Identifier: BSD-2-Clause
tools_test_ldadd = libdhttool.la libdhtctltool.la libtools.la libdht.la $(INIH_LIBS) \
	$(SODIUM_LIBS) $(JANSSON_LIBS) $(CMOCKA_LIBS) -lpthread

check_PROGRAMS += tests/unit/tools/all
tests_unit_tools_all_LDADD = $(tools_test_ldadd)
tests_unit_tools_all_SOURCES = $(unit_main) tests/unit/tools/command.h tests/unit/tools/scratch.h \
	tests/unit/tools/service.h \
	tests/unit/tools/test_admin.c \
	tests/unit/tools/test_announce.c \
	tests/unit/tools/test_backlog.c \
	tests/unit/tools/test_bad_hash.c \
	tests/unit/tools/test_base64.c \
	tests/unit/tools/test_cells.c \
	tests/unit/tools/test_child.c \
	tests/unit/tools/test_connect.c \
	tests/unit/tools/test_console.c \
	tests/unit/tools/test_dump.c \
	tests/unit/tools/test_effective_config.c \
	tests/unit/tools/test_fault.c \
	tests/unit/tools/test_files.c \
	tests/unit/tools/test_put_keep.c \
	tests/unit/tools/test_histogram.c \
	tests/unit/tools/test_input.c \
	tests/unit/tools/test_interrupt.c \
	tests/unit/tools/test_keytext.c \
	tests/unit/tools/test_layout.c \
	tests/unit/tools/test_load.c \
	tests/unit/tools/test_opts.c \
	tests/unit/tools/test_outfile.c \
	tests/unit/tools/test_pages.c \
	tests/unit/tools/test_rates.c \
	tests/unit/tools/test_render.c \
	tests/unit/tools/test_report.c \
	tests/unit/tools/test_secret.c \
	tests/unit/tools/test_session.c \
	tests/unit/tools/test_spool.c \
	tests/unit/tools/test_subcommand.c \
	tests/unit/tools/test_survey.c \
	tests/unit/tools/test_terminal.c \
	tests/unit/tools/test_text.c \
	tests/unit/tools/test_token.c \
	tests/unit/tools/test_undo.c \
	tests/unit/tools/test_varlink_call.c \
	tests/unit/tools/test_varlink_reply.c \
	tests/unit/tools/test_waiting.c

check_PROGRAMS += tests/unit/tools/commands
tests_unit_tools_commands_LDADD = $(tools_test_ldadd)
tests_unit_tools_commands_LDFLAGS = $(AM_LDFLAGS) -no-install -Wl,--wrap=admin_pause,--wrap=poll
tests_unit_tools_commands_SOURCES = $(unit_main) tests/unit/tools/virtual_waits.c \
	tests/unit/tools/test_commands.c \
	tests/unit/tools/test_commands_cluster.c \
	tests/unit/tools/test_keysave.c

# It starts itself, and so has a main() of its own.
check_PROGRAMS += tests/unit/tools/test_subcommand_exec
tests_unit_tools_test_subcommand_exec_SOURCES = tests/unit/tools/test_subcommand_exec.c
tests_unit_tools_test_subcommand_exec_LDADD = $(tools_test_ldadd)
