/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The list itself, and what a folder remembers of its lists.
 *
 * The list is saved as SUMS_NAME, or as SUMS_OTHER_NAME if the first is somebody else's. A file
 * there is dht's own if dht index has made it, or if it has the attribute SUMS_FETCHED. Where
 * there are no attributes, HIDDEN_SAVED has the hashes of the last two lists instead.
 * HIDDEN_FORMER exists only while the folder has names from dht that this list lacks.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/sha256.h"
#include "share/fetch/list_impl.h"
#include "sys/fd.h"
#include "sys/replace.h"
#include "cli/waiting.h"
#include "session/session.h"
#include "session/sharer.h"
#include "list/sums_readers.h"

#define SNIFF_AT    (1 << 20) /* a smaller file is verified before it is judged */
#define SNIFF_LEN   (64 * 1024)
#define SNIFF_TRIES 8 /* providers that may send something else than a list */
#define BAR_MS      60000

/* ---- Getting the list ---- */

static int read_list(struct release *r, int fd, const char *source)
{
	const struct console *c = &r->session->console;

	if (fd < 0)
		return fault_set(r->fault, fault_file_status(errno), "unreadable", NULL,
			"%s cannot be read: %s", source, strerror(errno));
	waiting_for_input(fd, "a list");
	int status = sums_read(&r->sums, fd, source, r->fault);
	waiting_end();
	if (status == 0 && r->sums.remark)
		console_warn(c, "%s %s", source, r->sums.remark);
	if (status == 0 && r->sums.is_signed && !r->conf->hash)
		console_note(c, "%s has a signature, which dht does not check: use gpg --verify",
			source);
	return status;
}

static ssize_t hash_text(void *state, const char *text, size_t len)
{
	sha256_update(state, len, (const uint8_t *)text);
	return (ssize_t)len;
}

/* Hashes the list as it is saved. Returns false when out of memory. */
static bool hash_sums(const struct sums *sums, uint8_t sha256[static 32])
{
	struct sha256_ctx state;
	FILE *out = fopencookie(&state, "w", (cookie_io_functions_t){.write = hash_text});

	if (!out)
		return false;
	sha256_init(&state);
	sums_write(sums, out);
	fclose(out);
	sha256_result(&state, sha256);
	return true;
}

int list_own_read(struct release *r)
{
	const char *path = r->conf->list;
	bool is_input = strcmp(path, "-") == 0;
	int fd = is_input ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
	int status = read_list(r, fd, is_input ? "standard input" : path);

	fd_close(fd);
	if (status != 0)
		return status;
	if (!hash_sums(&r->sums, r->own_sha256))
		return list_memory_fault(r);
	r->is_saved = r->sums.is_index && !r->conf->is_bare;
	if (r->conf->is_bare)
		r->sums.top = SUMS_PUBLIC;
	for (size_t i = 0; r->conf->is_closed && i < r->sums.count; i++)
		r->sums.entries[i].access = SUMS_PUBLIC;
	return 0;
}

/* Cancels the download of a large file that is no list, such as a model. */
static bool wants_list(void *arg, const struct fetch_progress *p)
{
	struct release *r = arg;
	char start[SNIFF_LEN];

	if (p->total > SUMS_BYTES_MAX || p->bytes > SUMS_BYTES_MAX)
		return false;
	if (r->own_begins_well || !p->from || p->bytes < SNIFF_AT ||
		pread(r->fetch.dest.fd, start, sizeof(start), 0) != sizeof(start))
		return true;
	r->own_begins_well = sums_begins_well(start, sizeof(start));
	return r->own_begins_well;
}

/* The list may be that of private files. So until it is read, only dht share may pass it on. */
static struct dest_access download_access(const struct release *r)
{
	struct dest_access a = {.is_like = true, .mode = 0600, .uid = geteuid(), .gid = getegid()};
	struct folders_top top;
	int fd = sharer_find(r->target.path, &top);

	if (fd < 0)
		return a;
	const struct sharer_user service = sharer_user_of(fd);
	close(fd);
	if (geteuid() == 0 && service.uid != 0) {
		a.gid = service.groups[service.group_count - 1];
		a.mode = 0640;
	}
	return a;
}

