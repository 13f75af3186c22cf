# SPDX-License-Identifier: BSD-2-Clause
daemon_test_ldadd = $(daemon_ldadd) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/server/daemon/all
tests_unit_server_daemon_all_LDADD = $(daemon_test_ldadd)
tests_unit_server_daemon_all_SOURCES = $(unit_main) tests/unit/server/daemon/folder.h tests/unit/server/daemon/lab.h \
	tests/unit/server/daemon/notify_rig.h tests/unit/server/daemon/own_folder.h \
	tests/unit/server/daemon/test_daemon.c

include $(top_srcdir)/tests/unit/server/daemon/log/local.mk
include $(top_srcdir)/tests/unit/server/daemon/conf/local.mk
include $(top_srcdir)/tests/unit/server/daemon/store/local.mk
include $(top_srcdir)/tests/unit/server/daemon/net/local.mk
include $(top_srcdir)/tests/unit/server/daemon/control/local.mk
include $(top_srcdir)/tests/unit/server/daemon/web/local.mk
include $(top_srcdir)/tests/unit/server/daemon/service/local.mk
include $(top_srcdir)/tests/unit/server/daemon/cluster/local.mk
include $(top_srcdir)/tests/unit/server/daemon/api/local.mk
