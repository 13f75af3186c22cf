# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES =

core_ldadd = libcore.a libwire.la

include $(top_srcdir)/src/core/io/local.mk
include $(top_srcdir)/src/core/table/local.mk
include $(top_srcdir)/src/core/watch/local.mk
include $(top_srcdir)/src/core/seal/local.mk
include $(top_srcdir)/src/core/member/local.mk
include $(top_srcdir)/src/core/gate/local.mk
include $(top_srcdir)/src/core/state/local.mk
include $(top_srcdir)/src/core/reply/local.mk
include $(top_srcdir)/src/core/coordinate/local.mk
include $(top_srcdir)/src/core/subscribe/local.mk
include $(top_srcdir)/src/core/serve/local.mk
include $(top_srcdir)/src/core/repair/local.mk
include $(top_srcdir)/src/core/keep/local.mk
include $(top_srcdir)/src/core/cluster/local.mk