static struct dest_folder *download_folder(struct release *r)
{
	return r->own_temp[0] ? &r->temp : &r->target;
}

static void remove_partial(struct release *r)
{
	char path[LIST_PATH_MAX];

	snprintf(path, sizeof(path), "%.*s%s", (int)(dest_last_name(r->own_path) - r->own_path),
		r->own_path, dest_last_name(r->fetch.dest.part));
	(void)dest_folder_remove(download_folder(r), path);
}

static int try_download(struct release *r)
{
	const struct dest_access access = download_access(r);

	int error = dest_find_staged(&r->fetch.dest, download_folder(r), r->own_path);
	if (error != 0)
		return list_folder_fault(r, error);
	r->fetch.dest.access = &access;
	int status = wait_fetch(&r->await, r->conf->hash, r->fetch.dest.name, r->conf->url);
	r->fetch.dest.access = NULL;
	return status;
}

/* The first bytes are not verified, so one provider's word is not enough to refuse the list. */
static int download_list(struct release *r)
{
	const struct download *d = &r->fetch.download;
	int refused = 0;

	r->fetch.wants = wants_list;
	while (try_download(r) != 0 && strcmp(r->fault->code, "unwanted") == 0) {
		remove_partial(r);
		if (++refused == SNIFF_TRIES || d->source.port == 0)
			break;
		lookup_bar(d->lookup, &(struct peer_error){d->source, PEER_ERR_LIED, 0},
			r->own_sha256, BAR_MS);
		*r->fault = (struct fault){0};
		r->await.left_ms = 0;
	}
	r->fetch.wants = NULL;
	if (refused == 0 || r->fault->status == 0) {
		r->await.left_ms = refused > 0 ? r->conf->wait_ms : r->await.left_ms;
		return r->fault->status;
	}
	*r->fault = (struct fault){0};
	return fault_set(r->fault, EXIT_USAGE, "badList",
		"to fetch a single file, leave out --list",
		"the file with this hash is not a checksum list, or has more than 1 GiB");
}

/* Opens the folder's file of this name, and hashes it. Returns -1 if it cannot be a list. */
static int open_hashed(struct release *r, int folder, const char *name, uint8_t sha256[static 32])
{
	const struct file_reading reading = list_reading(r, name);
	struct stat st;
	int fd = beneath_open_file(folder, name, &st);

	if (fd < 0 || ((uint64_t)st.st_size <= SUMS_BYTES_MAX &&
			      file_hash(NULL, fd, NULL, &reading, sha256, NULL) == 0))
		return fd;
	close(fd);
	return -1;
}

/* Sets r->own_fd if the file is the list. */
static bool open_own(struct release *r, int folder, const char *name)
{
	uint8_t sha256[32];
	int fd = open_hashed(r, folder, name, sha256);

	if (fd >= 0 && memcmp(sha256, r->own_sha256, sizeof(sha256)) == 0)
		r->own_fd = fd;
	else if (fd >= 0)
		close(fd);
	errno = ESTALE;
	return r->own_fd >= 0;
}

static int make_temp(struct release *r)
{
	const char *temp = getenv("TMPDIR");

	snprintf(r->own_temp, sizeof(r->own_temp), "%s/dht-XXXXXX", temp && *temp ? temp : "/tmp");
	int error = mkdtemp(r->own_temp) ? dest_folder_open(&r->temp, r->own_temp, false) : errno;
	return error ? fault_set(r->fault, fault_file_status(error), "file", "set TMPDIR",
			       "cannot make a temporary folder for the list: %s", strerror(error))
	             : 0;
}

bool list_own_is_there(struct release *r)
{
	memcpy(r->own_sha256, r->conf->hash->bytes, sizeof(r->own_sha256));
	return r->own_fd >= 0 || open_own(r, r->target.top, SUMS_NAME) ||
	       open_own(r, r->target.top, SUMS_OTHER_NAME);
}

