# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/conf/client_keys.c src/server/daemon/conf/client_keys.h \
	src/server/daemon/conf/cmdline.c src/server/daemon/conf/cmdline.h \
	src/server/daemon/conf/conf.c src/server/daemon/conf/conf.h \
	src/server/daemon/conf/conf_check.c src/server/daemon/conf/conf_check.h \
	src/server/daemon/conf/conf_diff.c src/server/daemon/conf/conf_diff.h \
	src/server/daemon/conf/conf_hashes.c \
	src/server/daemon/conf/conf_json.c src/server/daemon/conf/conf_json.h \
	src/server/daemon/conf/edited.c src/server/daemon/conf/edited.h \
	src/server/daemon/conf/key_file.c src/server/daemon/conf/key_file.h \
	src/server/daemon/conf/policy.c src/server/daemon/conf/policy.h \
	src/server/daemon/conf/settings.c src/server/daemon/conf/settings.h
