# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/daemon/conf/all
tests_unit_daemon_conf_all_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_conf_all_SOURCES = $(unit_main) \
	tests/unit/daemon/conf/test_client_keys.c \
	tests/unit/daemon/conf/test_key_file_read.c \
	tests/unit/daemon/conf/test_cmdline.c \
	tests/unit/daemon/conf/test_conf_check.c \
	tests/unit/daemon/conf/test_conf_diff.c \
	tests/unit/daemon/conf/test_conf_hashes.c \
	tests/unit/daemon/conf/test_conf_json.c \
	tests/unit/daemon/conf/test_edited.c \
	tests/unit/daemon/conf/test_key_file.c \
	tests/unit/daemon/conf/test_policy.c
