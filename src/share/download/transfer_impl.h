/* SPDX-License-Identifier: BSD-2-Clause */
/* transfer_impl: what the loops for a URL and for a machine have in common. */
#ifndef DHT_SHARE_DOWNLOAD_TRANSFER_IMPL_H
#define DHT_SHARE_DOWNLOAD_TRANSFER_IMPL_H

#include "share/download/transfer.h"

/* ---- transfer.c. Most of these return false if the transfer has to end. ---- */

/* Writes the error message into t->text, after the provider's name. Returns false. */
[[gnu::format(printf, 2, 3)]] bool transfer_complain(struct transfer *t, const char *format, ...);

/* Returns a request for all the rest. The caller adds take() and its argument. */
struct peer_ask transfer_ask(const struct transfer *t);

/* Call it before the body of a response is added. total: the file's size, as the response reports
 * it. */
bool transfer_accept(struct transfer *t, uint64_t total);

/* Takes the next bytes of that body. They are in the file after transfer_flush(). */
enum peer_take transfer_collect(struct transfer *t, const uint8_t *data, size_t len);
bool transfer_flush(struct transfer *t);

/* Adds bytes that ranges have brought. */
bool transfer_add(struct transfer *t, const uint8_t *data, size_t len);

/* Whether parallel range requests may be used: they are allowed, the file is large enough, and the
 * response r reports no rate limit. */
bool transfer_may_widen(const struct transfer *t, const struct peer_request *r);

/* ---- The loops. With TRANSFER_WHOLE, the last bytes are not verified yet. ---- */

enum transfer_end transfer_from_url(struct transfer *t);
enum transfer_end transfer_from_machine(struct transfer *t);

#endif
