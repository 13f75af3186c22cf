/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_diff: finds the settings that differ between two configurations, and which of them need a
 * restart.
 *
 * A setting that names a file with secrets or hashes has also changed if the file's contents have.
 * Secrets are shown as "(secret)", and the cluster's keys as their ids.
 *
 * A setting that can normally be reloaded (a *live* one) still needs a restart in three cases:
 * turning encryption on or off, adding seeds to a server that runs without a cluster, and raising
 * the write quorum above the number of replicas in use.
 */
#ifndef DHT_DAEMON_CONF_CONF_DIFF_H
#define DHT_DAEMON_CONF_CONF_DIFF_H

#include "daemon/conf/conf.h"

struct conf_change {
	const struct setting *setting;
	char *from, *to; /* in the syntax of the file */
	bool live;       /* takes effect without a restart */
};

struct conf_diff {
	struct conf_change changes[SETTINGS_MAX];
	size_t count;
};

/* Compares two configurations. Returns 0 or DHT_ENOMEM. Call conf_diff_fini() in any case. */
int conf_diff(const struct conf *from, const struct conf *to, struct conf_diff *out);
void conf_diff_fini(struct conf_diff *d);

/* Whether the setting with this path is among the changes. */
bool conf_diff_has(const struct conf_diff *diff, const char *path);

/* Moves the list of files that were read for `loaded` over to `running`, so that edited_look()
 * watches those files too. `loaded` still points to the names, so it must be freed before
 * `running`. */
void conf_take_names(struct conf *running, struct conf *loaded);

/* Swaps the values of all settings that can change without a restart between `running` and
 * `loaded`, along with their source locations, the keys and the password. So freeing `loaded` frees
 * the old values. The caller must keep `loaded` while any thread still uses them. */
void conf_swap_live(struct conf *running, struct conf *loaded);

#endif
