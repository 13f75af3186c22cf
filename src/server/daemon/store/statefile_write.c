/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/statefile_impl.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "daemon/log/log.h"
#include "sys/guard.h"

/* LMDB writes up to this much in one call. */
#define ROOM_LEAST ((uint64_t)256 << 10)
/* A long journal leaves this much space for the batches of a compaction. */
#define ROOM_SPARE ((uint64_t)32 << 20)

struct writing {
	struct statefile *f;
	const struct checkpoint_batch *b;
	uint32_t pause_us;
	int err;
};

static int apply(struct statefile *f, MDB_txn *txn, const struct checkpoint_op *op)
{
	MDB_val key = {op->key_len, (void *)(uintptr_t)op->key};
	MDB_val value = {op->value.len, (void *)(uintptr_t)op->value.p};

	if (!op->value.len) {
		int err = mdb_del(txn, f->dbi, &key, NULL);
		return err == MDB_NOTFOUND ? 0 : err;
	}
	/* The journal's new keys come after all others. Without MDB_APPEND, LMDB would leave half
	 * of each of its own pages empty. */
	bool is_last = f->in_order || op->key[0] == CHECKPOINT_JOURNAL;
	int err = is_last ? mdb_put(txn, f->dbi, &key, &value, MDB_APPEND) : MDB_KEYEXIST;
	return err == MDB_KEYEXIST ? mdb_put(txn, f->dbi, &key, &value, 0) : err;
}

static int transact(const struct writing *w)
{
	const struct timespec pause = {.tv_nsec = (long)w->pause_us * 1000};
	const struct checkpoint_batch *b = w->b;
	struct statefile *f = w->f;
	MDB_txn *txn;
	int err = mdb_txn_begin(f->env, NULL, 0, &txn);

	for (size_t i = 0; !err && i <= b->count; i++) {
		err = i < b->count ? apply(f, txn, &b->ops[i]) : statefile_put_head(f, txn);
		if (err)
			mdb_txn_abort(txn);
		else if (w->pause_us && i % STATEFILE_BREATH == STATEFILE_BREATH - 1)
			nanosleep(&pause, NULL);
	}
	/* An LMDB error means that a page is damaged, or that an earlier commit failed half-way.
	 * Both are permanent. */
	if (err < 0 && err != MDB_MAP_FULL)
		f->spent = true;
	if (err)
		return err;
	mdb_stat(txn, f->dbi, &f->stat);
	err = mdb_txn_commit(txn);
	/* A full disk fails only this write, and the file stays usable. */
	if (err && err != ENOSPC && err != EDQUOT && err != MDB_MAP_FULL)
		f->spent = true;
	return err;
}

static int grow(struct statefile *f)
{
	MDB_envinfo info;
	int err = mdb_env_info(f->env, &info);

	if (err || info.me_mapsize >= STATEFILE_MAP_MAX)
		return err ? err : MDB_MAP_FULL;
	err = mdb_env_set_mapsize(f->env, info.me_mapsize * 2);
	/* LMDB has already unmapped the old region, so any further use would crash. */
	if (err)
		statefile_close_env(f);
	return err;
}

static void run_writing(void *arg)
{
	struct writing *w = arg;

	while ((w->err = transact(w)) == MDB_MAP_FULL) {
		w->err = grow(w->f);
		if (w->err)
			return;
	}
}

/* The file must be able to grow, and after a disk error a new file must fit beside it. */
bool statefile_lacks_room(const struct statefile *f)
{
	struct statvfs v;

	/* Some file systems in memory have no size. */
	return fstatvfs(f->folder, &v) == 0 && v.f_blocks > 0 &&
	       (uint64_t)v.f_bavail * v.f_frsize < 2 * statefile_size(f) + ROOM_SPARE;
}

/* LMDB reports a short write as EIO. Turn that into ENOSPC if the disk is full. */
static int cause_of(const struct statefile *f, int err)
{
	struct statvfs v;

	if (err != EIO || fstatvfs(f->folder, &v) != 0)
		return err;
	return (uint64_t)v.f_bavail * v.f_frsize < ROOM_LEAST ? ENOSPC : err;
}

int statefile_write(struct statefile *f, const struct checkpoint_batch *b, uint32_t pause_us)
{
	struct writing w = {.f = f, .b = b, .pause_us = pause_us};

	if (statefile_is_spent(f))
		return EIO;
	int err = statefile_find(f);
	if (err)
		return err;
	if (guard_run(run_writing, &w))
		return cause_of(f, w.err);
	/* LMDB was interrupted in an unknown state, so closing its environment is not safe. Leak
	 * it. */
	f->env = NULL;
	f->spent = true;
	return MDB_CORRUPTED;
}

/* ---- Shrinking ---- */

#define LEAST ((uint64_t)64 << 20)  /* a smaller file is not compacted */
#define MOST  ((uint64_t)512 << 20) /* the most live data that a start has time to copy */
#define PART  4                     /* compact only if less than 1/PART is in use */

struct copying {
	struct statefile to;
	const _Atomic(bool) *stop;
	int err;
	struct checkpoint_batch batch;
	uint8_t values[CHECKPOINT_OPS][STATEFILE_VALUE_MAX];
};

static void write_copies(struct copying *c)
{
	if (!c->err)
		c->err = statefile_write(&c->to, &c->batch, 0);
	c->batch.count = 0;
}

static void copy_pair(void *arg, struct span key, struct span value)
{
	struct copying *c = arg;
	struct checkpoint_op *op = &c->batch.ops[c->batch.count];
	uint8_t *copy = c->values[c->batch.count];

	if (!c->err && (atomic_load(c->stop) || key.len > sizeof(op->key)))
		c->err = ECANCELED;
	if (c->err)
		return;
	memcpy(op->key, key.p, key.len);
	memcpy(copy, value.p, value.len);
	op->key_len = (uint8_t)key.len;
	op->value = (struct span){copy, value.len};
	if (++c->batch.count == CHECKPOINT_OPS)
		write_copies(c);
}

static int copy(struct statefile *f, struct copying *c)
{
	static const struct span all;

	statefile_path_to(&c->to, STATE_NEW);
	c->to.is_new = c->to.in_order = true;
	int err = statefile_open_file(&c->to, 0, true);
	if (!err)
		err = statefile_each(f, all, all, copy_pair, c);
	if (!err)
		write_copies(c);
	return err ? err : c->err;
}

void statefile_shrink(struct statefile *f, const _Atomic(bool) *stop)
{
	uint64_t size = statefile_size(f), used = statefile_used(f);

	if (!statefile_is_settled(f) || size <= LEAST || used > MOST || used >= size / PART)
		return;
	struct copying *c = calloc(1, sizeof(*c));
	if (!c)
		return;
	c->to = *f;
	c->to.env = NULL;
	c->stop = stop;
	int err = copy(f, c);
	if (!err)
		err = statefile_find(f);
	if (err) {
		statefile_close_env(&c->to);
		(void)unlinkat(f->folder, STATE_NEW, 0);
	} else {
		struct statefile_found found = {};
		statefile_close_env(f);
		*f = c->to;
		f->in_order = false;
		(void)statefile_settle(f, &found);
		log_info("storage: compacted %s from %" PRIu64 " MB to %" PRIu64 " MB", f->path,
			size >> 20, statefile_size(f) >> 20);
	}
	free(c);
}
