/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cmdline: dhtd's command line.
 *
 * It says which configuration to read and what to do with it, and can override single settings.
 * This module prints nothing.
 */
#ifndef DHT_DAEMON_CONF_CMDLINE_H
#define DHT_DAEMON_CONF_CMDLINE_H

#include <stddef.h>

#define CMDLINE_DEFAULT_FILE DHT_SYSCONFDIR "/dht/dht.conf"
#define CMDLINE_ERROR_MAX    200

/* More than there are settings. */
#define CMDLINE_SETS_MAX 128

enum cmdline_action {
	CMDLINE_RUN,
	CMDLINE_CHECK,
	CMDLINE_PRINT_CONFIG,
	CMDLINE_VERSION,
	CMDLINE_HELP,
};

struct cmdline {
	enum cmdline_action action;
	const char *file;    /* points into argv; NULL: the default file, if it exists */
	const char *control; /* the control socket; "": none; NULL: as configured */
	int log_level;       /* enum log_level, or -1: as configured */
	const char *sets[CMDLINE_SETS_MAX + 1]; /* "PATH=VALUE" each; NULL at the end */
	size_t set_count;
};

/* Parses the arguments. Returns 0, or DHT_EINVAL with a one-line message in error. */
[[nodiscard]] int cmdline_parse(
	struct cmdline *o, int argc, char **argv, char error[static CMDLINE_ERROR_MAX]);

extern const char cmdline_help[];

#endif