int list_own_fetch(struct release *r)
{
	r->is_saved = true;
	if (!list_own_is_there(r)) {
		part_name_format(r->own_path, sizeof(r->own_path),
			r->conf->is_dry ? "" : HIDDEN_STAGE "/", PART_LIST, r->own_sha256, 0);
		if ((r->conf->is_dry && make_temp(r) != 0) || download_list(r) != 0)
			return r->fault->status;
		(void)open_own(r, download_folder(r)->top, r->own_path);
	}
	if (read_list(r, r->own_fd, "the list") != 0)
		return r->fault->status;
	if (!r->sums.is_index)
		sums_remove(&r->sums, SUMS_NAME); /* a list cannot contain its own hash */
	int error = r->conf->list_fd ? file_copy(r->own_fd, *r->conf->list_fd, r->own_sha256,
					       &(struct file_reading){0})
	                             : 0;
	return error ? list_folder_fault(r, error) : 0;
}

/* ---- Former lists ---- */

/* Reads the hashes of the last two lists that were saved without an attribute, or zeros. */
static void read_marks(const struct release *r, uint8_t marks[static 64])
{
	struct stat st;
	int fd = beneath_open_file(r->target.top, HIDDEN_SAVED, &st);

	if (fd < 0 || read(fd, marks, 64) != 64)
		memset(marks, 0, 64);
	fd_close(fd);
}

static bool is_ours(const struct release *r, int fd, const uint8_t sha256[static 32])
{
	uint8_t marks[64];

	if (sums_is_index_file(fd) ||
		(fgetxattr(fd, SUMS_FETCHED, marks, 32) == 32 && memcmp(marks, sha256, 32) == 0))
		return true;
	read_marks(r, marks);
	return memcmp(marks, sha256, 32) == 0 || memcmp(marks + 32, sha256, 32) == 0;
}

static bool was_indexed_here(int fd)
{
	struct stat st;
	ino_t inode;

	return fgetxattr(fd, SUMS_INDEXED, &inode, sizeof(inode)) == sizeof(inode) &&
	       fstat(fd, &st) == 0 && st.st_ino == inode;
}

static void recall(struct release *r, const char *name)
{
	struct fault f = {0};
	uint8_t sha256[32];
	int fd = open_hashed(r, r->target.top, name, sha256);

	if (fd < 0)
		return;
	bool is_record = strcmp(name, HIDDEN_FORMER) == 0;
	if (is_record)
		r->had_record = true;
	if (r->is_saved && !is_record && memcmp(sha256, r->own_sha256, sizeof(sha256)) == 0) {
		r->own_name = r->own_name ? r->own_name : name;
		r->has_work = r->has_work || was_indexed_here(fd);
		if (!r->conf->is_dry && was_indexed_here(fd))
			(void)fremovexattr(fd, SUMS_INDEXED); /* it is a release now */
	} else if (is_ours(r, fd, sha256) && !was_indexed_here(fd)) {
		size_t before = r->former.count;
		if (sums_read_more(&r->former, fd, name, &f) != 0)
			list_note(r, "the folder's former list is ignored: %s", f.message);
		for (; f.status != 0 && r->former.count > before; r->former.count--) {
			free(r->former.entries[r->former.count - 1].name);
			free(r->former.entries[r->former.count - 1].target);
		}
		if (f.status == 0 && !r->former.is_index)
			sums_remove(&r->former, SUMS_NAME);
	}
	close(fd);
}

int list_own_recall(struct release *r)
{
	if (!r->conf->is_bare) {
		recall(r, SUMS_NAME);
		recall(r, SUMS_OTHER_NAME);
		recall(r, HIDDEN_FORMER);
	}
	if (r->conf->deletes && r->former.count == 0 && !r->own_name && r->target.top >= 0)
		list_note(r,
			"%s has no former list, so --delete removes only partial files this time",
			r->conf->folder);
	r->verdicts = calloc(r->former.count + 1, 1);
	return r->verdicts ? 0 : list_memory_fault(r);
}

/* ---- Saving ---- */

