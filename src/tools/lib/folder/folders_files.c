/* SPDX-License-Identifier: BSD-2-Clause */
/* The state of each file: whether it has to be hashed, and which hash it has. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/hex.h"
#include "sys/clock.h"
#include "folder/folders_impl.h"
#include "folder/hidden.h"

#define AGAIN_MS 1000
#define FRESH_MS 20

/* Backoff after an error that may be transient: the file is retried after 8 seconds, and the pause
 * doubles with each further error. The longest pause is 512 seconds, so the scan that runs every
 * ten minutes always retries it. */
#define PAUSE_S    4u
#define ERRORS_MAX 7

/* ---- Changes of one file ---- */

/* Adds the file to the status counters (sign 1), or subtracts it from them (sign -1). */
static void count(struct folders *f, const struct entry *e, int sign)
{
	size_t one = (size_t)sign;

	if (e->state == ENTRY_OTHER)
		return;
	if (e->hung && e->state == ENTRY_KNOWN) {
		f->counts.left_out[FOLDERS_HUNG] += one;
		return;
	}
	f->counts.files += one;
	f->counts.bytes += one * e->size;
	switch ((enum entry_state)e->state) {
	case ENTRY_KNOWN:
		f->counts.hashed += one;
		f->counts.hashed_bytes += one * e->size;
		break;
	case ENTRY_FRESH:
	case ENTRY_WAITING: f->pending += one; break;
	case ENTRY_IDLE: f->counts.unreadable += one; break;
	case ENTRY_OTHER:
	case ENTRY_WRITTEN:
	case ENTRY_FOLDER: break;
	}
}

static void begin_delay(struct link *list, struct entry *e)
{
	e->held = e->is_delayed = true;
	link_append(list, &e->delay);
}

static void end_delay(struct entry *e)
{
	link_remove(&e->delay);
	e->held = e->is_delayed = false;
}

/* Sets the file's state and forgets its hash. The hash is withdrawn if no other file has it. */
static void change(struct folders *f, struct entry *e, enum entry_state state)
{
	uint32_t had = e->content;

	pthread_mutex_lock(&f->lock);
	count(f, e, -1);
	if (had) {
		contents_unlink(&f->contents, e);
		names_remove(f, e);
	}
	e->state = state;
	count(f, e, 1);
	if (e->is_delayed)
		end_delay(e);
	if (state == ENTRY_WAITING && !e->held)
		hash_soon(f, e);
	else if (state == ENTRY_WAITING && e->hashing)
		e->hashing = HASHING_AGAIN;
	bool is_being_read = e->hashing != HASHING_NOT;
	pthread_mutex_unlock(&f->lock);
	if (is_being_read)
		hasher_recheck(f->hasher, e);
	if (had && !contents_is_first_offered(&f->contents.items[had]))
		announcer_changed(&f->announcer, had);
}

static void set_stamp(struct folders *f, struct entry *e, const struct hash_result *r)
{
	pthread_mutex_lock(&f->lock);
	count(f, e, -1);
	e->size = r->size;
	e->stamp = r->stamp;
	count(f, e, 1);
	pthread_mutex_unlock(&f->lock);
}

static uint32_t now_s(void)
{
	return (uint32_t)(clock_boot_ms() / 1000);
}

void files_refused(struct folders *f, struct entry *e, int error)
{
	bool lasts = error == EACCES || error == EPERM || error == EOPNOTSUPP;

	change(f, e, ENTRY_IDLE);
	events_left_out(f, e, e->hung ? FOLDERS_HUNG : FOLDERS_UNREADABLE, e->hung ? 0 : error);
	if (e->hung)
		e->untold = 0; /* the hung mount was reported, so do not report each file */
	if (lasts)
		e->errors = 0;
	else if (e->errors < ERRORS_MAX)
		e->errors++;
	e->again_s = now_s() + (PAUSE_S << e->errors);
}

/* Whether reading the file has failed, and the retry is due. */
static bool is_due(const struct entry *e)
{
	return e->state == ENTRY_IDLE && e->errors > 0 && now_s() >= e->again_s;
}

/* Whether the file is named after a SHA-256 ("sha256-9f86…" or "sha256/9f86…") that is not its own.
 * A name of hexadecimal digits alone does not count, because caches name files after their keys. */
