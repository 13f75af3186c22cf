/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/assemble.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "folder/hidden.h"
#include "list/file_hash.h"
#include "share/follow/job.h"
#include "share/follow/links.h"
#include "sys/clock.h"
#include "sys/replace.h"
#include "tools/session/files.h"

struct assembly {
	const struct store *store;
	const char *const *options;
	struct fault *fault;
	const struct record *record;
	struct store_name name;
	char hash[65];            /* of the list */
	char list[PART_NAME_MAX]; /* its file until the release is whole */
	struct sums sums;
};

static int file_fault(const struct store *s, const char *name, struct fault *f)
{
	return fault_set(f, fault_file_status(errno), "file", NULL, "%s/" STORE_RELEASES "/%s: %s",
		s->path, name, strerror(errno));
}

/* ---- Marks ---- */

static int by_latest(const void *a, const void *b)
{
	struct stat x = {0}, y = {0};

	(void)stat(*(char *const *)a, &x);
	(void)stat(*(char *const *)b, &y);
	uint64_t x_us = clock_us_of(x.st_mtim), y_us = clock_us_of(y.st_mtim);
	return (x_us < y_us) - (x_us > y_us);
}

/* Finds the releases with this kind of mark, the latest first. Their numbers would not tell that
 * in a folder that has moved to another channel. The caller frees *out. */
static size_t find_marked(const char *kind, struct store_name **out)
{
	glob_t found = {0};
	size_t count = 0;

	*out = NULL;
	if (glob(store_mark(&(struct store_name){"*"}, kind).text, 0, NULL, &found) == 0 &&
		(*out = calloc(found.gl_pathc, sizeof(**out)))) {
		qsort(found.gl_pathv, found.gl_pathc, sizeof(char *), by_latest);
		for (char **path = found.gl_pathv; *path; path++)
			count += store_parse_name(*path + 1, strlen(*path) - strlen(kind) - 2,
					 &(*out)[count]) != 0;
	}
	globfree(&found);
	return count;
}

static int read_list(const struct store *s, const char *path, struct sums *out, struct fault *f)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return file_fault(s, path, f);
	int status = sums_read(out, fd, "the release's list", f);
	close(fd);
	return status;
}

/* ---- Removing ---- */

enum pruning {
	PRUNE_BEGIN,  /* what the list lacks, except for partial files that it can use */
	PRUNE_FINISH, /* all that the list lacks; what stays is synced */
	PRUNE_TRACES, /* what dht fetch has added */
	PRUNE_OWN,    /* that, and what the list has */
};

struct pruner {
	enum pruning what;
	const struct sums *sums;
	size_t top_len;
	mode_t umask;
	struct links links;
	int error;
};

static bool names_listed_hash(const struct sums *sums, const char *name)
{
	uint8_t sha256[32];

	for (; strlen(name) >= 2 * sizeof(sha256); name++)
		if (hex_decode(name, 2 * sizeof(sha256), sha256, sizeof(sha256)) > 0)
			for (size_t i = 0; i < sums->count; i++)
				if (memcmp(sums->entries[i].sha256, sha256, sizeof(sha256)) == 0)
					return true;
	return false;
}

static bool is_listed(const struct pruner *p, const FTSENT *e)
{
	const char *name = e->fts_path + p->top_len + 1;
	const struct sums_entry *entry = e->fts_level > 0 ? sums_find(p->sums, name) : NULL;

	switch (e->fts_info) {
	case FTS_DP:
		return e->fts_level == 0 || (entry && entry->kind == SUMS_FOLDER) ||
		       sums_has_below(p->sums, name);
	case FTS_F: return entry && sums_is_file(entry);
	case FTS_SL: return entry && entry->kind == SUMS_LINK;
	default: return false;
	}
}

static bool is_trace(const char *name, const char *path)
{
	if (strcmp(name, SUMS_NAME) != 0 && strcmp(name, SUMS_OTHER_NAME) != 0)
		return hidden_is_own(name);
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	bool is_list = fd >= 0 && sums_is_index_file(fd);

	if (fd >= 0)
		close(fd);
	return is_list;
}

static bool is_to_go(const struct pruner *p, const FTSENT *e)
{
	if (is_listed(p, e))
		return p->what == PRUNE_OWN;
	if (p->what == PRUNE_BEGIN || p->what == PRUNE_FINISH)
		return true;
	return e->fts_level > 0 && is_trace(e->fts_path + p->top_len + 1, e->fts_path);
}

static void sync_folder(const char *path)
{
	char inside[PATH_MAX];

	snprintf(inside, sizeof(inside), "%s/", path);
	replace_sync_folder(inside);
}