/* Whether the record needs this former entry. */
static bool is_recorded(struct release *r, const struct sums_entry *e, bool is_done)
{
	const struct sums_entry *now = sums_find(&r->sums, e->name);

	/* A saved list that stays may name it, and the record too. */
	for (const struct sums_entry *other = sums_find(&r->former, e->name); other < e; other++)
		if (sums_are_alike(other, e))
			return false;
	/* An entry that does not change may be left out only if a saved list is sure to have it. */
	if (!is_done)
		return !now || !sums_are_alike(now, e) || !r->is_saved || r->had_record ||
		       sums_find(&r->sums, SUMS_NAME);
	return !r->conf->deletes && list_is_leftover(r, e);
}

/* Whether HIDDEN_FORMER has just these names. If so, closes it if its files have become private. */
static bool has_record(struct release *r, const struct sums *names)
{
	uint8_t found[32], wanted[32];
	struct sums_readers readers;
	int fd = open_hashed(r, r->target.top, HIDDEN_FORMER, found);

	if (fd < 0)
		return names->count == 0;
	bool has = hash_sums(names, wanted) && memcmp(found, wanted, sizeof(found)) == 0;
	if (has) {
		sums_readers_find(&readers, names, r->target.top, false);
		sums_readers_apply(&readers, fd);
	}
	close(fd);
	return has;
}

/* Rewrites HIDDEN_FORMER, or removes it if it would be empty. */
static int write_record(struct release *r, bool is_done)
{
	struct replace replace = {r->target.top, HIDDEN_FORMER, HIDDEN_TEMP, .sync = true};
	struct sums_readers readers;
	struct sums names = {0};
	int error = 0;

	for (size_t i = 0; i < r->former.count; i++)
		if (is_recorded(r, &r->former.entries[i], is_done))
			sums_add(&names, &r->former.entries[i], r->fault);
	for (size_t i = 0; i < r->sums.count && !(is_done && r->own_name); i++)
		if (is_done || r->items[i].change != ITEM_SAME)
			sums_add(&names, &r->sums.entries[i], r->fault);
	if (names.count > 0)
		sums_sort(&names);
	if (r->is_looking) {
		r->has_work = r->has_work || !has_record(r, &names);
	} else if (r->fault->status == 0 && names.count > 0) {
		sums_readers_find(&readers, &names, r->target.top, false);
		replace_open(&replace, readers.mode);
		sums_readers_apply(&readers, replace.fd);
		if (replace_stream(&replace))
			sums_write(&names, replace.file);
		error = replace_finish(&replace);
	} else if (r->fault->status == 0 && is_done) {
		(void)dest_folder_remove(&r->target, HIDDEN_FORMER);
	}
	sums_free(&names);
	return error;
}

/* A folder that the user may not write to can still have subfolders that the fetch can update. */
static int saving_fault(struct release *r, const char *name, int error)
{
	if (error != EACCES && error != EROFS && error != EPERM)
		return error ? list_folder_fault(r, error) : r->fault->status;
	if (list_has_changes(r))
		list_note(r, "cannot write %s/%s: %s", r->conf->folder, name, strerror(error));
	return 0;
}

int list_own_begin(struct release *r)
{
	if ((r->former.count == 0 && !r->conf->deletes) || !list_has_changes(r))
		return 0;
	return saving_fault(r, HIDDEN_FORMER, write_record(r, false));
}

