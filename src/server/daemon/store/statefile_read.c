/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/statefile_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/log/log.h"
#include "daemon/store/statepages.h"
#include "sys/guard.h"

#define KEY_MAX 511 /* LMDB's limit */

/* ---- Checking ---- */

int statefile_check(const char *path, bool metas_only)
{
	const char *why = NULL;
	struct stat st = {};
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno;
	void *bytes = fstat(fd, &st) == 0 && st.st_size > 0
	                      ? mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0)
	                      : MAP_FAILED;
	close(fd);
	if (bytes == MAP_FAILED)
		return st.st_size ? errno : MDB_CORRUPTED;
	why = statepages_fault(bytes, (size_t)st.st_size, metas_only);
	munmap(bytes, (size_t)st.st_size);
	if (why)
		log_debug("storage: the state file is damaged: %s", why);
	return why ? MDB_CORRUPTED : 0;
}

/* ---- Reading ---- */

struct reading {
	struct statefile *f;
	MDB_txn *txn;
	MDB_cursor *cursor;
	MDB_val first, last;
	statefile_pair *pair;
	void *arg;
	int err;
};

/* Copies the pair, and runs the callback with the crash guard off: a crash in the callback must not
 * be mistaken for damage in the file. */
static void give(const struct reading *r, const MDB_val *key, const MDB_val *value)
{
	uint8_t k[KEY_MAX], v[STATEFILE_VALUE_MAX];
	size_t key_len = key->mv_size < sizeof(k) ? key->mv_size : sizeof(k);
	size_t value_len = value->mv_size < sizeof(v) ? value->mv_size : sizeof(v);

	memcpy(k, key->mv_data, key_len);
	memcpy(v, value->mv_data, value_len);
	struct guard_pause p = guard_pause();
	r->pair(r->arg, (struct span){k, key_len}, (struct span){v, value_len});
	guard_resume(p);
}

/* A damaged tree may have a cycle or misplaced keys. So fail if there are more pairs than the
 * tree's count, or if a key is not greater than the one before. */
static int each(const struct reading *r)
{
	MDB_cursor *c = r->cursor;
	MDB_txn *txn = r->txn;
	MDB_dbi dbi = r->f->dbi;
	MDB_val key = r->first, value, before;
	MDB_stat stat;
	int err = mdb_stat(txn, dbi, &stat);

	if (!err)
		err = mdb_cursor_get(c, &key, &value, key.mv_size ? MDB_SET_RANGE : MDB_FIRST);
	for (size_t n = 0; !err; n++) {
		if (r->last.mv_size && mdb_cmp(txn, dbi, &key, &r->last) >= 0)
			return 0;
		if (n > stat.ms_entries || (n > 0 && mdb_cmp(txn, dbi, &key, &before) <= 0))
			return MDB_CORRUPTED;
		before = key;
		if (key.mv_size != sizeof(head_key) - 1 ||
			memcmp(key.mv_data, head_key, key.mv_size) != 0)
			give(r, &key, &value);
		err = mdb_cursor_get(c, &key, &value, MDB_NEXT);
	}
	return err == MDB_NOTFOUND ? 0 : err;
}

static void run_reading(void *arg)
{
	struct reading *r = arg;

	r->err = mdb_txn_begin(r->f->env, NULL, MDB_RDONLY, &r->txn);
	if (!r->err)
		r->err = mdb_cursor_open(r->txn, r->f->dbi, &r->cursor);
	if (!r->err)
		r->err = each(r);
}

int statefile_each(
	struct statefile *f, struct span first, struct span last, statefile_pair *pair, void *arg)
{
	struct reading r = {
		.f = f,
		.first = {first.len, (void *)(uintptr_t)first.p},
		.last = {last.len, (void *)(uintptr_t)last.p},
		.pair = pair,
		.arg = arg,
	};

	int err = guard_run(run_reading, &r) ? r.err : MDB_CORRUPTED;
	/* Clean up even after the guard has caught a crash. Damage can be hit many times, and must
	 * not leak memory each time. */
	if (r.cursor)
		mdb_cursor_close(r.cursor);
	if (r.txn)
		mdb_txn_abort(r.txn);
	return err;
}

uint64_t statefile_count(const struct statefile *f)
{
	/* Do not count the header record. */
	return f->stat.ms_entries > 0 ? f->stat.ms_entries - 1 : 0;
}

uint64_t statefile_used(const struct statefile *f)
{
	const MDB_stat *s = &f->stat;

	return (s->ms_branch_pages + s->ms_leaf_pages + s->ms_overflow_pages) *
	       (uint64_t)s->ms_psize;
}

struct checking {
	const char *path;
	int err;
};

static void run_checking(void *arg)
{
	struct checking *c = arg;

	c->err = statefile_check(c->path, false);
}

bool statefile_is_whole(const struct statefile *f)
{
	struct checking c = {.path = f->path};

	return guard_run(run_checking, &c) && c.err != MDB_CORRUPTED;
}

/* Returns how many bytes of the file are in the page cache, or 0 if that is unknown. */
static uint64_t bytes_in_memory(int fd)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE), pages;
	uint64_t bytes = 0;
	struct stat st;

	if (fstat(fd, &st) != 0 || st.st_size <= 0)
		return 0;
	pages = ((size_t)st.st_size + page - 1) / page;
	unsigned char *there = malloc(pages);
	void *map = mmap(NULL, pages * page, PROT_READ, MAP_SHARED, fd, 0);
	if (there && map != MAP_FAILED && mincore(map, pages * page, there) == 0)
		for (size_t i = 0; i < pages; i++)
			bytes += (there[i] & 1) * page;
	if (map != MAP_FAILED)
		munmap(map, pages * page);
	free(there);
	return bytes;
}

bool statefile_is_in_memory(const struct statefile *f)
{
	mdb_filehandle_t fd;

	return mdb_env_get_fd(f->env, &fd) == 0 && bytes_in_memory(fd) >= statefile_used(f);
}

void statefile_want(const struct statefile *f)
{
	mdb_filehandle_t fd;

	if (f->env && mdb_env_get_fd(f->env, &fd) == 0)
		(void)posix_fadvise(fd, 0, 0, POSIX_FADV_WILLNEED);
}
