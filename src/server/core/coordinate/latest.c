/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/latest.h"

#include <stdlib.h>

#include "base/spin.h"

#define ROW  4
#define ROWS (LATEST_SLOTS / ROW)

struct latest_entry {
	uint64_t fingerprint, version;
};

struct latest {
	struct latest_entry rows[ROWS][ROW];
	struct spin locks[ROWS];
};

struct latest *latest_new(void)
{
	return calloc(1, sizeof(struct latest));
}

void latest_free(struct latest *l)
{
	free(l);
}

/* Returns the row's entry with this fingerprint, or else the one with the lowest version. */
static struct latest_entry *entry_for(struct latest_entry *row, uint64_t fingerprint)
{
	struct latest_entry *lowest = row;

	for (size_t i = 0; i < ROW; i++) {
		if (row[i].fingerprint == fingerprint)
			return &row[i];
		if (row[i].version < lowest->version)
			lowest = &row[i];
	}
	return lowest;
}

void latest_set(struct latest *l, uint64_t fingerprint, uint64_t version)
{
	size_t at = fingerprint % ROWS;

	spin_lock(&l->locks[at]);
	*entry_for(l->rows[at], fingerprint) = (struct latest_entry){fingerprint, version};
	spin_unlock(&l->locks[at]);
}

uint64_t latest_get(struct latest *l, uint64_t fingerprint)
{
	size_t at = fingerprint % ROWS;

	spin_lock(&l->locks[at]);
	struct latest_entry found = *entry_for(l->rows[at], fingerprint);
	spin_unlock(&l->locks[at]);
	return found.fingerprint == fingerprint ? found.version : 0;
}