bool list_own_may_replace(struct release *r, const char *name)
{
	uint8_t sha256[32];
	struct stat st;

	if ((strcmp(name, SUMS_NAME) != 0 && strcmp(name, SUMS_OTHER_NAME) != 0) ||
		sums_find(&r->sums, name) || sums_has_below(&r->sums, name))
		return false;
	if (r->own_name && strcmp(name, r->own_name) == 0 && r->conf->is_dry)
		return true;
	if (fstatat(r->target.top, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return true;
	int fd = open_hashed(r, r->target.top, name, sha256);
	if (fd < 0)
		return false;
	bool is_own = is_ours(r, fd, sha256);
	close(fd);
	return is_own;
}

/* Marks the list where its file takes no attribute. The list that it replaces stays marked, in case
 * the fetch ends before that. */
static int write_marks(struct release *r, const char *name)
{
	struct replace replace = {r->target.top, HIDDEN_SAVED, HIDDEN_TEMP, .sync = true};
	uint8_t marks[64] = {0};
	int fd = open_hashed(r, r->target.top, name, marks + 32);

	fd_close(fd);
	memcpy(marks, r->own_sha256, 32);
	replace_open(&replace, 0666);
	replace_write(&replace, marks, sizeof(marks));
	return replace_finish(&replace);
}

static int save_as(struct release *r, const char *name, const struct sums_readers *readers)
{
	struct replace replace = {r->target.top, name, HIDDEN_TEMP, .sync = true};
	bool needs_mark = !r->sums.is_index && fgetxattr(r->own_fd, SUMS_FETCHED, NULL, 0) < 0 &&
	                  errno == ENOTSUP;
	int error = needs_mark ? write_marks(r, name) : 0;

	if (error != 0)
		return error;
	const struct dest_access access = {.denied = 0666 & ~readers->mode};
	if ((replace.fd = dest_folder_create(&r->target, HIDDEN_TEMP, &access)) < 0)
		return errno;
	(void)fsetxattr(replace.fd, SUMS_FETCHED, r->own_sha256, sizeof(r->own_sha256), 0);
	sums_readers_apply(readers, replace.fd);
	if (r->own_fd >= 0)
		replace.error = file_copy(
			r->own_fd, replace.fd, r->own_sha256, &(struct file_reading){0});
	else if (replace_stream(&replace))
		sums_write(&r->sums, replace.file);
	error = replace_finish(&replace);
	if (error == 0 && !needs_mark)
		(void)dest_folder_remove(&r->target, HIDDEN_SAVED);
	return error;
}

/* Closes the list that the folder has already, if its files have become private. */
static void narrow(struct release *r, const struct sums_readers *readers)
{
	uint8_t sha256[32];
	int fd = readers->mode & S_IROTH ? -1 : open_hashed(r, r->target.top, r->own_name, sha256);

	if (fd < 0)
		return;
	if (memcmp(sha256, r->own_sha256, sizeof(sha256)) == 0)
		sums_readers_apply(readers, fd);
	close(fd);
}

int list_own_finish(struct release *r)
{
	bool keeps_track = r->is_saved || r->conf->deletes || r->former.count > 0;
	bool is_new = r->is_saved && !r->own_name;
	const char *name = !is_new                                    ? NULL
	                   : list_own_may_replace(r, SUMS_NAME)       ? SUMS_NAME
	                   : list_own_may_replace(r, SUMS_OTHER_NAME) ? SUMS_OTHER_NAME
	                                                              : NULL;

	/* The record comes first: the list replaces the one that names the leftovers. */
	r->own_name = is_new ? name : r->own_name;
	if (keeps_track && saving_fault(r, HIDDEN_FORMER, write_record(r, true)) != 0)
		return r->fault->status;
	if (!r->own_name)
		return 0;
	struct sums_readers readers;
	sums_readers_find(&readers, &r->sums, r->target.top, false);
	if (!name) {
		narrow(r, &readers);
		return 0;
	}
	if (strcmp(name, SUMS_NAME) != 0 && !sums_find(&r->sums, SUMS_NAME))
		list_note(r, "%s/" SUMS_NAME " is not from dht, so it stays: the list is %s",
			r->conf->folder, name);
	int error = save_as(r, name, &readers);
	if (error == 0 && strcmp(name, SUMS_NAME) == 0 && list_own_may_replace(r, SUMS_OTHER_NAME))
		(void)dest_folder_remove(&r->target, SUMS_OTHER_NAME);
	(void)fsync(r->target.top); /* not every file system can sync a folder */
	return saving_fault(r, name, error);
}

void list_own_fini(struct release *r)
{
	fd_close(r->own_fd);
	if (r->own_path[0])
		(void)dest_folder_remove(download_folder(r), r->own_path);
	if (r->own_temp[0]) {
		remove_partial(r);
		dest_folder_close(&r->temp);
		rmdir(r->own_temp);
	}
}
