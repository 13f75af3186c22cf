/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/transfer.h"

#include <stdlib.h>
#include <string.h>

#include "core/state/import.h"
#include "daemon/control/control.h"
#include "sys/number_json.h"
#include "wire/saved.h"

#define ITEMS 256

struct export {
	struct table *table;
	uint64_t wall_ms, mono_ms; /* the start of the export, by both clocks */
	json_t *origin;            /* identifies this server in the first reply; NULL after that */

	enum export_load (*ask)(void *owner); /* NULL: no load is awaited any more */
	void *owner;
	bool was_held; /* the last item was empty because of the load */

	uint32_t partition; /* being read; TABLE_PARTITIONS: all have been read */
	uint64_t cursor;
	struct record_item items[ITEMS];
	size_t at, count; /* items[at] to items[count - 1] are not in a page yet */

	uint64_t records;
	uint8_t page[SAVED_PAGE_MAX];
	char text[SAVED_TEXT_SIZE(SAVED_PAGE_MAX)];
};

/* ---- Export ---- */

struct export *export_new(
	struct server *s, const char *cluster, const char *address, const struct now *now)
{
	struct export *e = calloc(1, sizeof(*e));
	json_t *said = json_pack("{s:s, s:s, s:o}", "cluster", cluster, "server", address,
		"timeMilliseconds", number_json(now->wall_ms));

	if (!e || !said) {
		free(e);
		json_decref(said);
		return NULL;
	}
	e->table = server_table(s);
	e->wall_ms = now->wall_ms;
	e->mono_ms = now_mono_ms(now);
	e->origin = said;
	return e;
}

void export_await_load(struct export *e, enum export_load (*ask)(void *owner), void *owner)
{
	e->ask = ask;
	e->owner = owner;
}

bool export_pauses(void *export)
{
	struct export *e = export;
	bool pauses = e->was_held && e->ask(e->owner) == EXPORT_LOADING;

	e->was_held = false;
	return pauses;
}

void export_free(void *export)
{
	struct export *e = export;

	json_decref(e->origin);
	free(e);
}

static bool export_is_over(const struct export *e)
{
	return e->at == e->count && e->partition == TABLE_PARTITIONS;
}

/* Reads the next items of the table. */
static void scan(struct export *e, uint64_t now_ms)
{
	e->at = e->count = 0;
	while (e->cursor == 0 && e->partition < TABLE_PARTITIONS &&
		table_is_empty(e->table, e->partition))
		e->partition++;
	if (e->partition == TABLE_PARTITIONS)
		return;
	e->count = table_scan(e->table, e->partition, &e->cursor, e->items, ITEMS, now_ms);
	e->partition += e->cursor == 0;
}

/* Puts the scanned items into the page. False when the page is full. */
static bool put_items(struct export *e, struct saved_writer *w)
{
	for (; e->at < e->count; e->at++) {
		struct record_item *item = &e->items[e->at];
		struct record r = item->record;
		struct span hash = {item->hash, item->hash_len};

		if (table_blocks_hash(e->table, hash))
			continue;
		r.expiry_ms += e->wall_ms - e->mono_ms;
		if (!saved_add(w, hash, &r))
			return false;
		e->records++;
	}
	return true;
}

/* Fills the page, and returns its length; 0: it is empty. */
static size_t fill(struct export *e, uint64_t now_ms)
{
	struct saved_writer w;

	saved_begin(&w, SAVED_EXPORT, e->page, sizeof(e->page));
	for (int i = 0; put_items(e, &w) && !export_is_over(e) && i < EXPORT_SCANS; i++)
		scan(e, now_ms);
	return saved_end(&w);
}

json_t *export_next(struct export *e, bool *last, const struct now *now)
{
	json_t *item = e->origin ? e->origin : json_object();
	enum export_load load = e->ask ? e->ask(e->owner) : EXPORT_LOADED;
	int err = 0;

	e->origin = NULL;
	*last = false;
	e->was_held = load == EXPORT_LOADING;
	if (e->was_held)
		return item;
	e->ask = NULL;
	if (load == EXPORT_NOT_LOADED)
		err |= json_object_set_new(item, "notLoaded", json_true());
	if (load == EXPORT_SET_ASIDE)
		err |= json_object_set_new(item, "setAside", json_true());
	saved_to_text(e->page, fill(e, now_mono_ms(now)), e->text);
	*last = export_is_over(e);
	if (*last)
		err |= json_object_set_new(item, "records", number_json(e->records));
	return control_whole(item, err);
}

const char *export_page(void *export)
{
	const struct export *e = export;

	return e->text[0] ? e->text : NULL;
}

/* ---- Import ---- */

static bool is_whole(struct span bytes)
{
	struct saved_reader page;
	struct span hash;
	struct record r;

	if (saved_open(&page, bytes) != 0 || page.kind != SAVED_EXPORT)
		return false;
	size_t said = page.left, found = 0;
	while (saved_next(&page, &hash, &r))
		found++;
	return found == said && reader_done(&page.r) == 0;
}

static void merge(struct server *s, struct span bytes, bool force, uint64_t n[SERVER_IMPORT_COUNT],
	const struct now *now)
{
	struct saved_reader page;
	struct span hash;
	struct record r;

	if (saved_open(&page, bytes) != 0)
		return;
	while (saved_next(&page, &hash, &r)) {
		struct table_key key = table_key_of(hash);
		n[server_import(s, &key, &r, force, now)]++;
	}
}

static json_t *counts(const uint64_t n[static SERVER_IMPORT_COUNT])
{
	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:{s:o, s:o, s:o, s:o}}", "new",
		number_json(n[SERVER_IMPORT_NEW]), "refreshed",
		number_json(n[SERVER_IMPORT_REFRESHED]), "withdrawn",
		number_json(n[SERVER_IMPORT_WITHDRAWN]), "kept",
		number_json(n[SERVER_IMPORT_KEPT] + n[SERVER_IMPORT_KEPT_OUT]), "keptOut",
		number_json(n[SERVER_IMPORT_KEPT_OUT]), "expired",
		number_json(n[SERVER_IMPORT_OVER]), "refused", "full",
		number_json(n[SERVER_IMPORT_FULL]), "future", number_json(n[SERVER_IMPORT_AHEAD]),
		"address", number_json(n[SERVER_IMPORT_ADDRESS]), "blocked",
		number_json(n[SERVER_IMPORT_BLOCKED]));
}

json_t *import_page(
	struct server *s, const char *text, bool force, bool *malformed, const struct now *now)
{
	uint8_t page[SAVED_PAGE_MAX];
	uint64_t n[SERVER_IMPORT_COUNT] = {};
	int len = saved_from_text(text, strlen(text), page, sizeof(page));

	*malformed = len < 0 || !is_whole((struct span){page, (size_t)len});
	if (*malformed)
		return NULL;
	merge(s, (struct span){page, (size_t)len}, force, n, now);
	return counts(n);
}