static bool is_misnamed(const struct entry *e, const uint8_t *sha256)
{
	static const char prefix[] = "sha256";
	const size_t prefix_len = sizeof(prefix) - 1;
	const char *name = e->name;
	uint8_t named[CONTENTS_HASH_LEN];

	if (strncmp(name, prefix, prefix_len) == 0 && name[prefix_len] &&
		strchr("-:_", name[prefix_len]))
		name += prefix_len + 1;
	else if (strcmp(e->parent->name, prefix) != 0)
		return false;
	return strlen(name) == 2 * sizeof(named) &&
	       hex_decode(name, 2 * sizeof(named), named, sizeof(named)) == sizeof(named) &&
	       memcmp(named, sha256, sizeof(named)) != 0;
}

void files_read(struct folders *f, struct entry *e, const struct hash_result *r)
{
	uint32_t i;
	bool may_be_new;

	change(f, e, ENTRY_IDLE);
	e->errors = 0;
	e->unsure = r->unsure;
	set_stamp(f, e, r);
	if (is_misnamed(e, r->sha256))
		events_about(f, e,
			(struct folders_event){.kind = FOLDERS_NOTE,
				.text = "its SHA-256 is not the one in its name"});
	pthread_mutex_lock(&f->lock);
	i = contents_add(&f->contents, r->sha256);
	may_be_new = i && !contents_is_first_offered(&f->contents.items[i]);
	if (i) {
		count(f, e, -1);
		e->state = ENTRY_KNOWN;
		contents_link(&f->contents, i, e);
		names_add(f, e);
		count(f, e, 1);
	}
	pthread_mutex_unlock(&f->lock);
	if (!i) {
		files_refused(f, e, ENOMEM);
		return;
	}
	events_left_out(f, e, FOLDERS_NO_REASON, 0);
	events_about(f, e, (struct folders_event){.kind = FOLDERS_HASHED});
	if (may_be_new)
		announcer_changed(&f->announcer, i);
}

void files_refute(struct folders *f, const uint8_t sha256[static 32], const struct stamp *stamp)
{
	struct entry *e = f->contents.items[contents_find(&f->contents, sha256)].files;

	for (struct entry *next; e; e = next) {
		next = e->next;
		if (stamp_same_contents(&e->stamp, stamp))
			change(f, e, ENTRY_WAITING);
	}
}

void files_set_hung(struct folders *f, struct entry *e, bool hung)
{
	pthread_mutex_lock(&f->lock);
	count(f, e, -1);
	e->hung = hung;
	count(f, e, 1);
	pthread_mutex_unlock(&f->lock);
	if (e->content)
		announcer_changed(&f->announcer, e->content);
	if (!hung && e->reason == FOLDERS_HUNG)
		change(f, e, ENTRY_WAITING);
}

void files_written(struct folders *f, struct entry *e)
{
	if (e->state == ENTRY_WRITTEN && e->held)
		return;
	change(f, e, ENTRY_WRITTEN);
	if (e->held)
		return;
	begin_delay(&f->later, e);
	if (f->later_ms == 0)
		f->later_ms = clock_boot_ms() + AGAIN_MS;
}

/* Takes the lock, because the hasher's threads read these fields. */
static void set_open(struct folders *f, struct entry *e, bool open)
{
	pthread_mutex_lock(&f->lock);
	e->open = open;
	if (!open && e->hashing == HASHING_NOW)
		e->hashing = HASHING_CLOSED;
	pthread_mutex_unlock(&f->lock);
}

void files_modified(struct folders *f, struct entry *e)
{
	if (e->state == ENTRY_OTHER)
		return;
	if (e->state != ENTRY_WRITTEN) /* not by the fetch that has made it */
		fetched_forget(f, &e->stamp);
	e->age = AGE_NEW;
	set_open(f, e, true);
	files_written(f, e);
	for (struct entry *other; (other = names_other(f, e, &e->stamp));)
		files_written(f, other);
}

void files_closed(struct folders *f, struct entry *e, bool moved)
{
	set_open(f, e, false);
	/* Hash the file again if it may have changed with no visible change of its metadata. That
	 * happens through mmap, or when a file of the same size and time replaces it on a file
	 * system without stable inode numbers. */
	if ((e->state == ENTRY_KNOWN && e->unsure) || (moved && e->parent->place))
		change(f, e, ENTRY_WAITING);
}

void files_try_again(struct folders *f, uint64_t now_ms)
{
	if (f->later_ms == 0 || f->later_ms > now_ms)
		return;
	f->later_ms = 0;
	while (!link_alone(&f->later))
		change(f, container_of(f->later.next, struct entry, delay), ENTRY_WAITING);
}

/* ---- Fresh files ---- */

/* A file that was made with O_TMPFILE is whole when it gets its name, and IN_CREATE is its only
 * event. If a download has made it, the vouch follows. Other new files are about to be written. A
 * short wait tells these cases apart. */
