/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/statefile_impl.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/fd.h"
#include "sys/guard.h"

#define MAP_MIN ((size_t)64 << 20)

#define ASIDE_MAX 9

/* Our own error codes, in addition to LMDB's. check_head() returns FOREIGN for another cluster's
 * file and NEWER for a newer format; look() returns EMPTY for a file of 0 bytes. */
enum { FOREIGN = -1, NEWER = -2, EMPTY = -3 };

const char *statefile_error(int error)
{
	switch (error) {
	case EWOULDBLOCK: return "another dhtd uses it";
	case EEXIST:
		return "cannot rename the unusable file, as state.aside-1 to -9 all exist: move "
		       "some away";
	case ENOMEM:
		return "Cannot allocate memory: raise the process's limit (LimitDATA=, LimitAS=), "
		       "or add memory";
	case EROFS:
		return "Read-only file system: remount it, or, if the service's sandbox protects "
		       "it, add it to ReadWritePaths= with 'systemctl edit dht'";
	default: return mdb_strerror(error);
	}
}

/* Classifies an error from opening the file. If the file itself is unusable and has to be renamed
 * (set aside), returns the reason. Returns NULL if the cause lies elsewhere and may be
 * temporary. */
static const char *verdict(int err)
{
	switch (err) {
	case FOREIGN: return "it belongs to another cluster";
	case EMPTY: return "it is empty";
	case NEWER: return "it has the format of a newer dhtd";
	default: return err < 0 || err == EINVAL || err == EOVERFLOW ? "it is damaged" : NULL;
	}
}

/* ---- File identity ---- */

/* Reads a file's identity. Inode numbers are reused quickly, so it includes the birth time, if the
 * file system has one. Returns 0 or an errno value. */
static int identify(int at, const char *name, int flags, struct statx *id)
{
	return statx(at, name, flags, STATX_INO | STATX_SIZE | STATX_BTIME, id) == 0 ? 0 : errno;
}

static int identify_env(MDB_env *env, struct statx *id)
{
	mdb_filehandle_t fd;
	int err = mdb_env_get_fd(env, &fd);

	return err ? err : identify(fd, "", AT_EMPTY_PATH, id);
}

static bool is_same_file(const struct statx *a, const struct statx *b)
{
	return a->stx_ino == b->stx_ino && a->stx_dev_major == b->stx_dev_major &&
	       a->stx_dev_minor == b->stx_dev_minor && a->stx_btime.tv_sec == b->stx_btime.tv_sec &&
	       a->stx_btime.tv_nsec == b->stx_btime.tv_nsec;
}

/* ---- Opening ---- */

void statefile_close_env(struct statefile *f)
{
	if (f->env)
		mdb_env_close(f->env);
	f->env = NULL;
}

static void on_assert(MDB_env *, const char *)
{
	guard_leave();
}

static size_t map_size(const char *path)
{
	struct stat st;
	size_t size = MAP_MIN;

	if (stat(path, &st) == 0)
		while (size < (size_t)st.st_size + (size_t)st.st_size / 4 &&
			size < STATEFILE_MAP_MAX)
			size *= 2;
	return size;
}

/* Locks the state file too, because somebody may have deleted the folder's lock file as stale. */
static int lock_env(MDB_env *env)
{
	mdb_filehandle_t fd;
	int err = mdb_env_get_fd(env, &fd);

	return err || flock(fd, LOCK_EX | LOCK_NB) == 0 ? err : errno;
}

static int open_env(struct statefile *f, unsigned flags)
{
	int err = mdb_env_create(&f->env);

	if (!err)
		err = mdb_env_set_mapsize(f->env, map_size(f->path));
	if (!err)
		err = mdb_env_set_assert(f->env, on_assert);
	if (!err)
		err = mdb_env_open(
			f->env, f->path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS | flags, 0600);
	if (!err && !(flags & MDB_RDONLY))
		err = lock_env(f->env);
	return err;
}

int statefile_put_head(const struct statefile *f, MDB_txn *txn)
{
	uint8_t head[2 + NAME_MAX + 8];
	size_t len = strlen(f->cluster);
	MDB_val key = HEAD, value = {2 + len + 8, head};

	store_be16(head, STATEFILE_FORMAT);
	memcpy(head + 2, f->cluster, len);
	store_be64(head + 2 + len, mdb_txn_id(txn));
	return mdb_put(txn, f->dbi, &key, &value, 0);
}

