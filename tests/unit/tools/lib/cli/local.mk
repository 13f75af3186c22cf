# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/tools/lib/cli/all
tests_unit_tools_lib_cli_all_LDADD = $(tools_test_ldadd)
tests_unit_tools_lib_cli_all_SOURCES = $(unit_main) \
	tests/unit/tools/lib/cli/test_backlog.c \
	tests/unit/tools/lib/cli/test_cells.c \
	tests/unit/tools/lib/cli/test_child.c \
	tests/unit/tools/lib/cli/test_completion.c \
	tests/unit/tools/lib/cli/test_console.c \
	tests/unit/tools/lib/cli/test_fault.c \
	tests/unit/tools/lib/cli/test_interrupt.c \
	tests/unit/tools/lib/cli/test_layout.c \
	tests/unit/tools/lib/cli/test_opts.c \
	tests/unit/tools/lib/cli/test_outfile.c \
	tests/unit/tools/lib/cli/test_render.c \
	tests/unit/tools/lib/cli/test_render_json.c \
	tests/unit/tools/lib/cli/test_secret.c \
	tests/unit/tools/lib/cli/test_subcommand.c \
	tests/unit/tools/lib/cli/test_terminal.c \
	tests/unit/tools/lib/cli/test_text.c \
	tests/unit/tools/lib/cli/test_waiting.c

# It starts itself, and so has a main() of its own.
check_PROGRAMS += tests/unit/tools/lib/cli/test_subcommand_exec
tests_unit_tools_lib_cli_test_subcommand_exec_SOURCES = tests/unit/tools/lib/cli/test_subcommand_exec.c
tests_unit_tools_lib_cli_test_subcommand_exec_LDADD = $(tools_test_ldadd)
