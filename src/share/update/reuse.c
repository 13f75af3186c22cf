/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds the missing files of a list on this machine, and copies them. */
#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "folder/privacy.h"
#include "share/update/update_impl.h"
#include "sys/fd.h"

/* The target may be a large folder of the user's. Unless it is thorough, the search stops after so
 * many names that no list has. */
#define STRANGERS_MAX 100000

/* ---- Searching the folder ---- */

struct survey {
	struct update *update;
	bool is_thorough;
	uint64_t *sizes; /* of the wanted files, sorted */
	size_t size_count, strangers;
	dev_t device;
};

void update_offer(struct update *u, const char *path, const uint8_t sha256[static 32])
{
	struct item *first = update_find_hash(u, sha256);

	if (first && !first->source)
		first->source = strdup(path);
}

static int by_size(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static bool wants_size(const struct survey *s, uint64_t size)
{
	return bsearch(&size, s->sizes, s->size_count, sizeof(size), by_size) != NULL;
}

static bool wants_hash(const struct update *u, const uint8_t sha256[static 32])
{
	struct item *first = update_find_hash(u, sha256);

	return first && !first->source && item_first_wanted(first);
}

/* said: the hash that the file's name or a former list gives it, or NULL. The file is read only if
 * that is wanted, or if nothing is said and it has a wanted size. */
static void examine(struct update *u, const struct survey *s, const char *path, const uint8_t *said)
{
	bool is_likely = said && wants_hash(u, said);
	uint8_t sha256[32];
	struct stat st;

	int fd = beneath_open_file(u->target->top, path, &st);
	if (fd < 0)
		return;
	if (is_likely || (!said && st.st_size > 0 && wants_size(s, (uint64_t)st.st_size))) {
		if (fetcher_hash(u->fetcher, path, fd, &st, sha256, NULL) == 0)
			update_offer(u, path, sha256);
	} else if (st.st_size >= USER_CACHE_MIN) {
		const struct user_cache_key key = user_cache_key(fd, &st);
		if (user_cache_find(&u->fetcher->fetch.cache, &key, sha256))
			update_offer(u, path, sha256);
	}
	close(fd);
}

/* Keeps out of other file systems, which may hang, and out of the folders of other fetches. */
static bool may_enter(struct update *u, struct survey *s, const char *path)
{
	char inside[DEST_PATH_MAX];
	struct stat st;

	snprintf(inside, sizeof(inside), "%s/" HIDDEN_LOCK, path);
	if (hidden_is_stage(path)) {
		update_note_stage(u, inside);
		return true;
	}
	if (!sums_has_below(u->sums, path) && !sums_has_below(&u->former->sums, path) &&
		((s->strangers++ >= STRANGERS_MAX && !s->is_thorough) ||
			beneath_stat(u->target->top, path, &st) != 0 || st.st_dev != s->device))
		return false;
	return beneath_stat(u->target->top, inside, &st) != 0;
}

/* Takes note of a partial or staged file. dht 0.4.0 has kept those beside the others, and a file's
 * stage can change with the folders above it. */
static void survey_partial(
	struct update *u, const struct survey *s, const char *path, struct sums_entry *part)
{
	struct item *first = update_find_hash(u, part->sha256);
	bool is_needed = first != NULL;
	char name[DEST_PATH_MAX];

	/* A backup from a crash would hold on to space that this fetch may need. */
	if (!u->is_dry && memcmp(part->sha256, (uint8_t[32]){}, 32) == 0)
		(void)dest_folder_remove(u->target, path);
	for (const struct item *it = first; it; it = it->twin)
		is_needed = is_needed && item_is_wanted(it);
	if (!is_needed || u->is_dry || !update_adopt(u, first, path, name))
		snprintf(name, sizeof(name), "%s", path);
	part->name = name;
	sums_add(&u->partial, part, u->fault);
	if (is_needed && first->state == ITEM_MISSING && part_name_parse(name, NULL) == PART_STAGED)
		examine(u, s, name, part->sha256);
	part->name = NULL;
}

static bool survey_one(void *arg, const char *path, unsigned char type)
{
	struct survey *s = arg;
	struct update *u = s->update;
	struct sums_entry part = {.size = SUMS_NO_SIZE};

	if (sums_covers(&u->spared, path))
		return false;
	if (type == DT_DIR)
		return may_enter(u, s, path);
	if (former_is_partial(path, part.sha256)) {
		survey_partial(u, s, path, &part);
		return true;
	}
	if (type != DT_REG || s->size_count == 0 || hidden_is_own(path))
		return true;
	const struct sums_entry *e = sums_find(u->sums, path),
				*old = sums_find(&u->former->sums, path);
	const struct item *it = e ? &u->items[e - u->sums->entries] : NULL;
	if (it ? !it->was_read : old || s->strangers++ < STRANGERS_MAX)
		examine(u, s, path, old && sums_is_file(old) ? old->sha256 : NULL);
	return true;
}

void update_survey(struct update *u, bool is_thorough)
{
	struct survey s = {u, is_thorough, .sizes = calloc(u->files + 1, sizeof(*s.sizes))};
	struct stat st;

	if (!s.sizes) {
		fetcher_memory_fault(u->fetcher);
		return;
	}
	for (struct item *it = u->items; it < u->items + u->count; it++)
		if (item_first_wanted(it))
			s.sizes[s.size_count++] = it->entry->size;
	qsort(s.sizes, s.size_count, sizeof(*s.sizes), by_size);
	if (u->target->top >= 0 && fstat(u->target->top, &st) == 0) {
		s.device = st.st_dev;
		(void)dest_folder_walk(u->target, "", survey_one, NULL, &s);
	}
	free(s.sizes);
}

void update_stage_renamed(struct update *u)
{
	char staged[DEST_PATH_MAX];

	for (struct item *first = u->items; first < u->items + u->count; first++) {
		struct item *it = first->source ? item_first_wanted(first) : NULL;
		if (!it || update_is_listed(u, first->source) ||
			!former_is_unchanged(u->former, first->source, false))
			continue;
		item_staged_path(it, staged);
		if (dest_folder_rename(u->target, first->source, staged) != 0)
			continue;
		update_resume(u, it);
		/* If it cannot be taken as it is, it is copied from there. */
		free(first->source);
		first->source = strdup(staged);
	}
}

/* ---- Copying ---- */

enum source { SOURCE_TWIN, SOURCE_FOLDER, SOURCE_SHARE, SOURCES };

/* Opens what may be the group's file. Returns a descriptor, or -1. */
static int open_source(struct update *u, const struct item *first, enum source which)
{
	char buffer[DEST_PATH_MAX];
	const char *path = which == SOURCE_FOLDER ? first->source : NULL;
	struct stat st;

	if (which == SOURCE_SHARE)
		return reuse_borrow(&u->reuse, first->entry->sha256);
	for (const struct item *it = first; which == SOURCE_TWIN && it && !path; it = it->twin)
		if (it->state != ITEM_MISSING)
			path = item_path(it, buffer);
	return path ? beneath_open_file(u->target->top, path, &st) : -1;
}

bool update_is_at_hand(struct update *u, const struct item *first)
{
	/* dht share may lend the very file that is about to be replaced. */
	bool is_replaced = first->source && sums_find(u->sums, first->source);
	int fd = -1;

	for (enum source which = 0; which < (is_replaced ? SOURCE_FOLDER : SOURCES) && fd < 0;
		which++)
		fd = open_source(u, first, which);
	fd_close(fd);
	return fd >= 0 || update_find_hash(u, sums_empty_hash) == first;
}

bool update_can_reflink(struct update *u, struct item *it)
{
	const struct item *first = update_find_hash(u, it->entry->sha256);
	char path[DEST_PATH_MAX];
	const char *name;
	bool can = false;

	item_staged_path(it, path);
	int folder = dest_folder_parent(u->target, path, true, &name);
	int probe = openat(
		folder >= 0 ? folder : u->target->top, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	for (enum source which = 0; probe >= 0 && which < SOURCES && !can; which++) {
		int fd = open_source(u, first, which);
		can = fd >= 0 && ioctl(probe, FICLONE, fd) == 0;
		fd_close(fd);
	}
	fd_close(probe);
	return can;
}

/* Copies an open file to the group's missing files, and closes it. */
static void copy_to_group(struct update *u, struct item *first, int fd)
{
	struct stat st;

	if (fd < 0)
		return;
	uint64_t size = fstat(fd, &st) == 0 ? (uint64_t)st.st_size : 0;
	if (size > 0)
		update_note_source(u, first, !privacy_is_open(st.st_mode));
	for (struct item *it = first; it && u->fault->status == 0; it = it->twin) {
		if (!item_is_wanted(it) ||
			(it->entry->size != size && it->entry->size != SUMS_NO_SIZE))
			continue;
		if (u->is_dry)
			it->state = ITEM_STAGED;
		else if (!update_copy(u, it, fd))
			break;
		u->reused += it->state != ITEM_MISSING ? size : 0;
	}
	close(fd);
}

/* Tries the sources before `end`. */
static void copy_from(struct update *u, struct item *first, enum source end)
{
	for (enum source which = 0; which < end && item_first_wanted(first); which++) {
		int fd = open_source(u, first, which);
		update_note_source(
			u, first, which == SOURCE_SHARE && fd >= 0 && u->reuse.is_private);
		copy_to_group(u, first, fd);
	}
}

void update_reuse_one(struct update *u, struct item *first)
{
	copy_from(u, first, SOURCES);
}

/* Takes up to LEND_MANY wanted files from `it` on, and returns the item after them. */
static struct item *reuse_some(struct update *u, struct item *it)
{
	uint8_t hashes[LEND_MANY_LEN] = {}, has[LEND_MANY];
	struct item *wanted[LEND_MANY];
	size_t count = 0;

	for (; it < u->items + u->count && count < LEND_MANY; it++)
		if (item_first_wanted(it)) {
			memcpy(hashes + count * LEND_QUESTION_LEN, it->entry->sha256,
				LEND_QUESTION_LEN);
			wanted[count++] = it;
		}
	if (count > 0)
		reuse_ask_many(&u->reuse, hashes, has);
	for (size_t i = 0; i < count && u->fault->status == 0; i++)
		copy_from(u, wanted[i], has[i] ? SOURCES : SOURCE_SHARE);
	return it;
}

void update_reuse_all(struct update *u)
{
	for (struct item *it = update_find_hash(u, sums_empty_hash); it && !u->is_dry;
		it = it->twin)
		if (item_is_wanted(it) && u->fault->status == 0)
			update_write(u, it, "", 0);
	for (struct item *it = u->items; it < u->items + u->count && u->fault->status == 0;)
		it = reuse_some(u, it);
}

void update_claim(struct update *u)
{
	static const char note[] =
		"another dht fetch on this machine is downloading the same list: waiting";
	uint8_t key[32];
	struct stat st;

	/* The list's own hash is claimed by those that download the list. */
	for (size_t i = 0; i < sizeof(key); i++)
		key[i] = (uint8_t)~u->sha256[i];
	for (int folder;
		update_wants_any(u) && (folder = reuse_claim(&u->reuse, key, note)) >= 0;) {
		for (struct item *it = u->items; it < u->items + u->count; it++)
			if (item_first_wanted(it))
				copy_to_group(
					u, it, beneath_open_file(folder, it->entry->name, &st));
		close(folder);
		fetcher_wipe(u->fetcher);
	}
}
