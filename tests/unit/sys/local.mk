# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/sys/all
tests_unit_sys_all_LDADD = $(sys_ldadd) $(CMOCKA_LIBS)
tests_unit_sys_all_SOURCES = $(unit_main) \
	tests/unit/sys/test_fd.c \
	tests/unit/sys/test_group.c \
	tests/unit/sys/test_local_user.c \
	tests/unit/sys/test_notify.c \
	tests/unit/sys/test_nowait.c \
	tests/unit/sys/test_own_limits.c \
	tests/unit/sys/test_own_process.c \
	tests/unit/sys/test_path.c \
	tests/unit/sys/test_readable.c \
	tests/unit/sys/test_replace.c \
	tests/unit/sys/test_text_json.c \
	tests/unit/sys/test_thread.c
