/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/dump.h"

#include "base/exitcode.h"
#include "base/keyed.h"

const char *const dump_formats[] = {DUMP_FIRST_FORMAT, "compact", NULL};

static const uint8_t sum_key[KEYED_KEY_LEN + 1] = "dht: dump record";

/* Adds a record to the count and the digest. Its expiry is wall-clock time, as everywhere in a
 * dump. */
static void dump_sum_add(struct dump_sum *s, struct span hash, const struct record *r)
{
	uint8_t bytes[16 + 2 + 8 + 8 + 64];
	struct writer w = writer_of(bytes, sizeof(bytes));

	write_copy(&w, r->ip.b, sizeof(r->ip.b));
	write_u16(&w, r->port);
	write_u64(&w, r->version);
	write_u64(&w, r->expiry_ms);
	write_span(&w, hash);
	s->digest += keyed_hash64(sum_key, bytes, writer_used(&w));
	s->records++;
}

/* ---- Writing ---- */

void dump_begin(
	struct dump_writer *w, FILE *file, enum dump_format format, const struct dump_head *head)
{
	w->file = file;
	w->format = format;
	w->sum = (struct dump_sum){};
	w->time_ms = head->time_ms;
	if (format == DUMP_COMPACT)
		dump_compact_begin(w, head);
	else
		dump_ndjson_begin(w, head);
}

void dump_add(struct dump_writer *w, struct span hash, const struct record *r)
{
	struct record told = *r;

	if (told.expiry_ms < w->time_ms)
		told.expiry_ms = w->time_ms;
	if (told.expiry_ms > DUMP_END_MAX)
		told.expiry_ms = DUMP_END_MAX;
	dump_sum_add(&w->sum, hash, &told);
	if (w->format == DUMP_COMPACT)
		pages_add(&w->pages, hash, &told);
	else
		dump_ndjson_add(w, hash, &told);
}

void dump_end(struct dump_writer *w)
{
	if (w->format == DUMP_COMPACT)
		dump_compact_end(w);
	else
		dump_ndjson_end(w);
}

/* ---- Reading ---- */

/* Detects the format from the first byte, without consuming it. */
static enum dump_format look_at(FILE *file)
{
	int c = getc(file);

	if (c != EOF)
		ungetc(c, file);
	return c == 'D' ? DUMP_COMPACT : DUMP_NDJSON;
}

int dump_open(struct dump_reader *r, FILE *file, const char *name, enum dump_format format,
	bool partial, uint64_t now_ms, struct fault *f)
{
	r->file = file;
	r->name = name;
	r->format = format == DUMP_ANY ? look_at(file) : format;
	r->partial = partial;
	r->head = (struct dump_head){.time_ms = now_ms};
	r->sum = (struct dump_sum){};
	r->ended = r->again = false;
	r->line = r->offset = r->page_at = 0;
	r->page = (struct saved_reader){.left = 0};
	r->len = 0;
	if (r->format == DUMP_NDJSON && look_at(file) == DUMP_COMPACT)
		return fault_set(f, EXIT_FAILED, "malformed", "leave out --format",
			"%s: this is a compact export", name);
	int err = r->format == DUMP_COMPACT ? dump_compact_open(r, f) : dump_ndjson_open(r, f);
	return err == 0 ? 0 : f->status;
}

int dump_next(struct dump_reader *r, struct record_item *item, struct fault *f)
{
	int found = r->format == DUMP_COMPACT ? dump_compact_next(r, item, f)
	                                      : dump_ndjson_next(r, item, f);

	if (found == 1)
		dump_sum_add(&r->sum, (struct span){item->hash, item->hash_len}, &item->record);
	return found;
}

int dump_check(const struct dump_reader *r, const struct dump_sum *said, const char *place,
	struct fault *f)
{
	if (r->partial)
		return 0;
	if (said->records != r->sum.records)
		return fault_set(f, EXIT_FAILED, "count", "use --partial to import it anyway",
			"%s: the export should have %llu records, but has %llu", place,
			(unsigned long long)said->records, (unsigned long long)r->sum.records);
	if (said->digest != r->sum.digest)
		return fault_set(f, EXIT_FAILED, "digest", "use --partial to import it anyway",
			"%s: the digest does not match the records, so the export was changed",
			place);
	return 0;
}
