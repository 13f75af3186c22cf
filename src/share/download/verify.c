/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/verify.h"

#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define TOUCHES_MAX 3 /* how often a file that others write to is verified again */

static const struct addr nobody;

const char verify_no_room[] = "the disk has too little free space for that";

bool verify_init(struct verify *v, struct partial *file, const struct verify_owner *owner,
	const uint8_t sha256[static 32])
{
	*v = (struct verify){.owner = *owner, .file = file, .replaced_from = UINT64_MAX};
	memcpy(v->sha256, sha256, sizeof(v->sha256));
	verify_begin(v, &nobody);
	v->size = file->size;
	v->pieces = pieces_new(file, sha256);
	return v->pieces != NULL;
}

void verify_fini(struct verify *v)
{
	pieces_free(v->pieces);
	v->pieces = NULL;
	v->file = NULL;
}

const char *verify_expect(const struct verify *v, uint64_t total)
{
	struct statvfs fs;

	if (v->owner.expect)
		return v->owner.expect(v->owner.arg, total);
	/* File systems without a size limit, such as ramfs, report 0 blocks. */
	if (total <= v->size || fstatvfs(v->file->fd, &fs) != 0 || fs.f_blocks == 0)
		return NULL;
	uint64_t free_blocks = geteuid() == 0 ? fs.f_bfree : fs.f_bavail;
	return (total - v->size - 1) / fs.f_frsize < free_blocks ? NULL : verify_no_room;
}

/* ---- Parts ---- */

bool verify_is_nobody(const struct addr *from)
{
	return addr_equal(from, &nobody);
}

bool verify_begins_unknown(const struct verify *v)
{
	return v->part_count > 0 && addr_equal(&v->parts[0].from, &nobody);
}

void verify_begin(struct verify *v, const struct addr *from)
{
	struct verify_part *last = v->part_count > 0 ? &v->parts[v->part_count - 1] : NULL;

	if (!last || !addr_equal(&last->from, from))
		v->damaged = 0;
	if (last && last->start == v->size) {
		last->from = *from;
		return;
	}
	if (last && addr_equal(&last->from, from))
		return;
	if (v->part_count == VERIFY_PARTS) {
		v->parts[0].from = nobody;
		v->part_count = 1;
	}
	v->parts[v->part_count++] = (struct verify_part){*from, v->size};
}

/* Discards the file from offset `at` on, or from a little earlier. Returns 0, or -1 with errno. */
static int cut(struct verify *v, uint64_t at)
{
	if (pieces_cut(v->pieces, at) != 0)
		return -1;
	v->size = v->file->size;
	while (v->part_count > 0 && v->parts[v->part_count - 1].start >= v->size)
		v->part_count--;
	v->taken_back++;
	return 0;
}

/* ---- With a table ---- */

bool verify_use_table(struct verify *v, const struct piece_table *table, const struct addr *author)
{
	if (v->file->has_table || table->size < v->size || !partial_fit(v->file, table->piece))
		return false;
	v->author = *author;
	pieces_use_table(v->pieces, table);
	return true;
}

bool verify_is_complete(const struct verify *v)
{
	return v->file->has_table && v->size == pieces_table(v->pieces)->size;
}

int verify_rewrite(struct verify *v, uint64_t at, const void *data, size_t len)
{
	int changed = partial_rewrite(v->file, at, data, len);

	if (changed != 0 && at < v->replaced_from)
		v->replaced_from = at;
	return changed < 0 ? -1 : 0;
}

/* What was replaced on the word of a false table may have been right. It must go, or its first
 * provider would be blamed for it. */
static enum verify_result drop_table(struct verify *v)
{
	bool has_replaced = v->replaced_from < v->size;

	if (has_replaced && cut(v, v->replaced_from) != 0)
		return VERIFY_BROKEN;
	v->replaced_from = UINT64_MAX;
	pieces_drop_table(v->pieces);
	return has_replaced ? VERIFY_RESUME : VERIFY_OK;
}

/* The part that has most of the piece. */
static const struct verify_part *part_of(const struct verify *v, size_t piece)
{
	const struct piece_table *t = pieces_table(v->pieces);
	uint64_t middle = piece * t->piece + piece_table_length(t, piece) / 2;
	const struct verify_part *part = &v->parts[v->part_count - 1];

	while (part > v->parts && part->start > middle)
		part--;
	return part;
}

static enum verify_result repair_bad(struct verify *v)
{
	size_t piece;

	while (pieces_bad(v->pieces, &piece) > 0) {
		const struct verify_part *part = part_of(v, piece);
		struct addr by;
		int found = v->repair(v->repair_arg, piece, &part->from, &by);
		if (found <= 0)
			return found < 0 ? VERIFY_BROKEN : drop_table(v);
		pieces_repaired(v->pieces, piece);
		v->repaired++;
		v->damaged += part == &v->parts[v->part_count - 1] && !addr_equal(&by, &part->from);
	}
	return VERIFY_OK;
}

/* ---- Adding bytes ---- */

/* Repairs bad pieces if a ring needs that to go on, or if they are many. */
static enum verify_result keep_up(struct verify *v)
{
	size_t first;

