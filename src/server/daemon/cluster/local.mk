# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/cluster/key_watch.c src/server/daemon/cluster/key_watch.h \
	src/server/daemon/cluster/keyring.c src/server/daemon/cluster/keyring.h \
	src/server/daemon/cluster/keys.c src/server/daemon/cluster/keys.h \
	src/server/daemon/cluster/member_names.c src/server/daemon/cluster/member_names.h \
	src/server/daemon/cluster/member_news.c src/server/daemon/cluster/member_news.h \
	src/server/daemon/cluster/members.c src/server/daemon/cluster/members.h \
	src/server/daemon/cluster/membership.c src/server/daemon/cluster/membership.h \
	src/server/daemon/cluster/statistics.c src/server/daemon/cluster/statistics.h \
	src/server/daemon/cluster/virtual_ip.c src/server/daemon/cluster/virtual_ip.h
