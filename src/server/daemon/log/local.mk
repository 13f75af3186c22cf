# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/log/log.c src/server/daemon/log/log.h \
	src/server/daemon/log/log_events.h \
	src/server/daemon/log/log_form.c src/server/daemon/log/log_form.h \
	src/server/daemon/log/log_json.c src/server/daemon/log/log_json.h \
	src/server/daemon/log/log_out.c src/server/daemon/log/log_out.h
