/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/ingest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/hex.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/readable.h"

#define WAIT_MS     100
#define POLL_MS     25 /* without inotify */
#define EXCUSE_MS   1000
#define ENTRIES_MAX 4096
#define REF_MAX     1024
#define READING     (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

void ingest_find_stores(struct ingest_stores *out, const char *const *folders, size_t count)
{
	static const char *const ways[][2] = {
		{"io.containerd.content.v1.content", ""}, {"blobs", "/.."}, {"sha256", "/../.."}};

	out->count = 0;
	for (size_t i = 0; i < count; i++) {
		size_t end = strlen(folders[i]), start;
		while (end > 0 && folders[i][end - 1] == '/')
			end--;
		for (start = end; start > 0 && folders[i][start - 1] != '/'; start--)
			;
		for (size_t w = 0; w < 3 && out->count < INGEST_STORES; w++)
			if (end - start == strlen(ways[w][0]) &&
				strncmp(folders[i] + start, ways[w][0], end - start) == 0)
				out->count += snprintf(out->paths[out->count], INGEST_PATH_MAX,
						      "%s%s", folders[i],
						      ways[w][1]) < INGEST_PATH_MAX;
	}
}

bool ingest_lacks_store(const struct ingest_stores *stores)
{
	char path[PATH_MAX];

	for (size_t n = 0; n < stores->count; n++) {
		snprintf(path, sizeof(path), "%s/blobs", stores->paths[n]);
		if (readable_try(path) == 0)
			return false;
	}
	return stores->count > 0;
}

/* ---- Finding the download ---- */

/* The state of one pass over the stores. */
struct search {
	bool is_understood; /* some folder `ingest` was read, and all in it */
	bool is_strange;    /* this one has an entry that cannot be read */
	uid_t owner;        /* of the blobs: only that user's files are passed on */
	int fd;             /* the most recently written download of the blob, or -1 */
	uint64_t total;
	struct timespec written;
	time_t busy_s; /* when any download last grew or ended */
};

static bool is_later(struct timespec a, struct timespec b)
{
	return a.tv_sec != b.tv_sec ? a.tv_sec > b.tv_sec : a.tv_nsec > b.tv_nsec;
}

static void note_busy(struct search *s, const struct stat *st)
{
	if (st->st_mtime > s->busy_s && st->st_mtime <= time(NULL) + 1)
		s->busy_s = st->st_mtime;
}

