/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/list_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/sha256.h"
#include "cli/console.h"
#include "cli/waiting.h"
#include "session/sharer.h"
#include "sys/fd.h"

#define SNIFF_AT    (1 << 20) /* a smaller file is verified before it is judged */
#define SNIFF_LEN   (64 * 1024)
#define SNIFF_TRIES 8 /* providers that may send something else than a list */
#define BAR_MS      60000

void list_file_init(struct list_file *l, const uint8_t *sha256)
{
	*l = (struct list_file){.fd = -1};
	if (sha256)
		memcpy(l->sha256, sha256, sizeof(l->sha256));
}

void list_file_discard(struct list_file *l)
{
	fd_clear(&l->fd);
	if (!l->folder)
		return;
	(void)dest_folder_remove(l->folder, l->path);
	(void)dest_folder_remove(l->folder, HIDDEN_STAGE); /* unless it has other files */
	l->folder = NULL;
}

void list_file_fini(struct list_file *l)
{
	list_file_discard(l);
	sums_free(&l->sums);
}

/* ---- Reading ---- */

static int read_list(struct list_file *l, struct console *c, int fd, const char *source)
{
	if (fd < 0)
		return fault_set(&c->fault, fault_file_status(errno), "unreadable", NULL,
			"%s cannot be read: %s", source, strerror(errno));
	waiting_for_input(fd, "a list");
	int status = sums_read(&l->sums, fd, source, &c->fault);
	waiting_end();
	if (status == 0 && l->sums.remark)
		console_warn(c, "%s %s", source, l->sums.remark);
	return status;
}

static ssize_t hash_text(void *state, const char *text, size_t len)
{
	sha256_update(state, len, (const uint8_t *)text);
	return (ssize_t)len;
}

bool list_file_hash(const struct sums *sums, uint8_t sha256[static 32])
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

int list_file_read(struct list_file *l, struct console *c, const char *path)
{
	bool is_input = strcmp(path, "-") == 0;
	const char *source = is_input ? "standard input" : path;
	int fd = is_input ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
	int status = read_list(l, c, fd, source);

	fd_close(fd);
	if (status != 0)
		return status;
	if (l->sums.is_signed)
		console_note(c, "%s has a signature, which dht does not check: use gpg --verify",
			source);
	return list_file_hash(&l->sums, l->sha256) ? 0 : fault_no_memory(&c->fault);
}

int list_file_open(struct fetcher *f, int folder, const char *name, uint8_t sha256[static 32])
{
	const struct file_reading reading = fetcher_reading(f, name);
	struct stat st;
	int fd = beneath_open_file(folder, name, &st);

	if (fd < 0 || ((uint64_t)st.st_size <= SUMS_BYTES_MAX &&
			      file_hash(NULL, fd, NULL, &reading, sha256, NULL) == 0))
		return fd;
	close(fd);
	return -1;
}

/* Sets l->fd if the file is the list. */
static bool open_if_right(struct list_file *l, struct fetcher *f, int folder, const char *name)
{
	uint8_t sha256[32];

	l->fd = list_file_open(f, folder, name, sha256);
	if (l->fd >= 0 && memcmp(sha256, l->sha256, sizeof(sha256)) != 0)
		fd_clear(&l->fd);
	errno = ESTALE;
	return l->fd >= 0;
}

bool list_file_is_in(struct list_file *l, struct fetcher *f, int folder)
{
	return l->fd >= 0 || open_if_right(l, f, folder, SUMS_NAME) ||
	       open_if_right(l, f, folder, SUMS_OTHER_NAME);
}

static int read_opened(struct list_file *l, struct console *c)
{
	int status = read_list(l, c, l->fd, "the list");

	if (status == 0 && !l->sums.is_index)
		sums_remove(&l->sums, SUMS_NAME); /* a list cannot contain its own hash */
	return status;
}

/* ---- Downloading ---- */

struct request {
	struct list_file *list;
	struct fetcher *fetcher;
	const struct origin_url *url;
	struct dht_hash hash;
	bool begins_well;
};

/* Cancels the download of a large file that is no list, such as a model. */
static bool wants_list(void *arg, const struct fetch_progress *p)
{
	struct request *r = arg;
	char start[SNIFF_LEN];

	if (p->total > SUMS_BYTES_MAX || p->bytes > SUMS_BYTES_MAX)
		return false;
	if (r->begins_well || !p->from || p->bytes < SNIFF_AT ||
		pread(r->fetcher->fetch.dest.fd, start, sizeof(start), 0) != sizeof(start))
		return true;
	r->begins_well = sums_begins_well(start, sizeof(start));
	return r->begins_well;
}

