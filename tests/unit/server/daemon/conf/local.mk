# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/conf/all
tests_unit_server_daemon_conf_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_conf_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/conf/test_client_keys.c \
	tests/unit/server/daemon/conf/test_key_file_read.c \
	tests/unit/server/daemon/conf/test_cmdline.c \
	tests/unit/server/daemon/conf/test_conf_check.c \
	tests/unit/server/daemon/conf/test_conf_diff.c \
	tests/unit/server/daemon/conf/test_conf_hashes.c \
	tests/unit/server/daemon/conf/test_conf_json.c \
	tests/unit/server/daemon/conf/test_edited.c \
	tests/unit/server/daemon/conf/test_key_file.c \
	tests/unit/server/daemon/conf/test_policy.c