static void consider(const struct ingest *i, struct search *s, int entry)
{
	char ref[REF_MAX], total[24];
	struct stat st;

	if (fstatat(entry, "data", &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_size > 0)
		note_busy(s, &st);
	if (!fd_read_text(entry, "ref", ref, sizeof(ref))) {
		s->is_strange = true;
		return;
	}
	if (!strstr(ref, i->digest))
		return;
	int fd = openat(entry, "data", READING);
	bool is_usable = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	                 st.st_uid == s->owner &&
	                 fd_read_text(entry, "total", total, sizeof(total));
	s->is_strange |= !is_usable;
	if (is_usable && is_later(st.st_mtim, s->written)) {
		int older = s->fd;
		s->fd = fd;
		s->total = strtoull(total, NULL, 10);
		s->written = st.st_mtim;
		fd = older;
	}
	fd_close(fd);
}

static void search_store(const struct ingest *i, struct search *s, size_t store)
{
	char path[PATH_MAX];
	const struct dirent *e;
	struct stat st;

	snprintf(path, sizeof(path), "%s/blobs/sha256", i->stores->paths[store]);
	if (stat(path, &st) == 0)
		note_busy(s, &st);
	snprintf(path, sizeof(path), "%s/blobs", i->stores->paths[store]);
	if (stat(path, &st) != 0)
		return;
	snprintf(path, sizeof(path), "%s/ingest", i->stores->paths[store]);
	DIR *dir = opendir(path);
	if (!dir)
		return;
	s->owner = st.st_uid;
	s->is_strange = false;
	for (size_t n = 0; n < ENTRIES_MAX && (e = readdir(dir)); n++) {
		if (e->d_name[0] == '.')
			continue;
		int entry = openat(dirfd(dir), e->d_name, READING | O_DIRECTORY);
		s->is_strange |= entry < 0 && errno != ENOENT;
		if (entry >= 0) {
			consider(i, s, entry);
			close(entry);
		}
	}
	closedir(dir);
	s->is_understood |= !s->is_strange;
}

static bool is_stored(const struct ingest *i)
{
	char path[PATH_MAX];

	for (size_t n = 0; n < i->stores->count; n++) {
		snprintf(path, sizeof(path), "%s/blobs/sha256/%s", i->stores->paths[n],
			strchr(i->digest, ':') + 1);
		if (stat(path, &(struct stat){}) == 0)
			return true;
	}
	return false;
}

static void watch(struct ingest *i)
{
	const uint32_t changes = IN_MODIFY | IN_CLOSE_WRITE | IN_MOVE_SELF;

	i->events = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	if (i->events >= 0 && inotify_add_watch(i->events, fd_link(i->fd).path, changes) < 0)
		fd_clear(&i->events);
}

static struct search search_stores(const struct ingest *i)
{
	struct search s = {.fd = -1};

	for (size_t n = 0; n < i->stores->count; n++)
		search_store(i, &s, n);
	return s;
}

static enum ingest_state search(struct ingest *i)
{
	const struct search s = search_stores(i);
	struct stat st;

	if (s.fd >= 0) {
		i->fd = s.fd;
		i->size = fstat(s.fd, &st) == 0 ? (uint64_t)st.st_size : 0;
		i->total = s.total;
		i->grown_ms = clock_ms();
		i->is_queued = true;
		watch(i);
		return INGEST_RUNNING;
	}
	if (is_stored(i))
		return INGEST_DONE;
	if (!s.is_understood)
		return INGEST_HIDDEN;
	return clock_ms() < i->grown_ms + INGEST_STALL_MS ? INGEST_AWAITED : INGEST_STOPPED;
}

/* ---- Following it ---- */

static void read_events(struct ingest *i)
{
	struct inotify_event events[64]; /* those about a file have no name */
	ssize_t n = read(i->events, events, sizeof(events));

	for (ssize_t k = 0; k < n / (ssize_t)sizeof(*events); k++)
		if (events[k].mask & (IN_MODIFY | IN_CLOSE_WRITE))
			i->is_closed = events[k].mask & IN_CLOSE_WRITE;
}

static bool is_store_busy(const struct ingest *i)
{
	const struct search s = search_stores(i);

	fd_close(s.fd);
	return time(NULL) - s.busy_s <= INGEST_STALL_MS / 1000;
}

static bool is_stalled(struct ingest *i)
{
	if (clock_ms() < i->grown_ms + INGEST_STALL_MS || clock_ms() < i->excused_ms)
		return false;
	if (!i->is_queued)
		return true;
	i->excused_ms = clock_ms() + EXCUSE_MS;
	return !is_store_busy(i);
}

static enum ingest_state measure(struct ingest *i)
{
	bool stored = is_stored(i);
	struct stat st;

	if (fstat(i->fd, &st) != 0 || (uint64_t)st.st_size > i->total)
		return INGEST_STOPPED;
	if ((uint64_t)st.st_size != i->size) {
		i->grown_ms = clock_ms();
		i->is_queued = false;
	}
	i->size = (uint64_t)st.st_size;
	if (stored)
		return INGEST_DONE;
	uint64_t idle_ms = clock_ms() - i->grown_ms;
	bool is_over = i->size == i->total ? idle_ms >= INGEST_COMMIT_MS
	                                   : i->is_closed || is_stalled(i);
	return is_over || st.st_nlink == 0 ? INGEST_STOPPED : INGEST_RUNNING;
}

static void look(struct ingest *i)
{
	if (i->state == INGEST_DONE && !is_stored(i))
		i->state = INGEST_STOPPED;
	if (i->state == INGEST_HIDDEN || i->state == INGEST_AWAITED)
		i->state = search(i);
	if (i->state == INGEST_RUNNING)
		i->state = measure(i);
}

void ingest_init(
	struct ingest *i, const struct ingest_stores *stores, const uint8_t sha256[static 32])
{
	*i = (struct ingest){.fd = -1,
		.events = -1,
		.stores = stores,
		.grown_ms = clock_ms(),
		.digest = "sha256:"};
	hex_encode(sha256, 32, i->digest + strlen(i->digest));
	look(i);
}

void ingest_advance(struct ingest *i)
{
	bool polls = i->events < 0 && (i->state == INGEST_AWAITED || i->state == INGEST_RUNNING);

	if (poll(&(struct pollfd){i->events, POLLIN, 0}, 1, polls ? POLL_MS : WAIT_MS) > 0)
		read_events(i);
	look(i);
}

void ingest_fini(struct ingest *i)
{
	fd_close(i->events);
	fd_close(i->fd);
}

bool ingest_is_queued(const struct ingest_stores *stores, const uint8_t sha256[static 32])
{
	struct ingest i;

	ingest_init(&i, stores, sha256);
	bool is_queued = i.state == INGEST_RUNNING && i.size == 0 && is_store_busy(&i);
	ingest_fini(&i);
	return is_queued;
}
