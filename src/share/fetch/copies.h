/* SPDX-License-Identifier: BSD-2-Clause */
/* copies: asks the providers of many files at once whether they have public copies. */
#ifndef DHT_SHARE_FETCH_COPIES_H
#define DHT_SHARE_FETCH_COPIES_H

#include "list/sums.h"
#include "share/fetch/fetch_file.h"

/* What is known of a file's copies: nobody has announced one, all are private, or one is public. */
enum copies : uint8_t { COPIES_UNKNOWN, COPIES_NOWHERE, COPIES_PRIVATE, COPIES_PUBLIC };

/* Asks about 1 to BULK_FILES_MAX files. `found` is valid unless fetch->unanswered is set. */
void copies_ask(
	struct fetch *fetch, const struct dht_hash *hashes, size_t count, enum copies *found);

/* Whether a provider has a public copy. Unlike a lookup, it also works without a share key. */
[[nodiscard]] bool copies_has_public(struct fetch *fetch, const struct dht_hash *hash);

/* Returns a file that the list calls public, but of which no provider has a public copy; or NULL.
 * It waits up to wait_ms for a file to be announced. Afterwards, check fetch->unanswered. */
[[nodiscard]] const struct sums_entry *copies_find_unmarked(
	struct fetch *fetch, const struct sums *sums, uint32_t wait_ms);

/* For a guest, who may not read this list: whether one of its providers has a public copy of each
 * file that the list calls public. Afterwards, check fetch->unanswered. */
[[nodiscard]] bool copies_mark_all(struct fetch *fetch, const struct dht_hash *list);

#endif
