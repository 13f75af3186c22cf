# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/web/figures.c src/daemon/web/figures.h \
	src/daemon/web/metrics.c src/daemon/web/metrics.h \
	src/daemon/web/own_name.c src/daemon/web/own_name.h \
	src/daemon/web/page.h \
	src/daemon/web/self_lookup.c src/daemon/web/self_lookup.h \
	src/daemon/web/web.c src/daemon/web/web.h

# The page as a string: on top of the build folder, for the same reason as control_idl.c.
nodist_libdaemon_a_SOURCES += web_page.c
web_page = $(top_srcdir)/src/daemon/web/page
EXTRA_DIST += src/daemon/web/page.html src/daemon/web/page.sh
CLEANFILES += web_page.c
web_page.c: $(web_page).html $(web_page).sh
	$(AM_V_GEN)$(SHELL) '$(web_page).sh' '$(web_page).html' >$@-t && mv $@-t $@