static int check_head(const struct statefile *f, const MDB_val *value, uint64_t transaction)
{
	const uint8_t *p = value->mv_data;
	size_t len = strlen(f->cluster);

	if (value->mv_size < 2)
		return MDB_CORRUPTED;
	if (load_be16(p) != STATEFILE_FORMAT)
		return NEWER;
	if (value->mv_size != 2 + len + 8 || memcmp(p + 2, f->cluster, len) != 0)
		return FOREIGN;
	return load_be64(p + 2 + len) == transaction ? 0 : MDB_CORRUPTED;
}

struct opening {
	struct statefile *f;
	unsigned flags;
	bool is_new;
	int err;
};

/* Writes the header record of a new file, or validates that of an existing one. */
static int begin(struct opening *o, MDB_txn *txn)
{
	struct statefile *f = o->f;
	MDB_val key = HEAD, value;
	int err = mdb_dbi_open(txn, NULL, 0, &f->dbi);

	if (!err && o->is_new)
		err = statefile_put_head(f, txn);
	else if (!err)
		err = mdb_get(txn, f->dbi, &key, &value) == 0
		              ? check_head(f, &value, mdb_txn_id(txn))
		              : MDB_CORRUPTED;
	return err ? err : mdb_stat(txn, f->dbi, &f->stat);
}

static void run_opening(void *arg)
{
	struct opening *o = arg;
	struct statefile *f = o->f;
	MDB_txn *txn;

	o->err = o->is_new ? 0 : statefile_check(f->path, true);
	if (!o->err)
		o->err = open_env(f, o->flags);
	if (!o->err)
		o->err = mdb_txn_begin(f->env, NULL, o->is_new ? 0 : MDB_RDONLY, &txn);
	if (o->err)
		return;
	o->err = begin(o, txn);
	if (o->err)
		mdb_txn_abort(txn);
	else
		o->err = mdb_txn_commit(txn);
}

int statefile_open_file(struct statefile *f, unsigned flags, bool is_new)
{
	struct opening o = {.f = f, .flags = flags, .is_new = is_new};

	if (!guard_run(run_opening, &o)) {
		/* LMDB was interrupted in an unknown state, so closing the file is not safe. Leak
		 * it. */
		f->env = NULL;
		return MDB_CORRUPTED;
	}
	if (o.err)
		statefile_close_env(f);
	return o.err;
}

void statefile_path_to(struct statefile *f, const char *name)
{
	snprintf(f->path, sizeof(f->path), "%s/%s", f->name, name);
}

/* LMDB keeps its transaction buffers and the mapped pages as long as the file is open, so close and
 * reopen it. If the file was deleted or replaced meanwhile, we must not write to what is there now.
 * LMDB would recreate a deleted file, which could get the same inode number once the old one is
 * closed. So check the name first, and hold a descriptor of the old file until the reopening is
 * done. */
int statefile_forget(struct statefile *f)
{
	struct statx before, now;

	if (statefile_is_spent(f))
		return 0;
	int held = open(f->path, O_PATH | O_CLOEXEC);
	int err = held < 0 ? errno : statefile_find(f);
	if (!err)
		err = identify_env(f->env, &before);
	if (!err) {
		statefile_close_env(f);
		err = statefile_open_file(f, 0, false);
	}
	if (!err)
		err = identify_env(f->env, &now);
	if (!err && !is_same_file(&before, &now))
		err = ENOENT;
	fd_close(held);
	f->spent = err != 0;
	return err;
}

/* ---- Renaming unusable files ---- */

/* Renames the file or, if `stays` is true, makes a hard link to it. A failed link falls back to
 * renaming, because some file systems have no hard links, and a folder cannot have one. */
static int rename_to(int folder, const char *name, const char *to, bool stays)
{
	if (stays && linkat(folder, name, folder, to, 0) == 0)
		return 0;
	if (stays && errno == EEXIST)
		return EEXIST;
	return renameat2(folder, name, folder, to, RENAME_NOREPLACE) == 0 ? 0 : errno;
}

int statefile_set_aside(
	int folder, const char *name, const char *why, bool stays, struct statefile_found *found)
{
	char to[sizeof(found->name)];
	int err = EEXIST;

	for (int i = 1; err == EEXIST && i <= ASIDE_MAX; i++) {
		snprintf(to, sizeof(to), "%s.aside-%d", name, i);
		err = rename_to(folder, name, to, stays);
	}
	if (err)
		return err;
	found->aside = true;
	memcpy(found->name, to, sizeof(to));
	snprintf(found->why, sizeof(found->why), "%s", why);
	return 0;
}

/* Records the identity of the open file, which is now named "state", so that we recognise it
 * later. */
