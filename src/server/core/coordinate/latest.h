/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * latest: for each record that clients have changed at this server lately, the version of the
 * change that arrived last.
 *
 * A write that is sent again with a higher version must not overtake a change that arrived after it
 * (coordinate.h). That change may be in another lane, or be finished already. So all lanes note
 * their writes here, under a fingerprint of the hash and the provider.
 *
 * The memory has a fixed size: rows of four entries. A full row evicts its lowest version, so about
 * the last LATEST_SLOTS / 2 records are remembered. Any thread may call these functions.
 */
#ifndef DHT_CORE_COORDINATE_LATEST_H
#define DHT_CORE_COORDINATE_LATEST_H

#include <stdint.h>

#define LATEST_SLOTS 65536

struct latest;

/* NULL when there is no memory. */
struct latest *latest_new(void);
void latest_free(struct latest *l);

void latest_set(struct latest *l, uint64_t fingerprint, uint64_t version);

/* Returns the version that was set last, or 0 if there is none or it was evicted. */
uint64_t latest_get(struct latest *l, uint64_t fingerprint);

#endif