/* An overtaken release may have had this name with other rights, which dht fetch would take for the
 * user's wish. And a private folder must be closed before files are linked into it. */
static void set_access(const struct pruner *p, const FTSENT *e)
{
	const struct sums_entry *entry = e->fts_level > 0
	                                         ? sums_find(p->sums, e->fts_path + p->top_len + 1)
	                                         : NULL;
	enum sums_access access = e->fts_level == 0 ? p->sums->top
	                          : entry           ? entry->access
	                                            : SUMS_PUBLIC;
	mode_t old = e->fts_statp->st_mode,
	       mode = links_mode(access) & ~p->umask & (old & S_IXUSR ? 0777 : 0666);

	if (e->fts_info == FTS_SL || !((old ^ mode) & (S_IRGRP | S_IROTH)))
		return;
	if (S_ISDIR(old) || e->fts_statp->st_nlink == 1)
		(void)chmod(e->fts_path, mode | (old & S_ISGID));
	else
		unlink(e->fts_path);
}

static int prune_entry(void *arg, FTSENT *e)
{
	struct pruner *p = arg;
	bool is_folder = e->fts_info == FTS_DP;

	if (e->fts_info == FTS_D)
		return 0;
	if (!is_to_go(p, e)) {
		if (is_folder && p->what == PRUNE_FINISH)
			sync_folder(e->fts_path);
		if (p->what == PRUNE_BEGIN)
			set_access(p, e);
		return 0;
	}
	if (p->what == PRUNE_BEGIN && e->fts_info == FTS_F &&
		names_listed_hash(p->sums, e->fts_name))
		return 0;
	int error = is_folder ? (rmdir(e->fts_path) ? errno : 0)
	                      : links_remove(&p->links, e->fts_path);
	if (p->error == 0 && error != ENOENT && !(error == ENOTEMPTY && p->what == PRUNE_BEGIN))
		p->error = error;
	return 0;
}

/* Returns 0, or -1 with errno. */
static int prune(const struct store_name *name, const struct sums *sums, enum pruning what)
{
	struct pruner p = {what, sums, .top_len = strlen(name->text), .umask = umask(0077)};

	umask(p.umask);
	int error = files_visit(name->text, false, prune_entry, &p);

	links_fini(&p.links);
	errno = error ? error : p.error;
	return errno ? -1 : 0;
}

/* ---- A new release ---- */

static void remove_other_lists(const struct assembly *a)
{
	glob_t found = {0};

	if (glob("*", 0, NULL, &found) == 0)
		for (char **path = found.gl_pathv; *path; path++)
			if (part_name_parse(*path, NULL) &&
				strncmp(*path, a->hash, strlen(a->hash)) != 0)
				unlink(*path);
	globfree(&found);
}

/* Makes the release's folder, from that of an overtaken release if there is one. */
static int make_folder(struct assembly *a)
{
	const struct store_name mark = store_mark(&a->name, STORE_ARRIVING);
	struct store_name *others;

	unlink(store_mark(&a->name, STORE_WHOLE).text); /* somebody has deleted its folder */
	unlink(store_mark(&a->name, STORE_LEAVING).text);
	remove_other_lists(a);
	int fd = open(mark.text, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666);
	if (fd < 0)
		return file_fault(a->store, mark.text, a->fault);
	close(fd);
	for (size_t i = find_marked(STORE_ARRIVING, &others); i-- > 0;) {
		if (strcmp(others[i].text, a->name.text) == 0)
			continue;
		if (rename(others[i].text, a->name.text) != 0 &&
			prune(&others[i], &(struct sums){0}, PRUNE_BEGIN) == 0)
			rmdir(others[i].text);
		unlink(store_mark(&others[i], STORE_ARRIVING).text);
	}
	free(others);
	if (mkdir(a->name.text, 0777) != 0 && errno != EEXIST)
		return file_fault(a->store, a->name.text, a->fault);
	return 0;
}

/* Turns the JSON output of a fetch that has failed into an error. */
static int explain_failure(int out, int status, struct fault *f)
{
	json_t *all = lseek(out, 0, SEEK_SET) == 0 ? json_loadfd(out, 0, NULL) : NULL;
	const char *file, *message, *hint = NULL;

	if (json_unpack(all, "{s:{s:s, s?s}}", "error", "message", &message, "hint", &hint) == 0)
		fault_set(f, status, "fetch", hint, "%s", message);
	else if (json_unpack(all, "{s:[{s:s, s:{s:s}}]}", "missing", "file", &file, "error",
			 "message", &message) == 0)
		fault_set(f, status, "missing", NULL, "%zu missing, such as %s: %s",
			json_array_size(json_object_get(all, "missing")), file, message);
	else
		fault_set(f, EXIT_FAILED, "fetch", NULL, "dht fetch ended with status %d", status);
	json_decref(all);
	return f->status;
}

