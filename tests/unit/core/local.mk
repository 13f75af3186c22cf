# SPDX-License-Identifier: BSD-2-Clause
core_test_ldadd = $(corecheck_ldadd) $(CMOCKA_LIBS) -lm -lpthread

# For the folders whose tests run whole servers.
server_rigs = tests/unit/core/serve/rig.c tests/unit/core/serve/rig.h \
	tests/unit/core/serve/net_rig.c tests/unit/core/serve/net_rig.h \
	tests/unit/core/serve/peer_ask.c tests/unit/core/serve/peer_ask.h

include $(top_srcdir)/tests/unit/core/io/local.mk
include $(top_srcdir)/tests/unit/core/table/local.mk
include $(top_srcdir)/tests/unit/core/watch/local.mk
include $(top_srcdir)/tests/unit/core/seal/local.mk
include $(top_srcdir)/tests/unit/core/member/local.mk
include $(top_srcdir)/tests/unit/core/gate/local.mk
include $(top_srcdir)/tests/unit/core/state/local.mk
include $(top_srcdir)/tests/unit/core/reply/local.mk
include $(top_srcdir)/tests/unit/core/coordinate/local.mk
include $(top_srcdir)/tests/unit/core/subscribe/local.mk
include $(top_srcdir)/tests/unit/core/serve/local.mk
include $(top_srcdir)/tests/unit/core/repair/local.mk
include $(top_srcdir)/tests/unit/core/keep/local.mk
include $(top_srcdir)/tests/unit/core/cluster/local.mk