static void make_fresh(struct folders *f, struct entry *e)
{
	uint64_t now_ms = clock_boot_ms();

	change(f, e, ENTRY_FRESH);
	begin_delay(&f->fresh, e);
	e->found_ms = (uint32_t)now_ms;
	if (f->fresh_ms == 0)
		f->fresh_ms = now_ms + FRESH_MS;
}

void files_take_fresh(struct folders *f, uint64_t now_ms)
{
	if (f->fresh_ms > now_ms)
		return;
	while (!link_alone(&f->fresh)) {
		struct entry *e = container_of(f->fresh.next, struct entry, delay);
		struct hash_result r = {.size = e->size, .stamp = e->stamp};
		if ((uint32_t)now_ms - e->found_ms < FRESH_MS)
			break;
		if (!e->hung && fetched_is_vouched(f, e, NULL, &r))
			files_read(f, e, &r);
		else
			change(f, e, ENTRY_WAITING);
	}
	f->fresh_ms = link_alone(&f->fresh) ? 0 : now_ms + FRESH_MS;
}

/* ---- Files that a scan has found ---- */

static enum entry_state kind_of(const struct entry *e)
{
	return e->state == ENTRY_FOLDER || e->state == ENTRY_OTHER ? e->state : ENTRY_IDLE;
}

struct entry *files_entry(
	struct folders *f, struct entry *folder, const char *name, enum entry_state kind)
{
	struct entry *e = tree_find(&f->tree, folder, name);

	if (e && kind_of(e) != kind) {
		files_lost(f, e);
		e = NULL;
	}
	if (!e) {
		pthread_mutex_lock(&f->lock);
		e = tree_add(&f->tree, folder, name, kind);
		if (e)
			e->has_arrived = folder != f->reading || folder->has_arrived;
		if (e && kind != ENTRY_FOLDER)
			count(f, e, 1);
		pthread_mutex_unlock(&f->lock);
	}
	if (e)
		e->round = f->round;
	else
		events_trouble(f, folder, ENOMEM, NULL);
	return e;
}

void files_found_closed(struct folders *f, struct entry *folder, const char *name, int error)
{
	struct entry *e = files_entry(f, folder, name, ENTRY_IDLE);

	if (!e)
		return;
	files_refused(f, e, error);
	set_stamp(f, e, &(struct hash_result){});
}

bool files_may_read(const struct entry *e)
{
	char path[PATH_MAX];

	return tree_path(e, path) && faccessat(tree_root(e)->fd, path, R_OK, AT_EACCESS) == 0;
}

/* Whether this is the file that was just renamed, and its hash is still valid; if so, copies the
 * hash to r. The rename has changed the ctime, which could hide a write. So this holds only where
 * inotify reports every write. */
static bool has_moved(const struct folders *f, const struct stat *st, struct hash_result *r)
{
	const struct entry *from = f->moved;

	if (!from || from->state != ENTRY_KNOWN || st->st_nlink > 1 ||
		from->parent->kind == BENEATH_REMOTE)
		return false;
	struct stamp there = stamp_of(st, beneath_place_of(from->parent->place, from->name));
	if (!stamp_same_contents(&from->stamp, &there))
		return false;
	r->unsure = from->unsure;
	memcpy(r->sha256, f->contents.items[from->content].sha256, sizeof(r->sha256));
	return true;
}

/* Looks the file up in the hash cache, and copies its hash to r. */
static bool is_remembered(
	struct folders *f, const struct entry *e, const struct stat *st, struct hash_result *r)
{
	const struct hash_cache_key key = hash_cache_key(
		&r->stamp, r->size, e->parent->volume, tree_root(e)->cached_as);

	if (!stamp_lasts(st) || e->parent->kind == BENEATH_IMAGE)
		return false;
	enum hash_cache_found found = hash_cache_find(&f->cache, &key, r->sha256);
	f->learned |= found == HASH_CACHE_AGING;
	return found != HASH_CACHE_MISSING;
}

/* Finds the hash of a new or changed file without reading it, or else decides when to read it. */
static void seek_hash(
	struct folders *f, struct entry *e, const struct stat *st, bool is_new, bool complete)
{
	struct hash_result r = {.size = e->size, .stamp = e->stamp};
	/* Only in a stage does a download write to a file that has its name. There the vouch counts
	 * after those writes. Elsewhere it counts at once, and any write voids it. */
	bool is_staged = hidden_is_stage(e->parent->name), may_be_whole = complete || !is_staged;
	bool was_held = e->held;

