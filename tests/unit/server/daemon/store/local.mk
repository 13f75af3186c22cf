# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/store/all
tests_unit_server_daemon_store_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_store_all_SOURCES = $(unit_main) tests/unit/server/daemon/store/statefile_rig.h \
	tests/unit/server/daemon/store/test_boot_id.c \
	tests/unit/server/daemon/store/test_error_log.c \
	tests/unit/server/daemon/store/test_waiters.c \
	tests/unit/server/daemon/store/test_membersfile.c \
	tests/unit/server/daemon/store/test_readback.c \
	tests/unit/server/daemon/store/test_statefile.c \
	tests/unit/server/daemon/store/test_statefile_shrink.c \
	tests/unit/server/daemon/store/test_statepages.c \
	tests/unit/server/daemon/store/test_storage_members.c

# A file that wraps functions is a program of its own.
check_PROGRAMS += tests/unit/server/daemon/store/test_statefile_read
tests_unit_server_daemon_store_test_statefile_read_SOURCES = $(unit_main) \
	tests/unit/server/daemon/store/test_statefile_read.c
tests_unit_server_daemon_store_test_statefile_read_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_store_test_statefile_read_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=mdb_env_open,--wrap=mdb_env_close,--wrap=mdb_cursor_open
