/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The list itself, and what a folder remembers of its lists.
 *
 * The list is saved as SUMS_NAME, or as SUMS_OTHER_NAME if the first is somebody else's. A file
 * there is dht's own if dht index has made it, or if it has the attribute SUMS_FETCHED.
 * SUMS_FORMER_NAME exists only while the folder has names from dht that this list lacks.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "base/sha256.h"
#include "share/fetch/list_impl.h"
#include "sys/replace.h"
#include "tools/common/waiting.h"
#include "tools/dht/session.h"

#define STAGED      ".list.part"
#define STAGED_MAX  (64 + sizeof(STAGED))
#define SNIFF_AT    (1 << 20) /* a smaller file is verified before it is judged */
#define SNIFF_LEN   (64 * 1024)
#define SNIFF_TRIES 8 /* providers that may send something else than a list */
#define BAR_MS      60000

static const char *const own_names[] = {SUMS_NAME, SUMS_OTHER_NAME};

static void staged_name(const struct release *r, char out[static STAGED_MAX])
{
	hex_encode(r->own_sha256, sizeof(r->own_sha256), out);
	strcat(out, STAGED);
}

/* ---- Getting the list ---- */

static int read_list(struct release *r, const char *path, const char *source)
{
	int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
	const struct console *c = &r->session->console;

	if (fd < 0)
		return fault_set(r->fault, fault_file_status(errno), "unreadable", NULL,
			"%s cannot be read: %s", source, strerror(errno));
	waiting_for_input(fd, "a list");
	int status = sums_read(&r->sums, fd, source, r->fault);
	waiting_end();
	close(fd);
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

int list_own_read(struct release *r)
{
	const char *path = r->conf->list;
	struct sha256_ctx state;

	if (read_list(r, path, strcmp(path, "-") ? path : "standard input") != 0)
		return r->fault->status;
	sums_remove(&r->sums, SUMS_FORMER_NAME);
	sha256_init(&state);
	FILE *out = fopencookie(&state, "w", (cookie_io_functions_t){.write = hash_text});
	if (!out)
		return list_memory_fault(r);
	sums_write(&r->sums, out);
	fclose(out);
	sha256_result(&state, r->own_sha256);
	r->is_saved = r->sums.is_index;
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

/* The first bytes are not verified, so one provider's word is not enough to refuse the list. */
static int download_list(struct release *r)
{
	const struct download *d = &r->fetch.download;
	int refused = 0;

	r->fetch.wants = wants_list;
	while (wait_fetch(&r->await, r->conf->hash, r->own_path, r->conf->url) != 0 &&
		strcmp(r->fault->code, "unwanted") == 0) {
		unlink(r->fetch.dest.part);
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
static int open_saved(struct release *r, const char *name, uint8_t sha256[static 32])
{
	const struct dest_reading reading = list_reading(r, name);
	struct stat st;
	int fd = beneath_open_file(r->target.top, name, &st);

	if (fd < 0 ||
		((uint64_t)st.st_size <= SUMS_BYTES_MAX && dest_hash(fd, &reading, sha256) == 0))
		return fd;
	close(fd);
	return -1;
}

/* Returns the name under which the folder has the list, or NULL. */
static const char *find_saved(struct release *r)
{
	uint8_t sha256[32];

	for (size_t i = 0; i < 2; i++) {
		int fd = open_saved(r, own_names[i], sha256);
		if (fd >= 0)
			close(fd);
		if (fd >= 0 && memcmp(sha256, r->own_sha256, sizeof(sha256)) == 0)
			return own_names[i];
	}
	return NULL;
}

int list_own_fetch(struct release *r)
{
	const char *folder = r->target.path, *temp = getenv("TMPDIR");
	char name[STAGED_MAX], path[PATH_MAX];

	memcpy(r->own_sha256, r->conf->hash->bytes, sizeof(r->own_sha256));
	r->is_saved = true;
	staged_name(r, name);
	const char *saved = find_saved(r);
	if (!saved && r->conf->is_dry) {
		snprintf(path, sizeof(path), "%s/dht-XXXXXX", temp && *temp ? temp : "/tmp");
		if (!mkdtemp(path))
			return fault_set(r->fault, fault_file_status(errno), "file", "set TMPDIR",
				"cannot make a temporary folder for the list: %s", strerror(errno));
		folder = strcpy(r->own_temp, path);
	} else if (!saved) {
		(void)dest_folder_remove(&r->target, name); /* it may be a link */
	}
	if (snprintf(path, sizeof(path), "%s/%s", folder, saved ? saved : name) >= PATH_MAX)
		return list_folder_fault(r, ENAMETOOLONG);
	if (!saved)
		strcpy(r->own_path, path);
	if ((!saved && download_list(r) != 0) || read_list(r, path, "the list") != 0)
		return r->fault->status;
	sums_remove(&r->sums, SUMS_FORMER_NAME);
	if (!r->sums.is_index)
		sums_remove(&r->sums, SUMS_NAME); /* a list cannot contain its own hash */
	return 0;
}

/* ---- Former lists ---- */

static bool is_ours(int fd, const uint8_t sha256[static 32])
{
	uint8_t mark[32];

	return sums_is_index_file(fd) ||
	       (fgetxattr(fd, SUMS_FETCHED, mark, sizeof(mark)) == sizeof(mark) &&
		       memcmp(mark, sha256, sizeof(mark)) == 0);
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
	int fd = open_saved(r, name, sha256);

	if (fd < 0)
		return;
	if (r->is_saved && strcmp(name, SUMS_FORMER_NAME) != 0 &&
		memcmp(sha256, r->own_sha256, sizeof(sha256)) == 0) {
		r->own_name = r->own_name ? r->own_name : name;
		if (!r->conf->is_dry && was_indexed_here(fd))
			(void)fremovexattr(fd, SUMS_INDEXED); /* it is a release now */
	} else if (is_ours(fd, sha256) && !was_indexed_here(fd)) {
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
	recall(r, SUMS_NAME);
	recall(r, SUMS_OTHER_NAME);
	recall(r, SUMS_FORMER_NAME);
	if (r->conf->deletes && r->former.count == 0 && !r->own_name && r->target.top >= 0)
		list_note(r,
			"%s has no former list, so --delete removes only partial files this time",
			r->conf->folder);
	r->verdicts = calloc(r->former.count + 1, 1);
	return r->verdicts ? 0 : list_memory_fault(r);
}

/* ---- Saving ---- */

static bool is_listed_alike(const struct release *r, const struct sums_entry *e)
{
	const struct sums_entry *now = sums_find(&r->sums, e->name);

	return now && now->kind == e->kind && now->access == e->access &&
	       memcmp(now->sha256, e->sha256, sizeof(e->sha256)) == 0 &&
	       (!e->target || strcmp(now->target, e->target) == 0);
}

/* Whether the record needs this former entry. */
static bool is_recorded(struct release *r, const struct sums_entry *e, bool is_done)
{
	if (!is_done)
		return !is_listed_alike(r, e) || !r->is_saved || r->own_name ||
		       sums_find(&r->sums, SUMS_NAME);
	return !r->conf->deletes && list_is_leftover(r, e);
}

/* Rewrites SUMS_FORMER_NAME, or removes it if it would be empty. */
static int write_record(struct release *r, bool is_done)
{
	char temp[STAGED_MAX];
	struct replace w = {
		.folder = r->target.top, .name = SUMS_FORMER_NAME, .temp = temp, .sync = true};
	struct sums names = {0};
	int error = 0;

	for (size_t i = 0; i < r->former.count; i++)
		if (is_recorded(r, &r->former.entries[i], is_done))
			sums_add(&names, &r->former.entries[i], r->fault);
	for (size_t i = 0; i < r->sums.count && !(is_done && r->own_name); i++)
		if (is_done || r->items[i].change != ITEM_SAME)
			sums_add(&names, &r->sums.entries[i], r->fault);
	if (r->fault->status == 0 && names.count > 0) {
		staged_name(r, temp);
		temp[0] = temp[0] == '0' ? '1' : '0'; /* the list itself may be staged */
		replace_open(&w, 0666);
		if (replace_stream(&w))
			sums_write(&names, w.file);
		error = replace_finish(&w);
	} else if (r->fault->status == 0 && is_done) {
		(void)dest_folder_remove(&r->target, SUMS_FORMER_NAME);
	}
	sums_free(&names);
	return error;
}

static bool has_changes(const struct release *r)
{
	for (const struct item *it = r->items; it < r->items + r->count; it++)
		if (it->change != ITEM_SAME)
			return true;
	return false;
}

/* A folder that the user may not write to can still have subfolders that the fetch can update. */
static int saving_fault(struct release *r, const char *name, int error)
{
	if (error != EACCES && error != EROFS && error != EPERM)
		return error ? list_folder_fault(r, error) : r->fault->status;
	if (has_changes(r))
		list_note(r, "cannot write %s/%s: %s", r->conf->folder, name, strerror(error));
	return 0;
}

int list_own_begin(struct release *r)
{
	if ((r->former.count == 0 && !r->conf->deletes) || !has_changes(r))
		return 0;
	return saving_fault(r, SUMS_FORMER_NAME, write_record(r, false));
}

/* Whether the list may get this name. */
static bool is_free(struct release *r, const char *name)
{
	uint8_t sha256[32];
	struct stat st;

	if (sums_find(&r->sums, name) || sums_has_below(&r->sums, name))
		return false;
	if (fstatat(r->target.top, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return true;
	int fd = open_saved(r, name, sha256);
	if (fd < 0)
		return false;
	bool is_own = is_ours(fd, sha256);
	close(fd);
	return is_own;
}

static int save_as(struct release *r, const char *name)
{
	char temp[STAGED_MAX];
	struct replace w = {.folder = r->target.top, .name = name, .temp = temp, .sync = true};

	staged_name(r, temp);
	if (r->own_path[0]) {
		(void)lsetxattr(r->own_path, SUMS_FETCHED, r->own_sha256, sizeof(r->own_sha256), 0);
		return dest_folder_rename(&r->target, temp, name);
	}
	replace_open(&w, 0666);
	(void)fsetxattr(w.fd, SUMS_FETCHED, r->own_sha256, sizeof(r->own_sha256), 0);
	if (replace_stream(&w))
		sums_write(&r->sums, w.file);
	return replace_finish(&w);
}

int list_own_finish(struct release *r)
{
	bool keeps_track = r->is_saved || r->conf->deletes || r->former.count > 0;
	bool is_new = r->is_saved && !r->own_name;
	const char *name = !is_new                       ? NULL
	                   : is_free(r, SUMS_NAME)       ? SUMS_NAME
	                   : is_free(r, SUMS_OTHER_NAME) ? SUMS_OTHER_NAME
	                                                 : NULL;

	/* The record comes first: the list replaces the one that names the leftovers. */
	r->own_name = is_new ? name : r->own_name;
	if (keeps_track && saving_fault(r, SUMS_FORMER_NAME, write_record(r, true)) != 0)
		return r->fault->status;
	if (!name)
		return 0;
	if (strcmp(name, SUMS_NAME) != 0 && !sums_find(&r->sums, SUMS_NAME))
		list_note(r, "%s/" SUMS_NAME " is not from dht, so it stays: the list is %s",
			r->conf->folder, name);
	int error = save_as(r, name);
	if (error == 0 && strcmp(name, SUMS_NAME) == 0 && is_free(r, SUMS_OTHER_NAME))
		(void)dest_folder_remove(&r->target, SUMS_OTHER_NAME);
	(void)fsync(r->target.top); /* not every file system can sync a folder */
	return saving_fault(r, name, error);
}

void list_own_fini(struct release *r)
{
	if (r->own_path[0])
		unlink(r->own_path);
	if (r->own_temp[0]) {
		unlink(r->fetch.dest.part);
		rmdir(r->own_temp);
	}
}