	if (complete && e->state == ENTRY_WRITTEN)
		change(f, e, ENTRY_IDLE);
	/* A rename or a link changes the ctime, so only the mtime can show a write after the vouch.
	 * A network file system may set the mtime late. */
	bool takes_vouch = may_be_whole && !e->held && e->parent->kind == BENEATH_LOCAL;
	bool is_known = (!was_held && has_moved(f, st, &r)) ||
	                (takes_vouch && fetched_is_vouched(f, e, st, &r));
	bool is_cached = !is_known && !was_held && is_remembered(f, e, st, &r);
	bool may_get_vouch = !complete || (f->started && fetched_expects_more(f));
	if (is_known || is_cached)
		files_read(f, e, &r);
	else if (takes_vouch && (is_new || is_staged) && may_get_vouch)
		make_fresh(f, e);
	else if (complete)
		change(f, e, ENTRY_WAITING);
	else
		files_written(f, e);
	if (is_cached)
		hash_for_table(f, &r);
}

void files_found(struct folders *f, struct entry *folder, const char *name, const struct stat *st,
	bool complete)
{
	struct entry *e = files_entry(f, folder, name, ENTRY_IDLE);
	uint64_t place = beneath_place_of(folder->place, name);
	uint64_t last = folder == f->reading ? beneath_place_of(f->last_place, name) : place;
	struct hash_result r = {.size = (uint64_t)st->st_size, .stamp = stamp_of(st, place)};
	struct stamp before = last == place ? r.stamp : stamp_of(st, last);

	if (!e || (e->state != ENTRY_WRITTEN && stamp_equal(&e->stamp, &r.stamp) && !is_due(e)))
		return;
	if (e->state == ENTRY_FRESH)
		change(f, e, ENTRY_IDLE);
	bool is_new = !stamp_is_set(&e->stamp);
	/* The file is unchanged, and only its folder was renamed. That changes the stamp on file
	 * systems without stable inode numbers. */
	bool same = e->state == ENTRY_KNOWN && stamp_equal(&e->stamp, &before);
	bool is_linked = !same && e->state != ENTRY_WRITTEN && !e->held &&
	                 names_explain(f, e, st, &r);
	bool has_changed = e->state == ENTRY_KNOWN || e->state == ENTRY_WRITTEN || !complete;
	/* The file's other hard links have changed too, and inotify does not report those. */
	if (!same && !is_linked && has_changed && st->st_nlink > 1)
		scan_all(f);
	/* Forget the old hash before setting the new stamp. Otherwise folders_open() could return
	 * the changed file for the old hash. */
	if (!same && e->state == ENTRY_KNOWN)
		change(f, e, ENTRY_IDLE);
	set_stamp(f, e, &r);
	f->learned |= same || f->moved; /* the cache needs the hash under the new stamp */
	if (same)
		return;
	e->links = names_count(folder, st);
	e->age = hash_age(f, e, st);
	if (is_linked)
		files_read(f, e, &r);
	else
		seek_hash(f, e, st, is_new, complete);
}

/* ---- Files that have gone ---- */

/* Removes a file or an empty folder from the tree. It is freed here, unless a queue or the hasher
 * still points to it. */
static void take_out(struct folders *f, struct entry *e)
{
	bool folder = e->state == ENTRY_FOLDER;

	if (e == f->visited)
		scan_leave(f);
	if (folder)
		watch_remove(f, e);
	else
		change(f, e, ENTRY_IDLE);
	events_left_out(f, e, FOLDERS_NO_REASON, 0);
	pthread_mutex_lock(&f->lock);
	tree_take(&f->tree, e);
	if (!folder)
		count(f, e, -1);
	if (!e->held)
		free(e);
	pthread_mutex_unlock(&f->lock);
}

void files_lost(struct folders *f, struct entry *e)
{
	const struct entry *above = e->parent;

	while (e != above) {
		while (e->state == ENTRY_FOLDER && e->child)
			e = e->child;
		struct entry *parent = e->parent;
		take_out(f, e);
		e = parent;
	}
}

/* The entry that a walk comes to after e and all that is below it; NULL at the end. */
static struct entry *entry_after(const struct entry *e)
{
	while (e && !e->sibling)
		e = e->parent;
	return e ? e->sibling : NULL;
}

void files_sweep(struct folders *f, struct entry *top)
{
	for (struct entry *e = top->child, *next; e; e = next) {
		bool has_gone = e->round != f->round && !e->parent->hung;
		bool enters = !has_gone && e->state == ENTRY_FOLDER && e->child;
		next = enters ? e->child : entry_after(e);
		if (has_gone)
			files_lost(f, e);
	}
}
