# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/cli/all
tests_unit_common_cli_all_LDADD = $(tools_test_ldadd)
tests_unit_common_cli_all_SOURCES = $(unit_main) \
	tests/unit/common/cli/test_backlog.c \
	tests/unit/common/cli/test_bad_hash.c \
	tests/unit/common/cli/test_cells.c \
	tests/unit/common/cli/test_child.c \
	tests/unit/common/cli/test_completion.c \
	tests/unit/common/cli/test_console.c \
	tests/unit/common/cli/test_fault.c \
	tests/unit/common/cli/test_interrupt.c \
	tests/unit/common/cli/test_layout.c \
	tests/unit/common/cli/test_opts.c \
	tests/unit/common/cli/test_outfile.c \
	tests/unit/common/cli/test_render.c \
	tests/unit/common/cli/test_secret.c \
	tests/unit/common/cli/test_subcommand.c \
	tests/unit/common/cli/test_terminal.c \
	tests/unit/common/cli/test_text.c \
	tests/unit/common/cli/test_waiting.c

# It starts itself, and so has a main() of its own.
check_PROGRAMS += tests/unit/common/cli/test_subcommand_exec
tests_unit_common_cli_test_subcommand_exec_SOURCES = tests/unit/common/cli/test_subcommand_exec.c
tests_unit_common_cli_test_subcommand_exec_LDADD = $(tools_test_ldadd)
