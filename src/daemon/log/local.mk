# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/log/log.c src/daemon/log/log.h \
	src/daemon/log/log_events.h \
	src/daemon/log/log_form.c src/daemon/log/log_form.h \
	src/daemon/log/log_json.c src/daemon/log/log_json.h \
	src/daemon/log/log_out.c src/daemon/log/log_out.h
