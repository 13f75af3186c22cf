/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/list.h"

#include <assert.h>

#include "base/keyed.h"
#include "wire/fields.h"

union item {
	struct section section;
	struct addr server;
	struct ip ip;
};

#define FIELDS_OF union item

static const struct field section_fields[] = {NUMBER(section.index), NUMBER(section.total),
	NUMBER(section.next), LIST(section.providers, MSG_PROVIDER_LEN), {}};
static const struct field server_fields[] = {ADDRESS(server), {}};
static const struct field ip_fields[] = {BYTES(ip), {}};

/* Parsed by hand, not with fields.h, because this runs for every hash of every request. */
bool hash_list_next(struct span *rest, struct span *hash)
{
	struct reader r = reader_of(rest->p, rest->len);
	struct span next = read_span(&r, read_u8(&r));

	if (!is_hash(next))
		return false;
	*hash = next;
	*rest = read_rest(&r);
	return true;
}

void write_hash_item(struct writer *w, struct span hash)
{
	assert(is_hash(hash));
	write_u8(w, (uint8_t)hash.len);
	write_span(w, hash);
}

struct hash_list hash_list_of(struct span hash, uint8_t item[static 1 + HASH_MAX])
{
	struct writer w = writer_of(item, 1 + HASH_MAX);

	write_hash_item(&w, hash);
	return (struct hash_list){.count = 1, .items = {.p = item, .len = writer_used(&w)}};
}

void write_provider(struct writer *w, const struct provider *p)
{
	write_copy(w, p->ip.b, sizeof(p->ip.b));
	write_u16(w, p->port);
	write_u32(w, p->ttl_s);
}

uint64_t provider_hash64(const struct ip *ip, uint16_t port)
{
	/* The key is public, because a cursor must be valid on each server and client. */
	static const uint8_t key[KEYED_KEY_LEN] = "dht provider v1";
	uint8_t bytes[sizeof(ip->b) + 2];

	memcpy(bytes, ip->b, sizeof(ip->b));
	store_be16(bytes + sizeof(ip->b), port);
	return keyed_hash64(key, bytes, sizeof(bytes));
}

uint32_t provider_cursor(const struct ip *ip, uint16_t port)
{
	return (ip_is_v4(ip) ? 0 : FAMILY_CURSORS) | (uint32_t)(provider_hash64(ip, port) >> 33);
}

bool section_next(struct span *rest, struct section *out)
{
	return fields_next(section_fields, rest, out);
}

bool sections_ok(struct span sections)
{
	struct section section;
	bool any = sections.len != 0;

	while (section_next(&sections, &section))
		;
	return any && sections.len == 0;
}

/* Parsed by hand too, because a lookup may have many thousands. */
bool provider_next(struct span *rest, struct provider *out)
{
	if (rest->len < MSG_PROVIDER_LEN)
		return false;
	struct reader r = reader_of(rest->p, rest->len);
	read_copy(&r, out->ip.b, sizeof(out->ip.b));
	out->port = read_u16(&r);
	out->ttl_s = read_u32(&r);
	*rest = read_rest(&r);
	return true;
}

bool ip_next(struct span *rest, struct ip *out)
{
	return fields_next(ip_fields, rest, out);
}

bool server_next(struct span *rest, struct addr *out)
{
	return fields_next(server_fields, rest, out);
}