	if (!v->file->has_table ||
		pieces_bad(v->pieces, &first) < (v->file->ring_size > 0 ? 1 : VERIFY_BAD))
		return VERIFY_OK;
	enum verify_result result = repair_bad(v);
	if (result != VERIFY_OK || !v->file->has_table || v->damaged < VERIFY_BAD)
		return result;
	v->damaged = 0;
	return VERIFY_DAMAGED;
}

static void await_room(struct verify *v)
{
	size_t first;

	if (v->owner.is_full && !v->was_full) {
		(void)pieces_drain(v->pieces);
		pthread_mutex_lock(&v->file->lock);
		bool is_full = partial_room(v->file) == 0;
		pthread_mutex_unlock(&v->file->lock);
		v->was_full = is_full && pieces_bad(v->pieces, &first) == 0;
		if (v->was_full)
			v->owner.is_full(v->owner.arg);
	}
	pieces_await_room(v->pieces);
}

enum verify_result verify_add(struct verify *v, const void *data, size_t len)
{
	enum verify_result result = VERIFY_OK;

	if (v->file->has_table && len > pieces_table(v->pieces)->size - v->size)
		result = drop_table(v);
	for (size_t done = 0; result == VERIFY_OK && done < len;) {
		ssize_t n = partial_append(v->file, (const uint8_t *)data + done, len - done);
		if (n < 0)
			return VERIFY_BROKEN;
		done += (size_t)n;
		v->size += (uint64_t)n;
		pieces_wake(v->pieces);
		if (done < len)
			await_room(v);
		result = keep_up(v);
	}
	return result;
}

bool verify_is_right(struct verify *v)
{
	uint8_t digest[32];

	return pieces_drain(v->pieces) == 0 && pieces_are_right(v->pieces, digest);
}

enum verify_result verify_settle(struct verify *v)
{
	for (unsigned touches = 0; touches < TOUCHES_MAX; touches++) {
		enum verify_result result = pieces_drain(v->pieces) == 0 ? VERIFY_OK
		                                                         : VERIFY_BROKEN;
		if (result == VERIFY_OK && v->file->has_table)
			result = verify_is_complete(v) ? repair_bad(v) : drop_table(v);
		if (result == VERIFY_OK && pieces_drain(v->pieces) != 0)
			result = VERIFY_BROKEN;
		if (result != VERIFY_OK || !verify_is_right(v) || !v->owner.was_touched ||
			!v->owner.was_touched(v->owner.arg))
			return result;
		/* The table is proved now. */
		v->replaced_from = UINT64_MAX;
		pieces_use_table(v->pieces, pieces_table(v->pieces));
	}
	errno = ETXTBSY;
	return VERIFY_BROKEN;
}

/* ---- Without a table ---- */

/* Discards the last part, and distrusts its provider. Returns -1 if the file cannot be cut. sure:
 * no other provider can be at fault. */
static int take_back(struct verify *v, bool sure)
{
	const struct verify_part last = v->parts[v->part_count - 1];

	if (cut(v, last.start) != 0)
		return -1;
	if (v->blamed_count < VERIFY_BLAME && !verify_is_nobody(&last.from)) {
		v->blamed[v->blamed_count].from = last.from;
		v->blamed[v->blamed_count].start = v->size;
		v->blamed[v->blamed_count++].sure = sure;
	}
	return 0;
}

int verify_blame(struct verify *v)
{
	uint8_t digest[32];

	if (pieces_drain(v->pieces) != 0)
		return -1;
	(void)pieces_are_right(v->pieces, digest);
	bool again = memcmp(digest, v->wrong, sizeof(digest)) == 0;
	memcpy(v->wrong, digest, sizeof(digest));
	int err = take_back(v, v->part_count == 1);
	if (err == 0 && again && v->part_count > 0)
		err = take_back(v, false);
	return err;
}

int verify_rewind(struct verify *v, uint64_t at)
{
	size_t count = v->part_count;

	if (v->size <= at)
		return 0;
	while (count > 1 && v->parts[count - 1].start > at)
		count--;
	return cut(v, v->parts[count - 1].start);
}

bool verify_trusts(const struct verify *v, const struct addr *provider)
{
	if (v->taken_back >= VERIFY_BLAME)
		return false;
	for (size_t i = 0; i < v->blamed_count; i++)
		if (v->size >= v->blamed[i].start && addr_equal(&v->blamed[i].from, provider))
			return false;
	return true;
}

bool verify_doubts_blame(const struct verify *v)
{
	for (size_t i = 0; i < v->blamed_count; i++)
		if (!v->blamed[i].sure)
			return true;
	return false;
}

/* Trusts again the providers that may have been blamed for another's bytes. Returns whether there
 * were any. */
static bool forgive(struct verify *v)
{
	size_t kept = 0;

	for (size_t i = 0; i < v->blamed_count; i++)
		if (v->blamed[i].sure)
			v->blamed[kept++] = v->blamed[i];
	bool some = kept < v->blamed_count;
	v->blamed_count = kept;
	return some;
}

bool verify_step_back(struct verify *v)
{
	if (v->taken_back >= VERIFY_BLAME)
		return false;
	/* Drop the last part if it is empty: its provider was asked, and sent nothing. */
	if (v->part_count > 0 && v->parts[v->part_count - 1].start == v->size)
		v->part_count--;
	return v->part_count > 0 ? take_back(v, false) == 0 : forgive(v);
}
