/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch_list/summary.h"

#include <dirent.h>
#include <string.h>

#include "base/exitcode.h"
#include "cli/render.h"
#include "cli/text.h"
#include "sys/text_json.h"

/* Prints a message for each missing entry, and returns them as an array for the JSON output. */
static json_t *tell_missing(const struct update *u)
{
	const struct console *c = u->fetcher->console;
	json_t *list = json_array();

	for (const struct item *it = u->items; it < u->items + u->count; it++) {
		const char *why = it->why ? it->why : "out of memory";
		if (!item_has_failed(it))
			continue;
		console_note(c, "%s is missing: %s", it->entry->name, why);
		if (console_json(c))
			json_array_append_new(
				list, json_pack("{s:o, s:{s:s?, s:o}}", "file",
					      text_json(it->entry->name), "error", "code", it->code,
					      "message", text_json(why)));
	}
	return list;
}

static void tell_private(const struct update *u)
{
	size_t count = 0;

	for (const struct item *it = u->items; it < u->items + u->count; it++) {
		count += it->is_changed &&
		         (it->entry->access != SUMS_PUBLIC || update_has_private_source(u, it));
		if (it->is_changed && strcmp(it->entry->name, ".") == 0)
			console_note(u->fetcher->console,
				"%s itself is now private, and so is all in it", u->target->path);
	}
	if (count > 0)
		console_note(u->fetcher->console,
			"%s has got %zu private file%s, which other users cannot read",
			u->target->path, count, count > 1 ? "s or folders" : " or folder");
}

int summary_of_update(const struct update *u, const struct leftovers *l)
{
	struct console *c = u->fetcher->console;
	char bytes[TEXT_DURATION_MAX], reused[TEXT_DURATION_MAX], more[160] = "";
	char gain[PROGRESS_GAIN_MAX];
	uint64_t transferred = u->fetcher->fetch.download.transferred;
	const struct no_delta no_delta = download_no_delta(&u->fetcher->fetch.download);
	size_t there = 0, fetched = 0, changed = u->former->deleted,
	       missing = update_count_missing(u);

	for (const struct item *it = u->items; it < u->items + u->count; it++) {
		bool is_there = sums_is_file(it->entry) && it->state == ITEM_PLACED;
		there += is_there;
		fetched += is_there && it->is_changed && it->change != ITEM_MODE;
		changed += it->is_changed;
	}
	json_t *list = tell_missing(u);
	tell_private(u);
	if (missing > 0 && u->is_staging && changed == 0)
		console_note(c, "%s stays as it was: the next fetch goes on with what has arrived",
			u->target->path);
	size_t leftovers = missing == 0 && !l->deletes ? leftovers_tell(l) : 0;
	text_bytes(u->fetcher->bytes, bytes);
	text_bytes(u->reused, reused);
	progress_format_gain(u->fetcher->bytes, transferred, gain);
	int len = u->reused > 0 ? snprintf(more, sizeof(more), ", %s from this machine", reused)
	                        : 0;
	if (u->former->deleted > 0)
		len += snprintf(more + len, sizeof(more) - (size_t)len, ", %zu deleted",
			u->former->deleted);
	if (u->modes_changed > 0)
		snprintf(more + len, sizeof(more) - (size_t)len, ", %zu mode%s changed",
			u->modes_changed, u->modes_changed > 1 ? "s" : "");
	progress_tell_no_delta(c, &no_delta);
	if (!console_json(c))
		console_line(c, "%s has %zu of %zu files: %zu new, %s downloaded%s%s",
			u->target->path, there, u->files, fetched, bytes, gain, more);
	return render_document(c,
		json_pack("{s:I, s:I, s:I, s:o, s:b, s:I, s:I, s:I, s:I, s:I, s:s*}", "files",
			(json_int_t)u->files, "new", (json_int_t)fetched, "bytes",
			(json_int_t)u->fetcher->bytes, "missing", list, "changed", changed > 0,
			"reusedBytes", (json_int_t)u->reused, "deleted",
			(json_int_t)u->former->deleted, "leftOver", (json_int_t)leftovers,
			"modesChanged", (json_int_t)u->modes_changed, "transferredBytes",
			(json_int_t)transferred, "noDeltaReason", no_delta_text(&no_delta)),
		missing > 0 ? EXIT_PARTIAL : EXIT_DONE);
}

