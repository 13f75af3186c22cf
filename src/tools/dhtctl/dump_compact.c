/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "base/err.h"
#include "base/exitcode.h"
#include "base/keyed.h"
#include "tools/dhtctl/dump.h"

#define MAGIC     "DHTDUMP1"
#define MAGIC_LEN 8
#define HEAD_MAX  (MAGIC_LEN + 8 + 2 * DUMP_TEXT_MAX)
#define PLACE_MAX 600

static_assert(DUMP_LINE_MAX >= SAVED_PAGE_MAX, "a page must fit the buffer for a line");

static const uint8_t head_key[KEYED_KEY_LEN + 1] = "dht: dump's head";

/* ---- Writing ---- */

static void put_u64(struct dump_writer *w, uint64_t n)
{
	uint8_t bytes[8];

	store_be64(bytes, n);
	fwrite(bytes, 1, sizeof(bytes), w->file);
}

static void write_text(struct writer *w, const char *text)
{
	size_t len = strnlen(text, DUMP_TEXT_MAX - 1);

	write_u8(w, (uint8_t)len);
	write_copy(w, (const uint8_t *)text, len);
}

void dump_compact_begin(struct dump_writer *w, const struct dump_head *head)
{
	uint8_t bytes[HEAD_MAX];
	struct writer h = writer_of(bytes, sizeof(bytes));

	write_copy(&h, (const uint8_t *)MAGIC, MAGIC_LEN);
	write_u64(&h, head->time_ms);
	write_text(&h, head->cluster);
	write_text(&h, head->server);
	fwrite(bytes, 1, writer_used(&h), w->file);
	put_u64(w, keyed_hash64(head_key, bytes, writer_used(&h)));
	pages_begin(&w->pages, w->file);
}

void dump_compact_end(struct dump_writer *w)
{
	pages_end(&w->pages);
	put_u64(w, w->sum.records);
	put_u64(w, w->sum.digest);
}

/* ---- Reading ---- */

static void format_offset(
	const struct dump_reader *r, uint64_t offset, char place[static PLACE_MAX])
{
	snprintf(place, PLACE_MAX, "%s: offset %llu", r->name, (unsigned long long)offset);
}

static int fault_at(const struct dump_reader *r, uint64_t offset, const char *code, const char *why,
	struct fault *f)
{
	char place[PLACE_MAX];

	format_offset(r, offset, place);
	fault_set(f, EXIT_FAILED, code, NULL, "%s: %s", place, why);
	return -1;
}

/* Handles a short read, and returns -1. Sets f, unless a truncated export is allowed (--partial);
 * then it sets r->ended. */
static int ends_here(struct dump_reader *r, struct fault *f)
{
	if (ferror(r->file))
		return fault_at(r, r->offset, "system", "the file cannot be read", f);
	if (r->partial && r->page_at > 0) {
		r->ended = true;
		return -1;
	}
	return fault_at(r, r->offset, "cutShort", "the export is cut short here", f);
}

/* Reads exactly len bytes. Returns 0, or -1 through ends_here(). */
static int get_bytes(struct dump_reader *r, void *to, size_t len, struct fault *f)
{
	size_t n = fread(to, 1, len, r->file);

	r->offset += n;
	return n == len ? 0 : ends_here(r, f);
}

static int get_text(struct dump_reader *r, struct writer *seen, char *text, struct fault *f)
{
	uint8_t len = 0;

	if (get_bytes(r, &len, 1, f) != 0 || get_bytes(r, text, len, f) != 0)
		return -1;
	text[len] = '\0';
	write_u8(seen, len);
	write_copy(seen, (const uint8_t *)text, len);
	return 0;
}

int dump_compact_open(struct dump_reader *r, struct fault *f)
{
	uint8_t bytes[HEAD_MAX], check[8];
	struct writer seen = writer_of(bytes, sizeof(bytes));
	uint8_t *start = write_room(&seen, MAGIC_LEN + 8);

	if (get_bytes(r, start, MAGIC_LEN, f) != 0)
		return -1;
	if (memcmp(start, MAGIC, MAGIC_LEN) != 0)
		return fault_at(r, 0, "format", "it is not a compact export of this version", f);
	if (get_bytes(r, start + MAGIC_LEN, 8, f) != 0 ||
		get_text(r, &seen, r->head.cluster, f) != 0 ||
		get_text(r, &seen, r->head.server, f) != 0 || get_bytes(r, check, 8, f) != 0)
		return -1;
	r->head.time_ms = load_be64(start + MAGIC_LEN);
	if (load_be64(check) != keyed_hash64(head_key, bytes, writer_used(&seen)))
		return fault_at(r, 0, "malformed", "the header is corrupt", f);
	return 0;
}

static int read_tail(struct dump_reader *r, struct fault *f)
{
	uint8_t bytes[16];
	uint64_t at = r->offset - 4;
	char place[PLACE_MAX];

	if (get_bytes(r, bytes, sizeof(bytes), f) != 0)
		return -1;
	struct dump_sum said = {.records = load_be64(bytes), .digest = load_be64(bytes + 8)};
	format_offset(r, at, place);
	if (dump_check(r, &said, place, f) != 0)
		return -1;
	if (getc(r->file) != EOF)
		return fault_at(
			r, r->offset, "malformed", "more data follows the end of the export", f);
	r->ended = true;
	return 0;
}

/* Reads the next page. Returns 1, 0 after the last page, or -1 like get_bytes(). */
static int read_page(struct dump_reader *r, struct fault *f)
{
	uint8_t *page = (uint8_t *)r->text;

	r->page_at = r->offset;
	int len = pages_next(r->file, page, &r->offset);
	if (len == DHT_EMALFORMED)
		return fault_at(r, r->page_at, "malformed", "the page's length is invalid", f);
	if (len < 0)
		return ends_here(r, f);
	if (len == 0)
		return read_tail(r, f);
	if (saved_open(&r->page, (struct span){page, (size_t)len}) != 0 ||
		r->page.kind != SAVED_EXPORT)
		return fault_at(r, r->page_at, "malformed", "this page is corrupt", f);
	return 1;
}

int dump_compact_next(struct dump_reader *r, struct record_item *item, struct fault *f)
{
	struct span hash;

	while (!r->ended) {
		bool owes = r->page.left > 0;
		if (saved_next(&r->page, &hash, &item->record)) {
			item->hash_len = (uint8_t)hash.len;
			memcpy(item->hash, hash.p, hash.len);
			return 1;
		}
		if (owes || reader_left(&r->page.r) > 0 || r->page.r.failed)
			return fault_at(
				r, r->page_at, "malformed", "this page has invalid records", f);
		int more = read_page(r, f);
		if (more < 0 && !r->ended)
			return -1;
	}
	return 0;
}