static void own(struct statefile *f)
{
	if (identify_env(f->env, &f->own) != 0)
		f->own = (struct statx){};
}

/* Prepares for renaming the new file to "state". Our own old file may be overwritten, unless it is
 * marked as unusable (statefile_condemn()). Such a file, and one that is not ours, is set aside. */
static int clear_place(struct statefile *f, struct statefile_found *found)
{
	struct statx id;
	int err = identify(f->folder, STATE, AT_SYMLINK_NOFOLLOW, &id);

	if (err || id.stx_size == 0)
		return err == ENOENT ? 0 : err;
	const char *why = is_same_file(&id, &f->own)
	                          ? f->condemned
	                          : "it appeared while dhtd was writing a new state file";
	return why ? statefile_set_aside(f->folder, STATE, why, true, found) : 0;
}

int statefile_settle(struct statefile *f, struct statefile_found *found)
{
	if (!f->is_new || statefile_is_spent(f))
		return 0;
	int err = clear_place(f, found);
	if (err)
		return err;
	if (renameat(f->folder, STATE_NEW, f->folder, STATE) != 0)
		return errno;
	f->is_new = false;
	f->condemned = NULL;
	statefile_path_to(f, STATE);
	own(f);
	if (fsync(f->folder) == 0)
		return 0;
	/* Syncing the folder failed, so it is unknown whether the next start would find the old
	 * file or the new one. Retrying fsync would not help. */
	f->spent = true;
	return errno;
}

/* ---- The folder ---- */

static void leave_folder(struct statefile *f)
{
	fd_close(f->lock);
	fd_close(f->folder);
	f->lock = f->folder = -1;
}

/* Opens and locks the folder. Our address goes into the lock file, so that another server can
 * report who holds the lock. */
