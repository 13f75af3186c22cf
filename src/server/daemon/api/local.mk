# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/api/api.h \
	src/server/daemon/api/hashes.c \
	src/server/daemon/api/keys.c \
	src/server/daemon/api/methods.c \
	src/server/daemon/api/metrics.c \
	src/server/daemon/api/peers.c \
	src/server/daemon/api/records.c \
	src/server/daemon/api/routes.c \
	src/server/daemon/api/status.c

# The control protocol's description as a string. On top of the build folder: in a build in the tree
# it would lie among the sources otherwise.
nodist_libdaemon_a_SOURCES += control_idl.c
control_varlink = $(top_srcdir)/src/server/daemon/api/org.dht.Control.varlink
EXTRA_DIST += src/server/daemon/api/org.dht.Control.varlink
CLEANFILES += control_idl.c
control_idl.c: $(control_varlink) Makefile
	$(AM_V_GEN){ echo '#include "config.h"'; echo '#include "daemon/api/api.h"'; \
		echo 'const char control_idl[] ='; \
		sed 's/[\\"]/\\&/g; s/.*/"&\\n"/' '$(control_varlink)'; echo ';'; } >$@-t && mv $@-t $@
