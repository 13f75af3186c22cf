# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/daemon/cluster/all
tests_unit_server_daemon_cluster_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_cluster_all_SOURCES = $(unit_main) \
	tests/unit/server/daemon/cluster/test_key_watch.c \
	tests/unit/server/daemon/cluster/test_keyring.c \
	tests/unit/server/daemon/cluster/test_member_names.c \
	tests/unit/server/daemon/cluster/test_member_news.c
