/* SPDX-License-Identifier: BSD-2-Clause */
/* advice: when no publisher is running for an unfinished release, tells the user which release each
 * machine has, and which commands he can run next. */
#ifndef DHT_SHARE_PUBLISH_ADVICE_H
#define DHT_SHARE_PUBLISH_ADVICE_H

#include "share/publish/way_out.h"
#include "share/progress/rollout.h"
#include "cli/console.h"
#include "cli/fault.h"

#define ADVICE_OPTIONS_MAX 2048

/* What the suggested commands have in common. */
struct advice {
	const char *name;                 /* of the channel */
	char options[ADVICE_OPTIONS_MAX]; /* with a space before each */
};

/* Adds an option, quoted for a shell. It does nothing if value is NULL. */
void advice_add_option(struct advice *a, const char *option, const char *value);

/* Prints a line for each release that some machine has, from the highest number. */
void advice_tell_releases(const struct console *c, const struct rollout *followers);

/* Prints "PURPOSE, run: dht publish NAME OPTION N ...". */
void advice_tell(const struct console *c, const struct advice *a, const char *purpose,
	const char *option, uint32_t sequence);

/* Like advice_tell(), but stores the text as the hint of the error in f. */
void advice_hint(struct fault *f, const struct advice *a, const char *purpose, const char *option,
	uint32_t sequence);

/* Prints the command for this way, if there is one. purpose: NULL for the default text. */
void advice_tell_way(
	const struct console *c, const struct advice *a, struct way way, const char *purpose);

/* Prints the command that goes on and the command that goes back, each with its default purpose. */
void advice_tell_commands(const struct console *c, const struct advice *a, struct way_out ways);

#endif