/* The list may be that of private files. So until it is read, only dht share may pass it on. */
static struct dest_access download_access(const struct request *r)
{
	struct dest_access a = {.is_like = true, .mode = 0600, .uid = geteuid(), .gid = getegid()};
	struct folders_top top;
	int fd = sharer_find(r->list->folder->path, &top);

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

static void remove_partial(struct request *r)
{
	char path[DEST_PATH_MAX];

	snprintf(path, sizeof(path), "%.*s%s", (int)(dest_last_name(r->list->path) - r->list->path),
		r->list->path, dest_last_name(r->fetcher->fetch.dest.part));
	(void)dest_folder_remove(r->list->folder, path);
}

static int try_download(struct request *r)
{
	const struct dest_access access = download_access(r);

	int error = dest_find_staged(&r->fetcher->fetch.dest, r->list->folder, r->list->path);
	if (error != 0)
		return fetcher_folder_fault(r->fetcher, r->list->folder, error);
	return wait_fetch(&r->fetcher->await,
		&(struct fetch_order){&r->hash, r->fetcher->fetch.dest.name, r->url, &access,
			.has_mode = true, .old = r->list->old, .wants_list = wants_list, .arg = r});
}

/* The first bytes are not verified, so one provider's word is not enough to refuse the list. */
static int download_list(struct request *r)
{
	struct download *d = &r->fetcher->fetch.download;
	int refused = 0;

	while (try_download(r) != 0 && strcmp(r->fetcher->fault->code, "unwanted") == 0) {
		remove_partial(r);
		if (++refused == SNIFF_TRIES || d->source.port == 0)
			break;
		lookup_bar(d->lookup, &(struct peer_error){d->source, PEER_ERR_LIED, 0},
			r->list->sha256, BAR_MS);
		*r->fetcher->fault = (struct fault){};
		r->fetcher->await.left_ms = 0;
	}
	if (refused == 0 || r->fetcher->fault->status == 0) {
		r->fetcher->await.left_ms = refused > 0 ? r->fetcher->conf.wait_ms
		                                        : r->fetcher->await.left_ms;
		return r->fetcher->fault->status;
	}
	*r->fetcher->fault = (struct fault){};
	return fault_set(r->fetcher->fault, EXIT_USAGE, "badList",
		"to fetch a single file, leave out --list",
		"the file with this hash is not a checksum list, or has more than 1 GiB");
}

static int get_into(struct request *r, struct dest_folder *folder, const char *stage)
{
	struct list_file *l = r->list;

	l->folder = folder;
	part_name_format(l->path, sizeof(l->path), stage, PART_LIST, l->sha256, 0);
	if (download_list(r) != 0)
		return r->fetcher->fault->status;
	const struct lookup_answer *found = &r->fetcher->fetch.download.answer;
	l->is_public = found->count > 0 && !found->is_private;
	(void)open_if_right(l, r->fetcher, folder->top, l->path);
	return read_opened(l, r->fetcher->console);
}

static int get_into_temporary(struct request *r)
{
	const char *temp = getenv("TMPDIR");
	struct dest_folder folder;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/dht-XXXXXX", temp && *temp ? temp : "/tmp");
	int error = mkdtemp(path) ? dest_folder_open(&folder, path, false) : errno;
	if (error == 0) {
		get_into(r, &folder, "");
		remove_partial(r);
		list_file_discard(r->list);
		dest_folder_close(&folder);
	} else {
		fault_set(r->fetcher->fault, fault_file_status(error), "file", "set TMPDIR",
			"cannot make a temporary folder for the list: %s", strerror(error));
	}
	rmdir(path);
	return r->fetcher->fault->status;
}

int list_file_get(struct list_file *l, struct fetcher *f, struct dest_folder *folder,
	const struct origin_url *url)
{
	struct request r = {l, f, url, .hash.len = sizeof(l->sha256)};

	if (folder && list_file_is_in(l, f, folder->top))
		return read_opened(l, f->console);
	memcpy(r.hash.bytes, l->sha256, sizeof(l->sha256));
	return folder ? get_into(&r, folder, HIDDEN_STAGE "/") : get_into_temporary(&r);
}
