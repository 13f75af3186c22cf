# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/daemon/cluster/all
tests_unit_daemon_cluster_all_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_cluster_all_SOURCES = $(unit_main) \
	tests/unit/daemon/cluster/test_key_watch.c \
	tests/unit/daemon/cluster/test_keyring.c \
	tests/unit/daemon/cluster/test_member_names.c \
	tests/unit/daemon/cluster/test_member_news.c
