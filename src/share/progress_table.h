/* SPDX-License-Identifier: BSD-2-Clause */
/* progress_table: shows the machines of a rollout, for `dht progress` and `dht publish --wait`. */
#ifndef DHT_SHARE_PROGRESS_TABLE_H
#define DHT_SHARE_PROGRESS_TABLE_H

#include "share/channel/channel_state.h"
#include "share/progress/rollout.h"
#include "cli/console.h"

struct progress_table {
	struct console *console;
	/* The channel whose release is shown. NULL: the table is about a file or a list that was
	 * given by its hash. */
	const struct channel_state *release;
	bool has_names; /* it shows host names and labels; only for a channel */
	bool is_live;   /* each table replaces the last one on the terminal */
	bool is_stream; /* each JSON document is printed on one line */
	bool was_shown;
	const char *notes; /* lines that the caller prints below a live table; or NULL */
};

/* Whether the output is a table for people. */
bool progress_table_is_used(const struct console *c);

/* Returns a new JSON document about a release. channel may be NULL. */
json_t *progress_table_channel(const struct channel *channel, const struct record *r);

/* Adds the machines to the document, prints it, and releases it. goes_on: another table will
 * follow. Returns the exit status. */
int progress_table_show(
	struct progress_table *t, json_t *document, const struct rollout *found, bool goes_on);

/* Returns a new JSON object that describes the machine. It is one element of the array "machines"
 * in the JSON output. */
json_t *progress_table_machine(const struct rollout_machine *m);

#endif
