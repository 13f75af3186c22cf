/* SPDX-License-Identifier: BSD-2-Clause */
/* outlet: the callbacks by which a download offers its growing file to this machine's dht share
 * (desk.h), which passes it on to other machines. */
#ifndef DHT_SHARE_LINE_OUTLET_H
#define DHT_SHARE_LINE_OUTLET_H

#include "share/line/rules.h"

#define OUTLET_PLACES 16

/* The addresses at which other machines reach this machine's dht share. */
struct outlet_places {
	struct addr at[OUTLET_PLACES];
	size_t count;
};

struct outlet {
	/* Called at most once per file, before the download joins a chain of machines. total: the
	 * file's size, or 0. Returns false if the file cannot be passed on. NULL: it never can. */
	bool (*open)(void *arg, uint64_t total, struct outlet_places *out);
	/* Called after open(), whenever the download's status changes. */
	void (*tell)(void *arg, const struct line_status *status);
	void *arg;
};

#endif