static int take_folder(struct statefile *f)
{
	const struct flock all = {.l_type = F_WRLCK};

	f->folder = open(f->name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (f->folder < 0)
		return errno;
	statefile_path_to(f, "lock");
	f->lock = openat(f->folder, "lock", O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (f->lock < 0 || fcntl(f->lock, F_OFD_SETLK, &all) != 0)
		return errno;
	if (ftruncate(f->lock, 0) == 0)
		dprintf(f->lock, "%s\n", f->self);
	return 0;
}

static void read_owner(const struct statefile *f, char owner[static STATEFILE_OWNER_MAX])
{
	ssize_t len = f->lock < 0 ? 0 : pread(f->lock, owner, STATEFILE_OWNER_MAX - 1, 0);

	owner[len > 0 ? len : 0] = '\0';
	owner[strcspn(owner, "\n")] = '\0';
	if (strcmp(owner, f->self) == 0)
		owner[0] = '\0';
}

static struct statefile *make(const char *folder, const char *cluster, const char *self)
{
	struct statefile *f = calloc(1, sizeof(*f));

	assert(strlen(cluster) <= NAME_MAX);
	if (!f)
		return NULL;
	f->folder = f->lock = -1;
	f->cluster = strdup(cluster);
	f->name = strdup(folder);
	f->self = strdup(self);
	if (f->cluster && f->name && f->self)
		return f;
	statefile_close(f);
	return NULL;
}

/* Checks the state file before it is opened; ENOENT means that there is none. Only a regular file
 * is accepted, because opening a FIFO would block. */
static int look(const struct statefile *f)
{
	struct stat st;

	if (fstatat(f->folder, STATE, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return errno;
	if (!S_ISREG(st.st_mode))
		return MDB_CORRUPTED;
	return st.st_size ? 0 : EMPTY;
}

/* Creates the file as state.new, and renames it after its first commit. So a file named "state" is
 * never a half-created one. */
static int make_file(struct statefile *f, struct statefile_found *found)
{
	statefile_path_to(f, STATE_NEW);
	f->is_new = true;
	int err = statefile_open_file(f, 0, true);
	return err ? err : statefile_settle(f, found);
}

static int open_or_make(struct statefile *f, struct statefile_found *found)
{
	unlinkat(f->folder, STATE_NEW, 0);
	statefile_path_to(f, STATE);
	int err = look(f);
	if (!err)
		err = statefile_open_file(f, 0, false);
	if (!err) {
		own(f);
		return fsync(f->folder) == 0 ? 0 : errno;
	}
	const char *why = verdict(err);
	if (why)
		err = statefile_set_aside(f->folder, STATE, why, false, found);
	return !err || err == ENOENT ? make_file(f, found) : err;
}

/* Returns the path that an error message should name: the folder, or for a permission error the
 * file. Somebody may have copied the file, with the wrong owner, into a folder whose permissions
 * are right. */
static const char *place_of(const struct statefile *f, const char *folder, int err)
{
	return f && (err == EACCES || err == EPERM) && f->path[0] ? f->path : folder;
}

static void say_fault(struct statefile_found *found, const char *place, int err)
{
	snprintf(found->fault, sizeof(found->fault), "%.200s: %s", place, statefile_error(err));
	found->out_of_memory = err == ENOMEM;
}

struct statefile *statefile_open(
	const char *folder, const char *cluster, const char *self, struct statefile_found *found)
{
	struct statefile *f = make(folder, cluster, self);
	int err = f ? take_folder(f) : ENOMEM;

	*found = (struct statefile_found){};
	if (err == EWOULDBLOCK)
		read_owner(f, found->owner);
	if (!err)
		err = open_or_make(f, found);
	if (!err)
		return f;
	say_fault(found, place_of(f, folder, err), err);
	statefile_close(f);
	return NULL;
}

struct statefile *statefile_retire(
	const char *folder, const char *self, struct statefile_found *found)
{
	struct statefile *f = make(folder, "", self);
	struct stat st;

	*found = (struct statefile_found){};
	if (!f)
		return NULL;
	int err = take_folder(f);
	bool taken = !err;
	if (taken)
		err = statefile_set_aside(f->folder, STATE,
			"nothing is written while storage.mode is \"off\"", false, found);
	if (!err && fsync(f->folder) != 0)
		err = errno;
	statefile_path_to(f, STATE);
	/* It is no error if the file belongs to another user or server. */
	if (err && err != EACCES && err != EWOULDBLOCK && lstat(f->path, &st) == 0)
		snprintf(found->fault, sizeof(found->fault), "%s", statefile_error(err));
	if (taken)
		return f;
	statefile_close(f);
	return NULL;
}

bool statefile_is_used(const struct statefile *f)
{
	struct flock lock = {.l_type = F_RDLCK};

	return f->lock >= 0 && fcntl(f->lock, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

struct statefile *statefile_peek(
	const char *folder, const char *cluster, struct statefile_found *found)
{
	struct statefile *f = make(folder, cluster, "");

	*found = (struct statefile_found){};
	if (f)
		f->folder = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (!f || f->folder < 0) {
		say_fault(found, folder, errno);
		statefile_close(f);
		return NULL;
	}
	f->lock = openat(f->folder, "lock", O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	statefile_path_to(f, STATE);
	bool used = statefile_is_used(f);
	int err = look(f);
	if (!err)
		err = statefile_open_file(f, MDB_RDONLY, false);
	if (!err && !used)
		return f;
	/* A file that another process is writing may look damaged, but its cluster name is
	 * reliable. */
	const char *why = !used || err == FOREIGN ? verdict(err) : NULL;
	if (why)
		snprintf(found->why, sizeof(found->why), "%s", why);
	else if (!used && err != ENOENT)
		say_fault(found, folder, err);
	statefile_close(f);
	return NULL;
}

void statefile_condemn(struct statefile *f, const char *why)
{
	f->condemned = why;
	f->spent = true;
}

void statefile_close(struct statefile *f)
{
	if (!f)
		return;
	statefile_close_env(f);
	leave_folder(f);
	free(f->name);
	free(f->cluster);
	free(f->self);
	free(f);
}

bool statefile_is_spent(const struct statefile *f)
{
	return f->spent || !f->env;
}

int statefile_find(struct statefile *f)
{
	struct statx ours, named;

	if (statefile_is_spent(f))
		return 0;
	int err = identify_env(f->env, &ours);
	if (!err)
		err = identify(AT_FDCWD, f->path, 0, &named);
	if (!err && !is_same_file(&ours, &named))
		err = ENOENT;
	f->spent = err != 0;
	return err;
}

int statefile_renew(struct statefile *f)
{
	statefile_close_env(f);
	leave_folder(f);
	int err = take_folder(f);
	if (!err && unlinkat(f->folder, STATE_NEW, 0) != 0 && errno != ENOENT)
		err = errno;
	statefile_path_to(f, STATE_NEW);
	if (!err)
		err = statefile_open_file(f, 0, true);
	f->spent = err != 0;
	f->is_new = true;
	return err;
}

bool statefile_is_settled(const struct statefile *f)
{
	return !f->is_new && !statefile_is_spent(f);
}

uint64_t statefile_size(const struct statefile *f)
{
	struct stat st;

	return stat(f->path, &st) == 0 ? (uint64_t)st.st_size : 0;
}
