/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks the providers which files are private, for a list that may not say so (update.lacks_modes).
 * The machine that sends a file cannot tell: its umask may have closed its copy of a public one. */
#include "session/connect.h"
#include "share/line/bulk.h"
#include "share/update/update_impl.h"

bool update_lacks_privacy(const struct update *u, struct item *first)
{
	if (!u->lacks_modes || !item_first_wanted(first) || first->privacy >= COPIES_PRIVATE)
		return false;
	while (first && !update_follows_source(u, first))
		first = first->twin;
	return first;
}

void update_ask_privacy(struct update *u, size_t from, size_t to)
{
	struct fetch *fetch = &u->fetcher->fetch;
	struct item *items[BULK_FILES_MAX];
	struct dht_hash hashes[BULK_FILES_MAX];
	enum copies found[BULK_FILES_MAX] = {};

	if (!u->lacks_modes || u->is_dry || !fetch->download.lookup)
		return;
	while (from < to && !fetch->unanswered) {
		size_t count = 0;
		for (; from < to && count < BULK_FILES_MAX; from++)
			if (update_lacks_privacy(u, &u->items[from])) {
				hashes[count] = item_hash(&u->items[from]);
				items[count++] = &u->items[from];
			}
		if (count == 0 || (!fetch->session->dht && connect_open(fetch->session) != 0))
			continue;
		copies_ask(fetch, hashes, count, found);
		for (size_t i = 0; i < count && !fetch->unanswered; i++)
			items[i]->privacy = found[i];
	}
	lookup_forget(fetch->download.lookup);
}
