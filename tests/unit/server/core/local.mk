# SPDX-License-Identifier: BSD-2-Clause
core_test_ldadd = $(corecheck_ldadd) $(CMOCKA_LIBS) -lm -lpthread

# For the folders whose tests run whole servers.
server_rigs = tests/unit/server/core/serve/rig.c tests/unit/server/core/serve/rig.h \
	tests/unit/server/core/serve/net_rig.c tests/unit/server/core/serve/net_rig.h \
	tests/unit/server/core/serve/peer_ask.c tests/unit/server/core/serve/peer_ask.h

include $(top_srcdir)/tests/unit/server/core/io/local.mk
include $(top_srcdir)/tests/unit/server/core/table/local.mk
include $(top_srcdir)/tests/unit/server/core/watch/local.mk
include $(top_srcdir)/tests/unit/server/core/seal/local.mk
include $(top_srcdir)/tests/unit/server/core/member/local.mk
include $(top_srcdir)/tests/unit/server/core/gate/local.mk
include $(top_srcdir)/tests/unit/server/core/state/local.mk
include $(top_srcdir)/tests/unit/server/core/reply/local.mk
include $(top_srcdir)/tests/unit/server/core/coordinate/local.mk
include $(top_srcdir)/tests/unit/server/core/subscribe/local.mk
include $(top_srcdir)/tests/unit/server/core/serve/local.mk
include $(top_srcdir)/tests/unit/server/core/repair/local.mk
include $(top_srcdir)/tests/unit/server/core/keep/local.mk
include $(top_srcdir)/tests/unit/server/core/cluster/local.mk
