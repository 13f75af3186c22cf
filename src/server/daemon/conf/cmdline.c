/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/cmdline.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "daemon/log/log.h"

const char cmdline_help[] =
	"usage: dhtd [-c FILE] [--check | --print-config] [--control SOCKET]\n"
	"            [--log-level LEVEL] [--set SETTING=VALUE]...\n"
	"\n"
	"The dht server: tracks which machines have which hash. Runs in the foreground.\n"
	"\n"
	"  -c, --config FILE    read FILE instead of " CMDLINE_DEFAULT_FILE "\n"
	"      --check          check the configuration and the stored records, and exit\n"
	"      --print-config   print the settings in effect, and exit\n"
	"      --control SOCKET override control.socket; \"\" means no socket\n"
	"      --log-level L    override log.level: error, warning, notice, info or\n"
	"                       debug\n"
	"      --set S=VALUE    override a setting, as in\n"
	"                       --set listen.address=192.0.2.11; may be repeated\n"
	"  -V, --version        print the version, and exit\n"
	"  -h, --help           print this help, and exit\n"
	"\n"
	"SIGHUP reloads the configuration; 'dhtctl reload' does too, and prints\n"
	"the result. SIGTERM and SIGINT stop dhtd cleanly, SIGUSR1 logs its\n"
	"counters.\n"
	"Exit status: 0 done, 1 failed, 2 usage, 8 records unusable, 78 bad\n"
	"configuration.\n"
	"Example: dhtd --check -c new.conf\n"
	"See dhtd(8), dht.conf(5).\n";

enum {
	OPT_CHECK = 256,
	OPT_PRINT_CONFIG,
	OPT_CONTROL,
	OPT_LOG_LEVEL,
	OPT_SET,
};

static const struct option long_options[] = {
	{"config", required_argument, NULL, 'c'},
	{"check", no_argument, NULL, OPT_CHECK},
	{"print-config", no_argument, NULL, OPT_PRINT_CONFIG},
	{"control", required_argument, NULL, OPT_CONTROL},
	{"log-level", required_argument, NULL, OPT_LOG_LEVEL},
	{"set", required_argument, NULL, OPT_SET},
	{"version", no_argument, NULL, 'V'},
	{"help", no_argument, NULL, 'h'},
	{NULL, 0, NULL, 0},
};

/* Writes the error message for getopt_long()'s '?' or ':'. word is the offending argument. */
static void explain(int c, const char *word, char *error)
{
	if (c == ':')
		snprintf(error, CMDLINE_ERROR_MAX, "%.80s needs an argument", word);
	else if (strchr(word, '=') && optopt != 0)
		snprintf(error, CMDLINE_ERROR_MAX, "%.80s takes no argument", word);
	else
		snprintf(error, CMDLINE_ERROR_MAX, "unknown option %.80s", word);
}

static int take_option(struct cmdline *o, int c, const char *word, char *error)
{
	switch (c) {
	case 'c': o->file = optarg; return 0;
	case 'h': o->action = CMDLINE_HELP; return 0;
	case OPT_CHECK: o->action = CMDLINE_CHECK; return 0;
	case OPT_PRINT_CONFIG: o->action = CMDLINE_PRINT_CONFIG; return 0;
	case OPT_CONTROL: o->control = optarg; return 0;
	case OPT_SET:
		if (o->set_count == CMDLINE_SETS_MAX) {
			snprintf(error, CMDLINE_ERROR_MAX, "--set: given more than %d times",
				CMDLINE_SETS_MAX);
			return DHT_EINVAL;
		}
		o->sets[o->set_count++] = optarg;
		return 0;
	case 'V': o->action = CMDLINE_VERSION; return 0;
	case OPT_LOG_LEVEL:
		o->log_level = log_level_parse(optarg);
		if (o->log_level >= 0)
			return 0;
		snprintf(error, CMDLINE_ERROR_MAX,
			"--log-level: %.40s is not one of error, warning, notice, info, debug",
			optarg);
		return DHT_EINVAL;
	default: explain(c, word, error); return DHT_EINVAL;
	}
}

int cmdline_parse(struct cmdline *o, int argc, char **argv, char error[static CMDLINE_ERROR_MAX])
{
	*o = (struct cmdline){.log_level = -1};
	optind = 0; /* makes glibc's getopt start over */
	opterr = 0;
	for (;;) {
		int at = optind ? optind : 1;
		int c = getopt_long(argc, argv, ":c:hV", long_options, NULL);
		if (c == -1)
			break;
		int err = take_option(o, c, argv[at], error);
		if (err)
			return err;
		/* --help and --version work whatever comes after them. */
		if (o->action == CMDLINE_HELP || o->action == CMDLINE_VERSION)
			return 0;
	}
	if (optind < argc) {
		snprintf(error, CMDLINE_ERROR_MAX,
			"unexpected argument %.80s: a file needs -c, and commands go to dhtctl",
			argv[optind]);
		return DHT_EINVAL;
	}
	return 0;
}
