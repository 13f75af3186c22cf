# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/conf/client_keys.c src/daemon/conf/client_keys.h \
	src/daemon/conf/cmdline.c src/daemon/conf/cmdline.h \
	src/daemon/conf/conf.c src/daemon/conf/conf.h \
	src/daemon/conf/conf_check.c src/daemon/conf/conf_check.h \
	src/daemon/conf/conf_diff.c src/daemon/conf/conf_diff.h \
	src/daemon/conf/conf_hashes.c \
	src/daemon/conf/conf_json.c src/daemon/conf/conf_json.h \
	src/daemon/conf/edited.c src/daemon/conf/edited.h \
	src/daemon/conf/key_file.c src/daemon/conf/key_file.h \
	src/daemon/conf/policy.c src/daemon/conf/policy.h \
	src/daemon/conf/settings.c src/daemon/conf/settings.h
