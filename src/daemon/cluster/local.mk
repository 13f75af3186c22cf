# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/cluster/key_watch.c src/daemon/cluster/key_watch.h \
	src/daemon/cluster/keyring.c src/daemon/cluster/keyring.h \
	src/daemon/cluster/keys.c src/daemon/cluster/keys.h \
	src/daemon/cluster/member_names.c src/daemon/cluster/member_names.h \
	src/daemon/cluster/member_news.c src/daemon/cluster/member_news.h \
	src/daemon/cluster/members.c src/daemon/cluster/members.h \
	src/daemon/cluster/membership.c src/daemon/cluster/membership.h \
	src/daemon/cluster/statistics.c src/daemon/cluster/statistics.h \
	src/daemon/cluster/virtual_ip.c src/daemon/cluster/virtual_ip.h
