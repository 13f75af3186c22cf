/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * list: reads and writes the lists inside messages.
 *
 * Each …_next() function takes a position, which starts as the whole list as msg_decode() has
 * checked it, and returns false at the end. Each write function appends to a writer (cursor.h),
 * whose error is sticky.
 */
#ifndef DHT_WIRE_LIST_H
#define DHT_WIRE_LIST_H

#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "wire/hash.h"
#include "wire/msg.h"

/* The next hash of HASHES; *rest starts as list->items. */
bool hash_list_next(struct span *rest, struct span *hash);

/* Appends one item of HASHES: its length, then 1 to HASH_MAX bytes. */
void write_hash_item(struct writer *w, struct span hash);

/* Returns a list that has just this hash. Its bytes are stored in `item`. */
struct hash_list hash_list_of(struct span hash, uint8_t item[static 1 + HASH_MAX]);

void write_provider(struct writer *w, const struct provider *p);

/* The hash by which providers are sorted into pages: p(IP, PORT) in PROTOCOL.md. */
uint64_t provider_hash64(const struct ip *ip, uint16_t port);

/* The cursor of a page that begins with this provider. IPv4 has the first FAMILY_CURSORS. */
uint32_t provider_cursor(const struct ip *ip, uint16_t port);
#define FAMILY_CURSORS (UINT32_C(1) << 31)

/* One section of a PROVIDERS reply: a page of the providers of one hash. */
struct section {
	uint8_t index;         /* which of the request's hashes */
	uint32_t total;        /* number of providers of the hash, over all pages */
	uint32_t next;         /* cursor of the next page; 0: that was all */
	struct span providers; /* a multiple of MSG_PROVIDER_LEN */
};

/* The next section; *rest starts as msg_providers.sections. */
bool section_next(struct span *rest, struct section *out);

/* Whether the bytes are one or more well-formed sections. */
bool sections_ok(struct span sections);

/* The next provider; *rest starts as section.providers. */
bool provider_next(struct span *rest, struct provider *out);

/* The next address of HAVE; *rest starts as msg_have.ips. */
bool ip_next(struct span *rest, struct ip *out);

/* The next server of SERVER_LIST (its client port); *rest starts as msg_server_list.servers. */
bool server_next(struct span *rest, struct addr *out);

#endif
