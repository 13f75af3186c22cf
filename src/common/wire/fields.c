/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/fields.h"

#include "wire/hash.h"
#include "wire/peer.h"

#define ITEM_MAX 256 /* no item of a list has a larger struct */

static_assert(sizeof(struct peer_entry) <= ITEM_MAX, "ITEM_MAX must hold the largest list item");

bool is_hash(struct span s)
{
	return hash_len_ok(s.len);
}

/* Moves past count × (HLEN u8 | HASH). */
static void skip_hashes(struct reader *r, uint8_t count)
{
	r->failed |= count == 0;
	for (; count > 0 && !r->failed; count--)
		r->failed |= !is_hash(read_span(r, read_u8(r)));
}

static struct hash_list read_hashes(struct reader *r)
{
	struct hash_list list = {.count = read_u8(r), .items.p = r->p};

	skip_hashes(r, list.count);
	list.items.len = r->failed ? 0 : (size_t)(r->p - list.items.p);
	return list;
}

static bool hashes_ok(const struct hash_list *list)
{
	struct reader r = reader_of(list->items.p, list->items.len);

	skip_hashes(&r, list->count);
	return reader_done(&r) == 0;
}

/* Reads a length byte into *length, and that many bytes into the array that follows it in
 * memory. */
static void read_text(struct reader *r, uint8_t *length, uint8_t room)
{
	*length = read_u8(r);
	if (*length <= room)
		read_copy(r, length + 1, *length);
}

static bool items_ok(const struct field *items, struct span list)
{
	uint64_t item[ITEM_MAX / sizeof(uint64_t)];

	while (fields_next(items, &list, item))
		;
	return list.len == 0;
}

static bool number_ok(const struct field *f, uint64_t number)
{
	return number >= f->min && (f->max == 0 || number <= f->max);
}

/* Whether the field allows any value, so that it needs no validation. */
static bool is_free(const struct field *f)
{
	return f->kind <= FIELD_BYTES && f->min == 0 && f->max == 0;
}

static bool field_ok(const struct field *f, const void *whole, bool deep)
{
	const void *at = (const uint8_t *)whole + f->at;
	const struct span *span = at;

	switch ((enum field_kind)f->kind) {
	case FIELD_U8: return number_ok(f, *(const uint8_t *)at);
	case FIELD_U16: return number_ok(f, *(const uint16_t *)at);
	case FIELD_U32: return number_ok(f, *(const uint32_t *)at);
	case FIELD_U64: return number_ok(f, *(const uint64_t *)at);
	case FIELD_TEXT: return *(const uint8_t *)at <= f->size;
	case FIELD_SHORT: return span->len <= UINT8_MAX && (!deep || f->ok(*span));
	case FIELD_LIST: return span->len % f->size == 0;
	case FIELD_REST:
		if (f->size > 1) /* skip the slow division for single bytes */
			return span->len % f->size == 0;
		return !deep || !f->ok || f->ok(*span);
	case FIELD_ITEMS: return !deep || items_ok(f->items, *span);
	case FIELD_HASHES: return !deep || hashes_ok(at);
	case FIELD_RECORD: return ((const struct peer_record *)at)->version != 0;
	case FIELD_FLAG: return *(const uint8_t *)at <= 1;
	case FIELD_RULE: return f->rule(whole);
	case FIELD_BYTES:
	case FIELD_MORE:
	case FIELD_END: return true;
	}
	return false;
}

/* Whether this is a flag that is 0, which ends the message. */
static bool is_last(const struct field *f, const void *whole)
{
	return (f->kind == FIELD_FLAG || f->kind == FIELD_MORE) &&
	       *((const uint8_t *)whole + f->at) == 0;
}

bool fields_ok(const struct field *f, const void *from, bool deep)
{
	for (; f->kind != FIELD_END && !is_last(f, from); f++)
		if (!is_free(f) && !field_ok(f, from, deep))
			return false;
	return true;
}

void fields_read(struct reader *r, const struct field *f, void *to)
{
	for (; f->kind != FIELD_END; f++) {
		void *at = (uint8_t *)to + f->at;
		struct span *span = at;
		switch ((enum field_kind)f->kind) {
		case FIELD_U8:
		case FIELD_FLAG: *(uint8_t *)at = read_u8(r); break;
		case FIELD_U16: *(uint16_t *)at = read_u16(r); break;
		case FIELD_U32: *(uint32_t *)at = read_u32(r); break;
		case FIELD_U64: *(uint64_t *)at = read_u64(r); break;
		case FIELD_BYTES: read_copy(r, at, f->size); break;
		case FIELD_TEXT: read_text(r, at, f->size); break;
		case FIELD_SHORT: *span = read_span(r, read_u8(r)); break;
		case FIELD_LIST: *span = read_span(r, (size_t)read_u16(r) * f->size); break;
		case FIELD_REST:
		case FIELD_ITEMS: *span = read_rest(r); break;
		case FIELD_HASHES: *(struct hash_list *)at = read_hashes(r); break;
		case FIELD_RECORD: *(struct peer_record *)at = peer_read_record(r); break;
		case FIELD_MORE: *(bool *)at = reader_left(r) != 0; break;
		case FIELD_RULE:
		case FIELD_END: break;
		}
		if (is_free(f))
			continue;
		/* Hash lists need no deep check: read_hashes() has validated their items. */
		r->failed |= !field_ok(f, to, f->kind != FIELD_HASHES);
		if (r->failed || is_last(f, to))
			return;
	}
}

void fields_write(struct writer *w, const struct field *f, const void *from)
{
	for (; f->kind != FIELD_END; f++) {
		const void *at = (const uint8_t *)from + f->at;
		const struct span *span = at;
		const struct hash_list *hashes = at;
		switch ((enum field_kind)f->kind) {
		case FIELD_U8:
		case FIELD_FLAG: write_u8(w, *(const uint8_t *)at); break;
		case FIELD_U16: write_u16(w, *(const uint16_t *)at); break;
		case FIELD_U32: write_u32(w, *(const uint32_t *)at); break;
		case FIELD_U64: write_u64(w, *(const uint64_t *)at); break;
		case FIELD_BYTES: write_copy(w, at, f->size); break;
		case FIELD_TEXT: write_copy(w, at, 1 + (size_t)*(const uint8_t *)at); break;
		case FIELD_SHORT:
			write_u8(w, (uint8_t)span->len);
			write_span(w, *span);
			break;
		case FIELD_LIST:
			write_u16(w, (uint16_t)(span->len / f->size));
			write_span(w, *span);
			break;
		case FIELD_REST:
		case FIELD_ITEMS: write_span(w, *span); break;
		case FIELD_HASHES:
			write_u8(w, hashes->count);
			write_span(w, hashes->items);
			break;
		case FIELD_RECORD: peer_write_record(w, at); break;
		case FIELD_MORE:
		case FIELD_RULE:
		case FIELD_END: break;
		}
		if (is_last(f, from))
			return;
	}
}

bool fields_next(const struct field *f, struct span *rest, void *to)
{
	struct reader r = reader_of(rest->p, rest->len);

	if (rest->len == 0)
		return false;
	fields_read(&r, f, to);
	if (r.failed)
		return false;
	*rest = read_rest(&r);
	return true;
}