static int run_fetch(const struct assembly *a, const char *what, const char *to)
{
	const char *argv[ASSEMBLE_OPTIONS_MAX + 6] = {"dht", "fetch", "--output=json", what, to};
	int out = memfd_create("fetch", MFD_CLOEXEC);

	if (out < 0)
		return file_fault(a->store, a->name.text, a->fault);
	for (size_t i = 0; a->options[i]; i++)
		argv[5 + i] = a->options[i];
	int status = job_exec("/proc/self/exe", argv, out);
	if (status != 0)
		status = explain_failure(out, status, a->fault);
	close(out);
	return status;
}

/* Copies a kept release's list, if that is the same. Not a link: each mark has a time of its own.
 */
static bool copy_list(const struct assembly *a, const struct store_name *kept)
{
	if (strcmp(strchr(kept->text, '-'), strchr(a->name.text, '-')) != 0)
		return false;
	int from = open(store_mark(kept, STORE_WHOLE).text, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	int to = open(a->list, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
	int error = file_copy(from, to, a->record->list, &(struct file_reading){0});

	(void)fsync(to);
	close(from);
	close(to);
	return error == 0;
}

/* For a rollback a kept release has the list, so no other machine is needed. */
static int get_list(struct assembly *a, const struct store_name *kept, size_t count)
{
	char to[sizeof("--save=") + sizeof(a->list)];
	bool has_list = false;

	for (size_t i = 0; i < count && !has_list; i++)
		has_list = copy_list(a, &kept[i]);
	snprintf(to, sizeof(to), "--save=%s", a->list);
	if (!has_list && run_fetch(a, a->hash, to) != 0)
		return a->fault->status;
	if (read_list(a->store, a->list, &a->sums, a->fault) != 0)
		return a->fault->status;
	bool is_private = a->sums.top != SUMS_PUBLIC;
	size_t files = 0;
	for (size_t i = 0; i < a->sums.count; i++) {
		is_private = is_private || a->sums.entries[i].access != SUMS_PUBLIC;
		files += sums_is_file(&a->sums.entries[i]);
	}
	if (files == 0)
		return fault_set(a->fault, EXIT_FAILED, "empty", NULL, "the release has no file");
	/* A hash is enough to ask for its file. */
	return is_private && chmod(a->list, 0600) != 0 ? file_fault(a->store, a->list, a->fault)
	                                               : 0;
}

static void link_kept(struct assembly *a, const struct store_name *kept, size_t count)
{
	bool *has = calloc(a->sums.count + 1, sizeof(*has));
	struct links links = {0};

	for (size_t i = 0; has && i < count; i++) {
		struct sums old = {0};
		if (read_list(a->store, store_mark(&kept[i], STORE_WHOLE).text, &old,
			    &(struct fault){0}) == 0)
			links_make(&links, kept[i].text, &old, a->name.text, &a->sums, has);
		sums_free(&old);
	}
	links_fini(&links);
	free(has);
}

static int fetch_files(const struct assembly *a, const char *list)
{
	char what[sizeof("--list=./") + sizeof(a->list)], to[sizeof("--save=") + sizeof(a->name)];

	snprintf(what, sizeof(what), "--list=./%s", list);
	snprintf(to, sizeof(to), "--save=%s", a->name.text);
	return run_fetch(a, what, to);
}

/* The list takes the place of the mark first, so that the folder never has two marks. */
static int fill_folder(struct assembly *a, const struct store_name *kept, size_t count)
{
	const struct store_name mark = store_mark(&a->name, STORE_ARRIVING);

	if (prune(&a->name, &a->sums, PRUNE_BEGIN) != 0)
		return file_fault(a->store, a->name.text, a->fault);
	link_kept(a, kept, count);
	if (fetch_files(a, a->list) != 0)
		return a->fault->status;
	if (prune(&a->name, &a->sums, PRUNE_FINISH) != 0 ||
		utimensat(AT_FDCWD, a->list, NULL, 0) != 0 || rename(a->list, mark.text) != 0 ||
		rename(mark.text, store_mark(&a->name, STORE_WHOLE).text) != 0)
		return file_fault(a->store, a->name.text, a->fault);
	return 0;
}

int assemble_release(
	const struct store *s, const struct record *r, const char *const *options, struct fault *f)
{
	struct assembly a = {s, options, f, r, .name = store_name_of(r)};
	struct store_name *kept;

	hex_encode(r->list, sizeof(r->list), a.hash);
	part_name_format(a.list, sizeof(a.list), "", PART_LIST, r->list, 0);
	if (fchdir(s->releases) != 0)
		return file_fault(s, "", f);
	if (make_folder(&a) != 0)
		return f->status;
	size_t count = find_marked(STORE_WHOLE, &kept);
	if (get_list(&a, kept, count) == 0)
		fill_folder(&a, kept, count);
	else if (strstr(f->message, strerror(ENOSPC))) /* an overtaken release may fill the disk */
		(void)prune(&a.name, &(struct sums){0}, PRUNE_BEGIN);
	free(kept);
	sums_free(&a.sums);
	return f->status;
}

/* ---- The current release ---- */

/* A time in the future is from before the clock was set back. */
static bool is_intact(const char *path, const struct sums_entry *e, uint64_t verified_us)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		return errno != ENOENT && errno != ENOTDIR;
	if (!sums_is_file(e))
		return true;
	uint64_t written_us = clock_us_of(st.st_mtim);
	if (written_us > verified_us && written_us <= clock_wall_us())
		return false;
	return e->size == SUMS_NO_SIZE || e->size == (uint64_t)st.st_size;
}

int assemble_check(const struct store *s, const struct store_name *name, struct fault *f)
{
	const struct store_name mark = store_mark(name, STORE_WHOLE);
	char path[2 * PATH_MAX];
	struct sums sums = {0};
	struct stat st;
	bool has_list = fchdir(s->releases) == 0 && stat(mark.text, &st) == 0 &&
	                read_list(s, mark.text, &sums, &(struct fault){0}) == 0;

	for (size_t i = 0; has_list && i < sums.count && f->status == 0; i++) {
		snprintf(path, sizeof(path), "%s/%s", name->text, sums.entries[i].name);
		if (!is_intact(path, &sums.entries[i], clock_us_of(st.st_mtim)))
			fault_set(f, EXIT_FAILED, "changed", "restoring it",
				"%s/" STORE_RELEASES "/%s was deleted or changed", s->path, path);
	}
	sums_free(&sums);
	return f->status;
}

int assemble_repair(const struct store *s, const struct store_name *name,
	const char *const *options, struct fault *f)
{
	const struct store_name mark = store_mark(name, STORE_WHOLE);
	struct assembly a = {s, options, f, .name = *name};

	if (fchdir(s->releases) != 0)
		return file_fault(s, "", f);
	if (read_list(s, mark.text, &a.sums, f) == 0)
		fetch_files(&a, mark.text);
	if (f->status == 0 && (prune(name, &a.sums, PRUNE_TRACES) != 0 ||
				      utimensat(AT_FDCWD, mark.text, NULL, 0) != 0))
		file_fault(s, name->text, f);
	sums_free(&a.sums);
	return f->status;
}

/* ---- Old releases ---- */

static void delete_release(const struct store *s, const struct store_name *name, struct fault *f)
{
	const struct store_name mark = store_mark(name, STORE_LEAVING);
	struct sums sums = {0};
	int status = read_list(s, mark.text, &sums, &(struct fault){0});

	if (status == 0 && prune(name, &sums, PRUNE_OWN) == 0)
		unlink(mark.text);
	else if (status == 0 && errno != ENOTEMPTY)
		file_fault(s, name->text, f);
	else if (unlink(mark.text) == 0)
		fault_set(f, EXIT_FAILED, "file", "remove it yourself",
			"%s/" STORE_RELEASES "/%s stays, with files that may not be from dht",
			s->path, name->text);
	sums_free(&sums);
}

int assemble_clean(const struct store *s, size_t keep, struct fault *f)
{
	struct store_name current, *names;
	size_t others = 0;

	if (fchdir(s->releases) != 0)
		return file_fault(s, "", f);
	store_current(s, &current);
	for (size_t i = 0, count = find_marked(STORE_WHOLE, &names); i < count; i++)
		if (strcmp(names[i].text, current.text) != 0 && ++others >= keep)
			rename(store_mark(&names[i], STORE_WHOLE).text,
				store_mark(&names[i], STORE_LEAVING).text);
	free(names);
	for (size_t i = find_marked(STORE_LEAVING, &names); i-- > 0;)
		delete_release(s, &names[i], f);
	free(names);
	return f->status;
}
