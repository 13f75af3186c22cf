/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/index.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/exitcode.h"
#include "base/sha256.h"
#include "sys/fd.h"
#include "sys/replace.h"
#include "session/input.h"
#include "session/lfs.h"
#include "session/session.h"
#include "session/sharer.h"
#include "list/pattern.h"
#include "list/sums_readers.h"
#include "list/user_cache.h"

#define WRITTEN_TOLD 10 /* most files that are named as open for writing */
#define PYTHON_CACHE "__pycache__"
#define ROUNDS       3 /* how often a file is read if it changes meanwhile */

const struct opt index_options[] = {
	{"exclude", 0, OPT_TEXTS, "GLOB", "exclude matching names; repeatable",
		offsetof(struct index_args, excludes), 0, 0, NULL},
	{"follow", 0, OPT_FLAG, NULL, "list the targets of symbolic links instead",
		offsetof(struct index_args, follows), 0, 0, NULL},
	{"save", 0, OPT_TEXT, "FILE", "write the list here instead of into FOLDER",
		offsetof(struct index_args, to), 0, 0, NULL},
	{"verify", 0, OPT_FLAG, NULL, "read every file, ignoring the hash cache",
		offsetof(struct index_args, verifies), 0, 0, NULL},
	{},
};

/* The file system of the last file that was found. */
struct disk {
	dev_t device;
	bool is_local; /* so user_cache_quick_key() is right for its files */
	struct volume volume;
};

struct index {
	struct console *console;
	const struct index_args *given;
	char folder[PATH_MAX]; /* without trailing slashes */
	char list[PATH_MAX];   /* where the list is written */
	struct stat old_list;  /* of the file that is there now; zeros: none */
	struct sums sums;      /* a file's size is SUMS_NO_SIZE until it is hashed */
	struct user_cache cache;
	struct disk disk;
	bool *was_cached; /* for each entry, whether take_cached() has completed it; or NULL */
	bool has_matched[OPTS_TEXTS_MAX]; /* for each --exclude */
	struct sums_readers readers;
	size_t files, left_out, written; /* written: files that are open for writing */
	size_t bytecode;                 /* files of Python that are left out of a release */
	bool has_git;                    /* a .git is left out of a release */
	uint64_t bytes;
	bool is_closed;                /* dht share shares the folder, and may not read all of it */
	char private_folder[PATH_MAX]; /* for the result */
};

static int unreadable(const struct index *x, const char *path, int error)
{
	return fault_set(&x->console->fault, EXIT_FAILED, "unreadable", NULL,
		"%s cannot be read: %s", path, strerror(error));
}

static const char *command_of(const struct index *x)
{
	return x->given->is_release ? "publish" : "index";
}

/* ---- Collecting ---- */

static int leave_out(struct index *x, const FTSENT *e, const char *why)
{
	console_warn(x->console, "%s is left out: %s", e->fts_path, why);
	x->left_out++;
	return 0;
}

static int take_link(struct index *x, const FTSENT *e, struct sums_entry *entry)
{
	char target[PATH_MAX];
	ssize_t len = readlink(e->fts_path, target, sizeof(target) - 1);

	if (len < 0)
		return unreadable(x, e->fts_path, errno);
	target[len] = '\0';
	if (!sums_stays_inside(entry->name, target))
		return leave_out(x, e, "the link is absolute, or may lead out of the folder");
	struct sums_entry link = {.name = entry->name, .target = target, .kind = SUMS_LINK};
	return sums_add(&x->sums, &link, &x->console->fault);
}

/* Whether dht may replace this file by a list: it is missing, or dht has written it. */
static bool is_own_list(const char *path)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT;
	bool is_own = sums_is_index_file(fd);
	close(fd);
	return is_own;
}

