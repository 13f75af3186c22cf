/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_diff: the settings that differ between two configurations, and which of them need a restart.
 *
 * A setting has changed when its value has. One that names a secret's file has also changed when
 * the file's content has. Secrets show as "(secret)", the cluster's keys as their ids.
 *
 * A live setting may need a restart all the same: servers without keys cannot begin to use them,
 * nor the other way round, and a server that is in no cluster does not begin to look for one. Nor
 * can the write quorum rise above the number of replicas in use.
 */
#ifndef DHT_DAEMON_CONF_CONF_DIFF_H
#define DHT_DAEMON_CONF_CONF_DIFF_H

#include "daemon/conf/conf.h"

struct conf_change {
	const struct setting *setting;
	char *from, *to; /* as they would stand in the file */
	bool live;       /* takes effect without a restart */
};

struct conf_diff {
	struct conf_change changes[SETTINGS_MAX];
	size_t count;
};

/* 0 or DHT_ENOMEM. The caller calls conf_diff_fini() in any case. */
int conf_diff(const struct conf *from, const struct conf *to, struct conf_diff *out);
void conf_diff_fini(struct conf_diff *d);

/* Adds the names of the files that were read for `loaded` to those of `running`, so that
 * edited_look() looks at these too. `loaded` borrows them from then on, and must be freed first. */
void conf_take_names(struct conf *running, struct conf *loaded);

/* Swaps the values of all settings that can change without a restart between `running` and
 * `loaded`, with all that belongs to them (places, keys, password). So freeing `loaded` frees what
 * was replaced. The caller must keep `loaded` while anybody still uses the old values. */
void conf_swap_live(struct conf *running, struct conf *loaded);

#endif
