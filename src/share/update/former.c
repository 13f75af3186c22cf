/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/former.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

enum verdict { VERDICT_OPEN, VERDICT_UNCHANGED, VERDICT_CHANGED };

void former_add(struct former *f, int fd, const char *source, struct fault *error)
{
	size_t before = f->sums.count;
	uint8_t *verdicts = NULL;

	if (sums_read_more(&f->sums, fd, source, error) == 0 &&
		!(verdicts = calloc(f->sums.count + 1, 1)))
		fetcher_memory_fault(f->fetcher);
	if (!verdicts) {
		for (; f->sums.count > before; f->sums.count--) {
			free(f->sums.entries[f->sums.count - 1].name);
			free(f->sums.entries[f->sums.count - 1].target);
		}
		return;
	}
	free(f->verdicts);
	f->verdicts = verdicts;
	if (!f->sums.is_index)
		sums_remove(&f->sums, SUMS_NAME);
}

void former_fini(struct former *f)
{
	sums_free(&f->sums);
	free(f->verdicts);
}

/* ---- Whose a name is ---- */

bool former_is_partial(const char *path, uint8_t sha256[static 32])
{
	memset(sha256, 0, 32);
	enum part_kind kind = part_name_parse(path, sha256);
	return kind == PART_DOWNLOAD || kind == PART_LIST || kind == PART_STAGED ||
	       strcmp(dest_last_name(path), HIDDEN_TEMP) == 0;
}

static bool is_named(const struct sums *sums, const struct sums_entry *e, const char *name)
{
	return e && e < sums->entries + sums->count && strcmp(e->name, name) == 0;
}

enum sums_access former_access(const struct sums *sums, const char *name)
{
	enum sums_access access = SUMS_PUBLIC;

	for (const struct sums_entry *e = sums_find(sums, name); is_named(sums, e, name); e++)
		access = e->access > access ? e->access : access;
	return access;
}

bool former_has_file(const struct former *f, const char *name, uint64_t size, const uint8_t *sha256)
{
	const struct sums *sums = &f->sums;

	for (const struct sums_entry *e = sums_find(sums, name); is_named(sums, e, name); e++)
		if (sums_is_file(e) && (e->size == SUMS_NO_SIZE || e->size == size) &&
			(!sha256 || memcmp(sha256, e->sha256, sizeof(e->sha256)) == 0))
			return true;
	return false;
}

/* Compares a file or link with the former entries of its name, from `first` on. */
static bool matches_former(struct former *f, const struct sums_entry *first)
{
	const char *path = first->name, *name;
	uint8_t sha256[32];
	struct stat st;
	int fd = beneath_open_file(f->folder->top, path, &st);

	if (fd >= 0) {
		bool is_hashed = former_has_file(f, path, (uint64_t)st.st_size, NULL) &&
		                 fetcher_hash(f->fetcher, path, fd, &st, sha256, NULL) == 0;
		close(fd);
		return is_hashed && former_has_file(f, path, (uint64_t)st.st_size, sha256);
	}
	int folder = dest_folder_parent(f->folder, path, false, &name);
	for (const struct sums_entry *e = first; folder >= 0 && is_named(&f->sums, e, path); e++)
		if (e->kind == SUMS_LINK && dest_is_link_to(folder, name, e->target))
			return true;
	return false;
}

bool former_is_unchanged(struct former *f, const char *path, bool is_fresh)
{
	const struct sums_entry *first = sums_find(&f->sums, path);

	if (!first)
		return false;
	uint8_t *verdict = &f->verdicts[first - f->sums.entries];
	if (is_fresh || *verdict == VERDICT_OPEN)
		*verdict = matches_former(f, first) ? VERDICT_UNCHANGED : VERDICT_CHANGED;
	return *verdict == VERDICT_UNCHANGED;
}

bool former_is_stale(const struct former *f, const char *path)
{
	struct stat st;
	int fd = beneath_open_file(f->folder->top, path, &st);

	if (fd < 0)
		return beneath_stat(f->folder->top, path, &st) == 0 && S_ISLNK(st.st_mode);
	bool is_free = flock(fd, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK;
	close(fd);
	return is_free;
}

/* ---- What is in the way ---- */

struct clearing {
	struct former *former;
	bool removes;
	int error;
};

static bool clear_one(void *arg, const char *path, unsigned char type)
{
	struct clearing *c = arg;
	struct former *f = c->former;
	uint8_t sha256[32];

	if (type == DT_DIR || c->error != 0)
		return c->error == 0;
	if (former_is_partial(path, sha256) ? !former_is_stale(f, path)
					    : !former_is_unchanged(f, path, c->removes))
		c->error = ENOTEMPTY;
	else if (c->removes && (c->error = dest_folder_remove(f->folder, path)) == 0)
		f->deleted++;
	return true;
}

static bool clear_folder(void *arg, const char *path, unsigned char)
{
	struct clearing *c = arg;
	struct former *f = c->former;

	if (c->removes && c->error == 0)
		c->error = dest_folder_remove(f->folder, path);
	return true;
}

static int clear(struct former *f, const char *path, bool removes)
{
	struct clearing c = {.former = f, .removes = removes};
	struct stat st;

	if (beneath_stat(f->folder->top, path, &st) != 0)
		return errno;
	if (!S_ISDIR(st.st_mode)) {
		clear_one(&c, path, DT_REG);
		return c.error == ENOTEMPTY ? ENOTDIR : c.error;
	}
	if (!dest_folder_walk(f->folder, path, clear_one, clear_folder, &c) && c.error == 0)
		c.error = ENOTEMPTY;
	clear_folder(&c, path, DT_DIR);
	return c.error;
}

bool former_may_clear(struct former *f, const char *path)
{
	return clear(f, path, false) == 0;
}

int former_clear(struct former *f, const char *path)
{
	/* All or nothing: a file may have been changed since the plan. */
	if (f->sums.count > 0)
		memset(f->verdicts, VERDICT_OPEN, f->sums.count);
	int error = clear(f, path, false);
	return error ? error : clear(f, path, true);
}