/* Whether the entry belongs to dht or to the file system, and not to the folder's contents. */
static bool is_bookkeeping(const struct index *x, const FTSENT *e, const char *name, bool is_folder)
{
	const struct stat *st = e->fts_statp;

	if (hidden_is_own(name))
		return true;
	if (is_folder)
		return strcmp(name, "lost+found") == 0 && st->st_uid == 0 &&
		       sums_access_of(st->st_mode) == SUMS_OWNER;
	if (strcmp(name, SUMS_NAME) == 0 || strcmp(name, SUMS_OTHER_NAME) == 0 ||
		strcmp(name, SUMS_PUBLISHED) == 0)
		return is_own_list(e->fts_path);
	return part_name_parse(name, NULL) ||
	       (e->fts_info == FTS_F && st->st_ino == x->old_list.st_ino &&
		       st->st_dev == x->old_list.st_dev);
}

/* Whether this is bytecode that Python checks by its source's mtime (PEP 552: the flags are 0). A
 * list keeps no times, so Python would write it anew on each machine. */
static bool is_stale_bytecode(const FTSENT *e)
{
	uint8_t header[8];

	if (e->fts_info != FTS_F || strcmp(e->fts_parent->fts_name, PYTHON_CACHE) != 0 ||
		fnmatch("*.pyc", e->fts_name, 0) != 0)
		return false;
	int fd = open(e->fts_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return false;
	bool has_hash = read(fd, header, sizeof(header)) == sizeof(header) &&
	                (header[4] == 1 || header[4] == 3);
	close(fd);
	return !has_hash;
}

static bool is_skipped(struct index *x, const FTSENT *e, const char *name)
{
	bool is_folder = e->fts_info == FTS_D || e->fts_info == FTS_DP || e->fts_info == FTS_DC;
	bool is_excluded = false;

	for (size_t i = 0; i < x->given->excludes.count; i++)
		if (pattern_matches(x->given->excludes.items[i], name, is_folder))
			is_excluded = x->has_matched[i] = true;
	if (is_excluded)
		return true;
	if (x->given->is_release && strcmp(e->fts_name, ".git") == 0) {
		if (!x->has_git)
			console_warn(x->console,
				"%s is left out, like every .git, because it may hold passwords",
				e->fts_path);
		x->has_git = true;
		return true;
	}
	if (x->given->is_release && is_stale_bytecode(e)) {
		x->bytecode++;
		return true;
	}
	return is_bookkeeping(x, e, name, is_folder);
}

/* Warns of a folder in which another program keeps its own state. */
static void warn_of_state(const struct index *x, const FTSENT *e, const char *name)
{
	bool is_in_cache = strcmp(e->fts_parent->fts_name, ".cache") == 0;

	if (strcmp(e->fts_name, is_in_cache ? "huggingface" : ".huggingface") == 0)
		console_warn(x->console,
			"%s is published too, and 'hf download' notes its times there, so each "
			"download makes a new release: to leave it out, use --exclude %s",
			e->fts_path, name);
}

static struct disk find_disk(const FTSENT *e)
{
	struct disk disk = {};
	struct stat st;
	int fd = open(e->fts_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0 && fstat(fd, &st) == 0)
		disk = (struct disk){st.st_dev,
			beneath_kind(fd) == BENEATH_LOCAL && beneath_place(fd) == 0,
			beneath_volume(fd)};
	fd_close(fd);
	return disk;
}

/* The fast path: completes the entry of a small local file that the cache knows, without opening
 * it. All other files are left to hash_all(), which also warns of writers. */
static void take_cached(struct index *x, const FTSENT *e, struct sums_entry *entry)
{
	const struct stat *st = e->fts_statp;

	if (st->st_dev != x->disk.device)
		x->disk = find_disk(e);
	const struct user_cache_key key = user_cache_quick_key(st, x->disk.volume);
	if (x->disk.is_local && st->st_size < USER_CACHE_MIN &&
		user_cache_find(&x->cache, &key, entry->sha256))
		entry->size = (uint64_t)st->st_size;
}

/* Adds one entry to the list. name is relative to the indexed folder. A folder is listed only if it
 * is private, or nothing in it is listed. Returns 0, or the exit status of the error. */
static int take_found(struct index *x, FTSENT *e, char *name)
{
	struct sums_entry entry = {.name = name, .size = SUMS_NO_SIZE, .kind = SUMS_FOLDER};
	struct fault *f = &x->console->fault;

	switch (e->fts_info) {
	case FTS_D:
		if (x->given->is_release)
			warn_of_state(x, e, name);
		e->fts_number = (long)x->sums.count;
		return 0;
	case FTS_DP:
		if (x->given->is_release && (size_t)e->fts_number == x->sums.count &&
			strcmp(e->fts_name, PYTHON_CACHE) == 0)
			return 0;
		entry.access = sums_access_of(e->fts_statp->st_mode);
		return (size_t)e->fts_number == x->sums.count || entry.access != SUMS_PUBLIC
		               ? sums_add(&x->sums, &entry, f)
		               : 0;
	case FTS_F:
		entry.kind = e->fts_statp->st_mode & S_IXUSR ? SUMS_EXECUTABLE : SUMS_FILE;
		entry.access = sums_access_of(e->fts_statp->st_mode);
		x->files++;
		if (!x->given->verifies)
			take_cached(x, e, &entry);
		return sums_add(&x->sums, &entry, f);
	case FTS_SL: return take_link(x, e, &entry);
	case FTS_SLNONE:
		return x->given->follows ? leave_out(x, e, "the link leads to nothing")
		                         : take_link(x, e, &entry);
	case FTS_DC: return leave_out(x, e, "it leads to a folder that it is in");
	case FTS_DNR:
	case FTS_ERR:
	case FTS_NS:
		unreadable(x, e->fts_path, e->fts_errno);
		fault_hint(f, "to leave it out, use --exclude");
		return f->status;
	default: return leave_out(x, e, "it is not a file, folder or link");
	}
}

static int visit_entry(void *index, FTSENT *e)
{
	struct index *x = index;
	char *name = e->fts_path + strlen(x->folder);

	if (e->fts_level > FTS_ROOTLEVEL) {
		name += *name == '/';
		if (is_skipped(x, e, name))
			return e->fts_info == FTS_D ? FILES_SKIP : 0;
		return take_found(x, e, name);
	}
	if (e->fts_info == FTS_D || e->fts_info == FTS_DP) {
		x->sums.top = sums_access_of(e->fts_statp->st_mode);
		return 0;
	}
	return unreadable(x, x->folder, e->fts_errno ? e->fts_errno : ENOTDIR);
}

static int collect(struct index *x)
{
	uint64_t selection = x->given->follows;

	for (size_t i = 0; i < x->given->excludes.count; i++)
		selection += checksum64(
			x->given->excludes.items[i], strlen(x->given->excludes.items[i]));
	user_cache_cover(&x->cache, x->folder, selection);
	int error = files_visit(x->folder, x->given->follows, visit_entry, x);
	if (error != 0 || x->console->fault.status != 0)
		return error != 0 ? unreadable(x, x->folder, error) : x->console->fault.status;
	for (size_t i = 0; i < x->given->excludes.count; i++)
		if (!x->has_matched[i])
			console_warn(x->console,
				"--exclude %s matches nothing: patterns are relative to %s",
				x->given->excludes.items[i], x->folder);
	if (x->bytecode > 0)
		console_warn(x->console,
			"%zu file%s of Python's bytecode %s left out, because each follower's "
			"Python would rewrite it: to keep bytecode, run python3 -m compileall -f "
			"--invalidation-mode checked-hash",
			x->bytecode, x->bytecode > 1 ? "s" : "", x->bytecode > 1 ? "are" : "is");
	if (x->files == 0 && !x->given->is_release)
		console_warn(x->console,
			"the list of %s names no file: dht fetch --delete would empty its copies",
			x->folder);
	return 0;
}

/* The mode and the hash of a cached file are from the same stat(). So if its entry is public, all
 * users could read those contents, and save() need not look at the file again. */
static void note_cached(struct index *x)
{
	x->was_cached = calloc(x->sums.count + 1, sizeof(*x->was_cached));
	for (size_t i = 0; x->was_cached && i < x->sums.count; i++)
		x->was_cached[i] = x->sums.entries[i].size != SUMS_NO_SIZE;
}

/* ---- Hashing ---- */

/* A file that has to be read, as it was before that. */
struct reading {
	struct sums_entry *entry;
	struct stamp stamp;
	struct user_cache_key key;
};

/* Fills in *r. Returns true if the cache has the file's hash, so that the entry is complete. */
static bool is_cached(struct index *x, const char *path, struct reading *r, bool is_first)
{
	struct stat st;

	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	bool is_there = (fd >= 0 ? fstat(fd, &st) : stat(path, &st)) == 0;
	if (fd >= 0 && is_there)
		r->key = user_cache_key(fd, &st);
	if (fd >= 0 && is_first && !r->key.may_find && beneath_writers(fd) == BENEATH_WRITTEN &&
		x->written++ < WRITTEN_TOLD)
		console_warn(x->console,
			"%s is open for writing, so dht share leaves it out: close it and %s "
			"again, or use --exclude",
			path, command_of(x));
	fd_close(fd);
	if (!is_there)
		return false;
	r->stamp = stamp_of(&st, 1);
	if (x->given->verifies || !user_cache_find(&x->cache, &r->key, r->entry->sha256))
		return false;
	r->entry->size = (uint64_t)st.st_size;
	return true;
}

/* Completes the entry. Returns false if the file has changed while it was read. */
static bool take_hash(struct index *x, const struct file *file, const struct reading *r)
{
	struct stat st;

	if (stat(file->path, &st) != 0)
		return false;
	struct stamp now = stamp_of(&st, 1);
	if (!stamp_equal(&now, &r->stamp))
		return false;
	memcpy(r->entry->sha256, file->hash.bytes, sizeof(r->entry->sha256));
	r->entry->size = file->size;
	user_cache_keep(&x->cache, &r->key, r->entry->sha256);
	return true;
}

/* Hashes the files that have no hash yet. One unreadable file fails the command, because a list
 * without it would be taken for the whole folder. readings has room for all files. */
static int hash_round(struct index *x, struct reading *readings, int round)
{
	struct fault *f = &x->console->fault;
	struct files files = {};
	char path[2 * PATH_MAX];

	for (size_t i = 0; i < x->sums.count && f->status == 0; i++) {
		struct sums_entry *e = &x->sums.entries[i];
		if (!sums_is_file(e) || e->size != SUMS_NO_SIZE)
			continue;
		snprintf(path, sizeof(path), "%s/%s", x->folder, e->name);
		readings[files.count] = (struct reading){.entry = e};
		if (is_cached(x, path, &readings[files.count], round == 1) ||
			files_add(&files, path, f) != 0)
			continue;
		files.items[files.count - 1].walked = true;
		files.items[files.count - 1].is_link = x->given->follows;
	}
	if (f->status == 0 && files.count > 0 && input_hash_files(&files, f) > 0)
		fault_set(f, EXIT_FAILED, "unreadable", "to leave them out, use --exclude",
			"no list is written, because files cannot be read");
	for (size_t i = 0; i < files.count && f->status == 0; i++)
		if (!take_hash(x, &files.items[i], &readings[i]) && round == ROUNDS)
			fault_set(f, EXIT_FAILED, "changing",
				"wait until it is written, or leave it out with --exclude",
				"no list is written, because %s keeps changing",
				files.items[i].path);
	files_free(&files);
	return f->status;
}

static int hash_all(struct index *x)
{
	struct reading *readings = calloc(x->files + 1, sizeof(*readings));
	int status = 0;

	if (!readings)
		return fault_no_memory(&x->console->fault);
	for (int round = 1; round <= ROUNDS && status == 0; round++)
		status = hash_round(x, readings, round);
	free(readings);
	if (x->written > WRITTEN_TOLD)
		console_warn(x->console, "%zu more files are open for writing",
			x->written - WRITTEN_TOLD);
	for (size_t i = 0; i < x->sums.count && status == 0; i++)
		x->bytes += sums_is_file(&x->sums.entries[i]) ? x->sums.entries[i].size : 0;
	return status;
}

/* ---- Writing ---- */

/* Decides where the list goes. It never replaces a file that is not a list of dht. */
static int choose_list(struct index *x)
{
	const char *to = x->given->to;
	struct stat st;
	bool is_folder = !to || (stat(to, &st) == 0 && S_ISDIR(st.st_mode));
	int len = snprintf(x->list, sizeof(x->list), "%s%s", to ? to : x->folder,
		is_folder ? "/" SUMS_NAME : "");

	if ((size_t)len + sizeof(SUMS_OTHER_NAME) > sizeof(x->list))
		return unreadable(x, to ? to : x->folder, ENAMETOOLONG);
	if (to && strcmp(to, "-") == 0)
		return fault_set(&x->console->fault, EXIT_USAGE, "usage", "give --save a file name",
			"the list cannot go to standard output, because its hash is printed there");
	if (is_folder && lstat(x->list, &st) == 0 && !is_own_list(x->list)) {
		console_note(x->console, "%s is not from dht %s, so it stays: the list is %s",
			x->list, command_of(x), SUMS_OTHER_NAME);
		strcpy(strrchr(x->list, '/') + 1, SUMS_OTHER_NAME);
	}
	if (lstat(x->list, &st) != 0)
		return 0;
	x->old_list = st;
	return S_ISREG(st.st_mode) && is_own_list(x->list)
	               ? 0
	               : fault_set(&x->console->fault, EXIT_FAILED, "file",
				 "remove it, or give --save another name",
				 "%s is not from dht %s, so it is not replaced", x->list,
				 command_of(x));
}

/* Adds the names of a list that a fetch has saved to the folder's record of such names. */
static void keep_fetched(const char *path, int list)
{
	const char *slash = strrchr(path, '/');
	char record[PATH_MAX + sizeof(HIDDEN_FORMER)], block[BUFSIZ];
	struct stat st, own;

	if (fgetxattr(list, SUMS_FETCHED, NULL, 0) < 0 || fstat(list, &st) != 0)
		return;
	snprintf(record, sizeof(record), "%.*s" HIDDEN_FORMER, slash ? (int)(slash - path) + 1 : 0,
		path);
	int fd = open(record, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
		st.st_mode & S_IROTH ? 0666 : 0600);
	if (fd < 0)
		return;
	/* The record is as private as the lists in it. A further name of it may be anywhere. */
	if (fstat(fd, &own) != 0 || own.st_nlink > 1 ||
		(!(st.st_mode & S_IROTH) && fchmod(fd, 0600) != 0)) {
		close(fd);
		return;
	}
	lseek(list, 0, SEEK_SET);
	for (ssize_t n;
		(n = read(list, block, sizeof(block))) > 0 && write(fd, block, (size_t)n) == n;)
		continue;
	close(fd);
}

/* Looks at the list that is there. Returns true if it has this hash already. */
static bool check_old_list(const struct index *x, const struct dht_hash *hash)
{
	int fd = open(x->list, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct dht_hash old;

	if (fd < 0)
		return false;
	bool is_same = dht_hash_fd(fd, &old) == 0 && memcmp(old.bytes, hash->bytes, hash->len) == 0;
	if (is_same)
		sums_readers_apply(&x->readers, fd);
	else
		keep_fetched(x->list, fd);
	close(fd);
	return is_same;
}

/* Replaces the list atomically. Returns 0, or an errno. */
static int replace_list(
	const struct index *x, const char *text, size_t len, const struct dht_hash *hash)
{
	const char *path = x->list;
	char part[PATH_MAX];
	struct replace r = {.folder = AT_FDCWD, .name = path, .temp = part, .sync = true};
	struct stat st;

	if (check_old_list(x, hash))
		return 0;
	if (!part_name_format(part, sizeof(part), path, PART_INDEX, hash->bytes, 0))
		return ENAMETOOLONG;
	replace_open(&r, x->readers.mode);
	/* This list names the user's own files, so dht fetch --delete must not go by it. */
	if (r.fd >= 0 && fstat(r.fd, &st) == 0)
		(void)fsetxattr(r.fd, SUMS_INDEXED, &st.st_ino, sizeof(st.st_ino), 0);
	sums_readers_apply(&x->readers, r.fd);
	if (replace_stream(&r))
		(void)fwrite(text, 1, len, r.file);
	return replace_finish(&r);
}

static int save(struct index *x, struct dht_hash *hash)
{
	struct fault *f = &x->console->fault;
	struct sha256_ctx state;
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	int error = 0;

	int folder = open(x->folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
	sums_readers_find(&x->readers, &x->sums, folder, x->given->to != NULL, x->was_cached);
	fd_close(folder);
	if (out)
		sums_write(&x->sums, out);
	if (!out || (ferror(out) | fclose(out)))
		error = ENOMEM;
	if (error == 0 && len > SUMS_BYTES_MAX)
		error = EFBIG;
	if (error == 0) {
		sha256_init(&state);
		sha256_update(&state, len, (const uint8_t *)text);
		sha256_result(&state, hash->bytes);
		error = replace_list(x, text, len, hash);
	}
	if (error != 0)
		fault_set(f, fault_file_status(error), "file",
			x->given->to ? NULL : "to write the list elsewhere, use --save",
			"cannot write %s: %s", x->list, strerror(error));
	free(text);
	return f->status;
}

/* ---- Whether other machines can fetch it ---- */

/* is_above: the path is above the one that the user has named, so it may have to stay closed. */
static void warn_closed(struct index *x, const char *path, size_t count, bool is_above)
{
	char more[40] = "";

	x->is_closed = true;
	if (count > 1)
		snprintf(more, sizeof(more), " and %zu more", count - 1);
	console_warn(x->console,
		"dht share may not read %s%s, so other machines cannot fetch all files: %s; then "
		"%s again",
		path, more,
		is_above ? "move the files out of that folder"
			 : "leave it out with --exclude, let the group _dht-share read it (chgrp, "
			   "chmod g+rX), or, if it is no secret, use chmod a+rX",
		command_of(x));
}

/* Notes a closed folder above a shared path that the list calls public. name: what the list calls
 * it, or ".". */
static void note_private(struct index *x, const char *path, const char *name)
{
	struct folders_top top;
	int fd = sums_looks_public(&x->sums, name) ? sharer_find(path, &top) : -1;

	if (fd >= 0)
		sharer_find_private(&top, path, x->private_folder);
	fd_close(fd);
}

/* Returns whether dht share offers the path, and warns if it does not. */
static bool check_shared(struct index *x, const char *path, struct sharer_user *user)
{
	struct folders_top top;
	char closed[PATH_MAX], real[PATH_MAX];
	int fd = sharer_find(path, &top);

	if (fd < 0) {
		console_warn(x->console,
			"%s is not shared by a running dht share, so other machines cannot fetch "
			"it yet: see ADDING A FOLDER in dht-cluster(7)",
			path);
		return false;
	}
	*user = sharer_user_of(fd);
	close(fd);
	if (sharer_find_closed(user, &top, path, closed) == 0)
		return true;
	warn_closed(x, closed, 1, realpath(path, real) && strcmp(real, closed) != 0);
	return false;
}

/* Returns whether dht share may read all entries, and warns if not. */
static bool check_entries(struct index *x, const struct sharer_user *user)
{
	char path[2 * PATH_MAX], first[2 * PATH_MAX];
	size_t count = 0;

	for (size_t i = 0; i < x->sums.count; i++) {
		if (x->sums.entries[i].access == SUMS_PUBLIC)
			continue;
		snprintf(path, sizeof(path), "%s/%s", x->folder, x->sums.entries[i].name);
		if (sharer_is_shut_out(user, path) && count++ == 0)
			memcpy(first, path, sizeof(first));
	}
	if (count > 0)
		warn_closed(x, first, count, false);
	return count == 0;
}

/* dht share follows no link, so with --follow each file has to be in a shared folder itself.
 * Returns whether all is still offered. A target may be private even if the folder is not shared.
 */
static bool check_targets(struct index *x, bool is_offered)
{
	char path[2 * PATH_MAX], top[PATH_MAX], real[PATH_MAX];
	struct sharer_user user;

	if (!x->given->follows || !realpath(x->folder, top))
		return is_offered;
	for (const struct sums_entry *e = x->sums.entries; e < x->sums.entries + x->sums.count;
		e++) {
		snprintf(path, sizeof(path), "%s/%s", top, e->name);
		if (!sums_is_file(e) || !realpath(path, real) || strcmp(real, path) == 0)
			continue;
		note_private(x, real, e->name);
		if (is_offered && !check_shared(x, real, &user)) {
			x->is_closed = true;
			is_offered = false;
		}
	}
	return is_offered;
}

/* ---- All steps ---- */

static int check_and_save(struct index *x, struct index_result *r)
{
	struct sharer_user user;
	struct stat st;

	note_private(x, x->folder, ".");
	bool is_offered = check_targets(
		x, check_shared(x, x->folder, &user) && check_entries(x, &user));
	r->lfs_pointers = lfs_warn_of_pointers(x->console, x->folder, &x->sums);
	r->is_withheld = x->is_closed || x->written > 0;
	strcpy(r->private_folder, x->private_folder);
	if (x->given->approve && x->given->approve(x->given->arg, r) != 0)
		return x->console->fault.status;
	/* A fetched copy has no such folder above it, so its own top has to be closed. */
	if (*x->private_folder && x->sums.top == SUMS_PUBLIC && stat(x->private_folder, &st) == 0)
		r->sums.top = x->sums.top = sums_access_of(st.st_mode);
	if (access(x->list, F_OK) != 0) /* another command may have written it during the hashing */
		strcpy(r->made, x->list);
	if (save(x, &r->hash) != 0)
		return x->console->fault.status;
	if (is_offered && !check_shared(x, x->list, &user) && x->is_closed)
		r->is_withheld = true;
	return 0;
}

int index_write(struct console *c, const struct index_args *given, const char *folder,
	struct index_result *out)
{
	struct index x = {.console = c, .given = given};
	size_t len = strlen(folder);

	*out = (struct index_result){};
	while (len > 1 && folder[len - 1] == '/')
		len--;
	if (len == 0 || len >= sizeof(x.folder))
		return unreadable(&x, folder, len ? ENAMETOOLONG : ENOENT);
	memcpy(x.folder, folder, len);
	/* The list is as private as its files, whatever the umask. */
	umask(0022);
	int status = choose_list(&x);
	if (status == 0)
		status = collect(&x);
	if (status == 0) {
		sums_sort(&x.sums);
		note_cached(&x);
		status = hash_all(&x);
	}
	*out = (struct index_result){{.len = 32}, x.sums, x.files, x.left_out, .bytes = x.bytes};
	if (status == 0)
		status = check_and_save(&x, out);
	free(x.was_cached);
	user_cache_fini(&x.cache);
	return status;
}
