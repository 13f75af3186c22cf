# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/api/api.h \
	src/daemon/api/hashes.c \
	src/daemon/api/keys.c \
	src/daemon/api/methods.c \
	src/daemon/api/metrics.c \
	src/daemon/api/peers.c \
	src/daemon/api/records.c \
	src/daemon/api/routes.c \
	src/daemon/api/status.c

# The control protocol's description as a string. On top of the build folder: in a build in the tree
# it would lie among the sources otherwise.
nodist_libdaemon_a_SOURCES += control_idl.c
control_varlink = $(top_srcdir)/src/daemon/api/org.dht.Control.varlink
EXTRA_DIST += src/daemon/api/org.dht.Control.varlink
CLEANFILES += control_idl.c
control_idl.c: $(control_varlink) Makefile
	$(AM_V_GEN){ echo '#include "config.h"'; echo '#include "daemon/api/api.h"'; \
		echo 'const char control_idl[] ='; \
		sed 's/[\\"]/\\&/g; s/.*/"&\\n"/' '$(control_varlink)'; echo ';'; } >$@-t && mv $@-t $@
