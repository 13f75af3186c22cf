/* SPDX-License-Identifier: BSD-2-Clause */
/* statefile_impl: what statefile.c (files and their names), statefile_read.c and statefile_write.c
 * share. */
#ifndef DHT_DAEMON_STORE_STATEFILE_IMPL_H
#define DHT_DAEMON_STORE_STATEFILE_IMPL_H

#include <limits.h>
#include <lmdb.h>
#include <sys/stat.h>

#include "daemon/store/statefile.h"

#define STATE     "state"
#define STATE_NEW "state.new"

#define STATEFILE_FORMAT  1
#define STATEFILE_MAP_MAX ((size_t)1 << 46)

/* The key of the header record. Its value is STATEFILE_FORMAT (u16), the cluster's name, and a
 * transaction number (u64). Each transaction writes its own number there. If the meta page in use
 * has another number, LMDB is not seeing the newest transaction. */
static const char head_key[] = "f";
#define HEAD {sizeof(head_key) - 1, (void *)(uintptr_t)head_key}

struct statefile {
	char *cluster, *name, *self; /* `name` is the folder's path */
	int folder, lock;
	MDB_env *env;
	MDB_dbi dbi;
	MDB_stat stat; /* LMDB's statistics after the last transaction */
	char path[PATH_MAX];
	bool spent, is_new;    /* is_new: writes go to state.new */
	bool in_order;         /* keys arrive sorted, so MDB_APPEND can fill pages */
	struct statx own;      /* identity of our file named "state"; all zero: there was none */
	const char *condemned; /* why "state" has to be set aside; NULL: it need not be */
};

/* Sets f->path to the path of `name` in the folder. */
void statefile_path_to(struct statefile *f, const char *name);

/* If is_new is true, creates the file at f->path. Otherwise opens it, provided that it is valid and
 * belongs to this cluster. `flags` are passed to mdb_env_open(). */
int statefile_open_file(struct statefile *f, unsigned flags, bool is_new);
void statefile_close_env(struct statefile *f);

/* Writes the header record in this transaction. */
int statefile_put_head(const struct statefile *f, MDB_txn *txn);

/* Checks the file's structure, or only its meta pages (statepages.h). Returns 0, MDB_CORRUPTED if
 * it is damaged, or an errno value if it cannot be read now. Call it inside guard_run(). */
int statefile_check(const char *path, bool metas_only);

/* How many bytes of the file are in use. */
uint64_t statefile_used(const struct statefile *f);

#endif