/* ---- A dry run ---- */

struct differences {
	struct update *update;
	const struct saved_lists *saved;
	bool deletes;
	json_t *rows; /* for the JSON output */
	size_t count;
};

static void differs(struct differences *d, const char *change, const char *path)
{
	const struct update *u = d->update;
	const struct console *c = u->fetcher->console;

	fetcher_wipe(u->fetcher);
	d->count++;
	if (console_json(c))
		json_array_append_new(d->rows,
			json_pack("{s:o, s:s}", "file", text_json(path), "change", change));
	else
		console_line(c, "%-7s %s", change, path);
}

static void would_delete(void *differences, const char *path)
{
	differs(differences, "delete", path);
}

/* Reports a file or link that neither this list nor a former one has. */
static bool tell_extra(void *arg, const char *path, unsigned char type)
{
	struct differences *d = arg;
	struct update *u = d->update;
	const struct sums_entry *old = sums_find(&u->former->sums, path);
	uint8_t sha256[32];

	if (hidden_is_own(path) || strcmp(path, "lost+found") == 0)
		return false;
	if (type == DT_DIR || update_is_listed(u, path) || former_is_partial(path, sha256) ||
		(old && former_is_unchanged(u->former, path, false)) ||
		saved_lists_may_replace(d->saved, path))
		return true;
	if (d->deletes)
		differs(d, "extra", path);
	else
		fetcher_note(u->fetcher, "%s/%s is in no list", u->target->path, path);
	return true;
}

/* Reports what the folder has beyond the list. Returns the number of leftovers that would stay. */
static size_t tell_unlisted(struct differences *d, struct leftovers l)
{
	const struct update *u = d->update;
	size_t staying = 0;

	l.would_delete = would_delete;
	l.arg = d;
	if (l.deletes) {
		leftovers_delete(&l, true);
		leftovers_delete_partial(&l, false);
	} else {
		staying = leftovers_tell(&l);
	}
	if (u->fetcher->conf.verifies && u->target->top >= 0 &&
		!dest_folder_walk(u->target, "", tell_extra, NULL, d))
		fetcher_note(u->fetcher,
			"not all folders in %s can be read: they may have further files",
			u->target->path);
	return staying;
}

int summary_of_dry_run(struct update *u, const struct leftovers *l, const struct saved_lists *saved)
{
	static const char *const words[] = {[ITEM_NEW] = "new",
		[ITEM_KIND] = "replace",
		[ITEM_REPLACED] = "replace",
		[ITEM_MODE] = "mode"};
	struct console *c = u->fetcher->console;
	char bytes[TEXT_DURATION_MAX], space[TEXT_DURATION_MAX];
	size_t files = 0, unknown = 0;
	struct differences d = {u, saved, l->deletes, .rows = json_array()};
	uint64_t total = 0;

	for (struct item *it = u->items; it < u->items + u->count; it++) {
		if (it->change != ITEM_SAME)
			differs(&d, it->code ? "blocked" : words[it->change], it->entry->name);
		files += sums_is_file(it->entry) && it->state != ITEM_PLACED;
		if (item_first_wanted(it) && it->entry->size == SUMS_NO_SIZE)
			unknown++;
		else if (item_first_wanted(it))
			total += it->entry->size;
	}
	size_t leftovers = tell_unlisted(&d, *l);
	json_t *missing = tell_missing(u);
	text_bytes(total, bytes);
	text_bytes(u->space, space);
	if (!console_json(c) && d.count == 0)
		console_line(c, "%s has all %zu files: no difference", u->target->path, u->files);
	else if (!console_json(c))
		console_line(c, "%s has %zu difference%s: %s to download, %s of space needed%s",
			u->target->path, d.count, d.count > 1 ? "s" : "", bytes, space,
			unknown > 0 ? ", and more for files without a size" : "");
	return render_document(c,
		json_pack("{s:I, s:I, s:I, s:o, s:b, s:I, s:I, s:I, s:o}", "files",
			(json_int_t)u->files, "new", (json_int_t)files, "bytes", (json_int_t)total,
			"missing", missing, "changed", d.count > 0, "leftOver",
			(json_int_t)leftovers, "spaceBytes", (json_int_t)u->space, "withoutSize",
			(json_int_t)unknown, "differences", d.rows),
		d.count > 0 ? EXIT_PARTIAL : EXIT_DONE);
}
