# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/web/figures.c src/server/daemon/web/figures.h \
	src/server/daemon/web/metrics.c src/server/daemon/web/metrics.h \
	src/server/daemon/web/own_name.c src/server/daemon/web/own_name.h \
	src/server/daemon/web/page.h \
	src/server/daemon/web/self_lookup.c src/server/daemon/web/self_lookup.h \
	src/server/daemon/web/web.c src/server/daemon/web/web.h

# The page as a string: on top of the build folder, for the same reason as control_idl.c.
nodist_libdaemon_a_SOURCES += web_page.c
web_page = $(top_srcdir)/src/server/daemon/web/page
EXTRA_DIST += src/server/daemon/web/page.html src/server/daemon/web/page.sh
CLEANFILES += web_page.c
web_page.c: $(web_page).html $(web_page).sh
	$(AM_V_GEN)$(SHELL) '$(web_page).sh' '$(web_page).html' >$@-t && mv $@-t $@
