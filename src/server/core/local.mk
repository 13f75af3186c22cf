# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES =

core_ldadd = libcore.a libwire.la

include $(top_srcdir)/src/server/core/io/local.mk
include $(top_srcdir)/src/server/core/table/local.mk
include $(top_srcdir)/src/server/core/watch/local.mk
include $(top_srcdir)/src/server/core/seal/local.mk
include $(top_srcdir)/src/server/core/member/local.mk
include $(top_srcdir)/src/server/core/gate/local.mk
include $(top_srcdir)/src/server/core/state/local.mk
include $(top_srcdir)/src/server/core/reply/local.mk
include $(top_srcdir)/src/server/core/coordinate/local.mk
include $(top_srcdir)/src/server/core/subscribe/local.mk
include $(top_srcdir)/src/server/core/serve/local.mk
include $(top_srcdir)/src/server/core/repair/local.mk
include $(top_srcdir)/src/server/core/keep/local.mk
include $(top_srcdir)/src/server/core/cluster/local.mk
