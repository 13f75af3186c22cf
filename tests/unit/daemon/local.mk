# SPDX-License-Identifier: BSD-2-Clause
daemon_test_ldadd = $(daemon_ldadd) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/daemon/all
tests_unit_daemon_all_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_all_SOURCES = $(unit_main) tests/unit/daemon/folder.h tests/unit/daemon/lab.h \
	tests/unit/daemon/notify_rig.h tests/unit/daemon/own_folder.h \
	tests/unit/daemon/test_daemon.c

include $(top_srcdir)/tests/unit/daemon/log/local.mk
include $(top_srcdir)/tests/unit/daemon/conf/local.mk
include $(top_srcdir)/tests/unit/daemon/store/local.mk
include $(top_srcdir)/tests/unit/daemon/net/local.mk
include $(top_srcdir)/tests/unit/daemon/control/local.mk
include $(top_srcdir)/tests/unit/daemon/web/local.mk
include $(top_srcdir)/tests/unit/daemon/service/local.mk
include $(top_srcdir)/tests/unit/daemon/cluster/local.mk
include $(top_srcdir)/tests/unit/daemon/api/local.mk
