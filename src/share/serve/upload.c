/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/upload.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/link.h"
#include "folder/folders.h"
#include "sys/clock.h"
#include "sys/thread.h"

#define WAIT_MS   100 /* how often a waiting stream checks that its client is still there */
#define WARN_MS   60000
#define ACTIVE_MS 2000 /* a reader that is idle for so long no longer blocks others */

struct uploads {
	struct folders *folders;
	uploads_warn *warn;
	void *arg;
	_Atomic(uint64_t) quiet_ms; /* no warning is logged before this time */
	pthread_mutex_t lock;       /* guards everything; never held while a file is read */
	struct link files;
	size_t count;
	uint64_t spooled;
};

/* The state of one file: its download, its readers, and the line that this machine heads for
 * it. */
struct upload {
	struct link link;
	struct uploads *uploads;
	uint8_t sha256[32];
	pthread_cond_t changed;
	struct link readers;
	unsigned users;             /* waiting threads that hold a pointer to this */
	uint64_t used_ms;           /* time of the last request or read */
	struct line_roster *roster; /* the line's members; NULL: this machine is not its head */

	int fd;       /* the file being downloaded; -1: there is none */
	bool is_open; /* a download is writing it */
	uint64_t closed_ms, spooled;
	unsigned round; /* incremented to disconnect the current readers */
	struct line_status status;
	struct stat complete; /* the file's stat when the role became LINE_WHOLE */
};

struct reader {
	struct link link;
	struct upload *file;
	struct line_place place;
	int fd;
	int socket;         /* the client's, if the kernel sends the file; otherwise -1 */
	bool is_checked;    /* fd is a verified file in a shared folder, not a download */
	struct stat opened; /* that file's stat when it was opened */
	unsigned round;
	uint64_t read_ms;
};

static const struct line_status whole = {.role = LINE_WHOLE};

/* ---- Files ---- */

static void drop_part(struct upload *p)
{
	if (p->fd >= 0)
		close(p->fd);
	p->uploads->spooled -= p->spooled;
	p->spooled = 0;
	p->fd = -1;
	p->round++;
	pthread_cond_broadcast(&p->changed);
}

static void free_file(struct upload *p)
{
	drop_part(p);
	link_remove(&p->link);
	p->uploads->count--;
	pthread_cond_destroy(&p->changed);
	free(p->roster);
	free(p);
}

static void tidy(struct uploads *d, uint64_t now)
{
	for (struct link *l = d->files.next, *next; l != &d->files; l = next) {
		struct upload *p = container_of(l, struct upload, link);
		uint64_t since = p->used_ms > p->closed_ms ? p->used_ms : p->closed_ms;
		next = l->next;
		if (!p->is_open && p->users == 0 && link_alone(&p->readers) &&
			now >= since + (p->fd >= 0 ? UPLOAD_LINGER_MS : LINE_QUIET_MS))
			free_file(p);
	}
}

static struct upload *find_file(const struct uploads *d, const uint8_t sha256[static 32])
{
	for (struct link *l = d->files.next; l != &d->files; l = l->next) {
		struct upload *p = container_of(l, struct upload, link);
		if (memcmp(p->sha256, sha256, sizeof(p->sha256)) == 0)
			return p;
	}
	return NULL;
}

/* Returns NULL if UPLOAD_FILES is reached, or if out of memory. */
static struct upload *find_or_add(struct uploads *d, const uint8_t sha256[static 32])
{
	struct upload *p = find_file(d, sha256);

	if (!p && d->count == UPLOAD_FILES)
		uploads_full(d, "too many files are being passed on at once: further ones get no "
				"line, so their providers send more copies");
	if (p || d->count == UPLOAD_FILES || !(p = calloc(1, sizeof(*p))))
		return p;
	p->uploads = d;
	p->fd = -1;
	memcpy(p->sha256, sha256, sizeof(p->sha256));
	thread_cond_init(&p->changed);
	link_init(&p->readers);
	link_init(&p->link);
	link_append(&d->files, &p->link);
	d->count++;
	return p;
}

/* Waits until the file's state changes. Returns false on a timeout at end_ms. */
static bool await_change(struct upload *p, uint64_t end_ms)
{
	const struct timespec end = {(time_t)(end_ms / 1000), (long)(end_ms % 1000) * 1000000};

	p->users++;
	int error = pthread_cond_timedwait(&p->changed, &p->uploads->lock, &end);
	p->users--;
	return error == 0;
}

struct uploads *uploads_new(struct folders *folders, uploads_warn *warn, void *arg)
{
	struct uploads *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->folders = folders;
	d->warn = warn;
	d->arg = arg;
	pthread_mutex_init(&d->lock, NULL);
	link_init(&d->files);
	return d;
}

void uploads_free(struct uploads *d)
{
	if (!d)
		return;
	tidy(d, CLOCK_NEVER);
	pthread_mutex_destroy(&d->lock);
	free(d);
}

void uploads_full(struct uploads *d, const char *line)
{
	uint64_t now = clock_ms();

	if (!d->warn || now < d->quiet_ms)
		return;
	d->quiet_ms = now + WARN_MS;
	d->warn(d->arg, line);
}

void uploads_tidy(struct uploads *d)
{
	pthread_mutex_lock(&d->lock);
	tidy(d, clock_ms());
	pthread_mutex_unlock(&d->lock);
}

/* ---- Files that are still being downloaded ---- */

struct upload *upload_open(struct uploads *d, const uint8_t sha256[static 32], int fd,
	uint64_t spooled, uint64_t spool_max)
{
	pthread_mutex_lock(&d->lock);
	struct upload *p = find_or_add(d, sha256);
	if (p && !p->is_open &&
		(spooled == 0 || (spooled <= spool_max && d->spooled <= spool_max - spooled))) {
		drop_part(p);
		p->fd = fd;
		p->is_open = true;
		p->status = (struct line_status){.role = LINE_JOINING};
		p->spooled = spooled;
		d->spooled += spooled;
	} else {
		close(fd);
		p = NULL;
	}
	pthread_mutex_unlock(&d->lock);
	return p;
}

void upload_update(struct upload *p, const struct line_status *status)
{
	pthread_mutex_lock(&p->uploads->lock);
	if (status->role == LINE_WHOLE && p->status.role != LINE_WHOLE)
		(void)fstat(p->fd, &p->complete);
	p->round += status->role == LINE_JOINING || status->size < p->status.size;
	p->status = *status;
	pthread_cond_broadcast(&p->changed);
	pthread_mutex_unlock(&p->uploads->lock);
}

void upload_close(struct upload *p)
{
	struct uploads *d = p->uploads;

	pthread_mutex_lock(&d->lock);
	p->is_open = false;
	p->closed_ms = clock_ms();
	if (p->status.role != LINE_WHOLE)
		drop_part(p);
	pthread_mutex_unlock(&d->lock);
}

/* ---- Which downstream machine may read ---- */

/* Records when the readers that the kernel serves have last taken bytes. */
static void note_progress(struct upload *p, uint64_t now)
{
	for (struct link *l = p->readers.next; l != &p->readers; l = l->next) {
		struct reader *r = container_of(l, struct reader, link);
		struct tcp_info info;
		socklen_t len = sizeof(info);
		if (r->socket < 0 || getsockopt(r->socket, IPPROTO_TCP, TCP_INFO, &info, &len) != 0)
			continue;
		/* A dead client acknowledges nothing, and a stopped one is sent nothing. */
		uint32_t idle_ms = info.tcpi_last_data_sent > info.tcpi_last_ack_recv
		                           ? info.tcpi_last_data_sent
		                           : info.tcpi_last_ack_recv;
		if (now > r->read_ms + idle_ms)
			r->read_ms = now - idle_ms;
		if (r->read_ms > p->used_ms)
			p->used_ms = r->read_ms;
	}
}

static bool is_active(const struct reader *r, uint64_t now)
{
	return now < r->read_ms + ACTIVE_MS;
}

static uint32_t find_rival(const struct upload *p, uint64_t line, uint64_t now)
{
	uint32_t rival = 0;

	for (struct link *l = p->readers.next; l != &p->readers; l = l->next) {
		const struct reader *r = container_of(l, struct reader, link);
		if (r->place.line == line && !r->place.is_leaf && r->place.number > rival &&
			is_active(r, now))
			rival = r->place.number;
	}
	return rival;
}

/* Whether the file is being sent to a machine outside the line with the id `line`. If line is 0,
 * any machine counts. */
static bool is_busy(const struct upload *p, uint64_t line, uint64_t now)
{
	for (struct link *l = p->readers.next; l != &p->readers; l = l->next) {
		const struct reader *r = container_of(l, struct reader, link);
		if ((line == 0 || r->place.line != line) && is_active(r, now))
			return true;
	}
	return false;
}

static enum line_answer admit(const struct reader *r, uint64_t now)
{
	const struct upload *p = r->file;

	if (!r->is_checked && p->fd < 0)
		return LINE_GONE;
	return line_admit(
		r->is_checked ? &whole : &p->status, &r->place, find_rival(p, r->place.line, now));
}

/* Disconnects the readers that the kernel serves, and that may no longer read. The others notice
 * that at their next chunk. */
static void cut_overtaken(const struct upload *p, uint64_t now)
{
	for (struct link *l = p->readers.next; l != &p->readers; l = l->next) {
		const struct reader *r = container_of(l, struct reader, link);
		if (r->socket >= 0 && admit(r, now) != LINE_SERVE)
			shutdown(r->socket, SHUT_RDWR);
	}
}

/* ---- Streams ---- */

/* Waits briefly for data, and returns how many bytes from offset `at` may be sent. Returns -1 if
 * the reader must be disconnected. */
static ssize_t await_bytes(struct reader *r, uint64_t at, size_t max)
{
	struct upload *p = r->file;
	uint64_t end_ms = clock_ms() + WAIT_MS;

	do {
		p->used_ms = r->read_ms = clock_ms();
		if ((!r->is_checked && r->round != p->round) || admit(r, r->read_ms) != LINE_SERVE)
			return -1;
		uint64_t size = r->is_checked ? (uint64_t)r->opened.st_size : p->status.size;
		if (size > at)
			return (ssize_t)(size - at < max ? size - at : max);
	} while (await_change(p, end_ms));
	return 0;
}

static bool is_unchanged(int fd, const struct stat *before)
{
	struct stat now;

	return fstat(fd, &now) == 0 && now.st_size == before->st_size &&
	       now.st_mtim.tv_sec == before->st_mtim.tv_sec &&
	       now.st_mtim.tv_nsec == before->st_mtim.tv_nsec;
}

/* Whether what was just read may be sent. If a download's file may not, it is dropped. */
static bool is_still_shared(const struct reader *r)
{
	struct upload *p = r->file;
	struct uploads *d = p->uploads;

	if (r->is_checked)
		return is_unchanged(r->fd, &r->opened);
	pthread_mutex_lock(&d->lock);
	bool is_own = p->spooled > 0 || !d->folders, is_whole = p->status.role == LINE_WHOLE;
	struct stat complete = p->complete;
	pthread_mutex_unlock(&d->lock);
	if ((is_own || folders_hold(d->folders, r->fd)) &&
		(!is_whole || is_unchanged(r->fd, &complete)))
		return true;
	pthread_mutex_lock(&d->lock);
	if (r->round == p->round)
		drop_part(p);
	pthread_mutex_unlock(&d->lock);
	return false;
}

static ssize_t reader_read(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct reader *r = arg;

	pthread_mutex_lock(&r->file->uploads->lock);
	ssize_t n = await_bytes(r, at, max);
	pthread_mutex_unlock(&r->file->uploads->lock);
	if (n <= 0)
		return n;
	n = pread(r->fd, buffer, (size_t)n, (off_t)at);
	return n > 0 && is_still_shared(r) ? n : -1;
}

int upload_by_sendfile(const struct http_stream *stream, int socket)
{
	struct reader *r = stream->arg;
	int fd = r->fd;

	if (socket < 0)
		return -1;
	pthread_mutex_lock(&r->file->uploads->lock);
	r->socket = socket;
	r->fd = -1;
	cut_overtaken(r->file, clock_ms());
	pthread_mutex_unlock(&r->file->uploads->lock);
	return fd;
}

static void reader_close(void *arg)
{
	struct reader *r = arg;

	if (r->file) {
		struct uploads *d = r->file->uploads;
		pthread_mutex_lock(&d->lock);
		note_progress(r->file, clock_ms());
		link_remove(&r->link);
		pthread_mutex_unlock(&d->lock);
	}
	if (r->socket >= 0)
		close(r->socket);
	if (r->fd >= 0)
		close(r->fd);
	free(r);
}

/* Adds r to the file's readers, if the line's rules admit it. Returns the HTTP status. */
static unsigned seat(struct reader *r, bool if_idle, uint64_t *total)
{
	static const unsigned codes[] = {[LINE_SERVE] = 200,
		[LINE_LATER] = LINE_HTTP_LATER,
		[LINE_GONE] = LINE_HTTP_GONE,
		[LINE_PASSED] = LINE_HTTP_PASSED};
	struct upload *p = r->file;
	uint64_t end_ms = clock_ms() + UPLOAD_HOLD_MS;
	enum line_answer answer;

	note_progress(p, clock_ms());
	if (if_idle && is_busy(p, r->place.line, clock_ms()))
		return LINE_HTTP_PASSED;
	do
		p->used_ms = r->read_ms = clock_ms();
	while ((answer = admit(r, r->read_ms)) == LINE_LATER && await_change(p, end_ms));
	if (answer != LINE_SERVE)
		return codes[answer];
	if (!r->is_checked && (r->fd = dup(p->fd)) < 0)
		return LINE_HTTP_LATER;
	*total = r->is_checked ? (uint64_t)r->opened.st_size : p->status.total;
	r->round = p->round;
	link_append(&p->readers, &r->link);
	cut_overtaken(p, r->read_ms);
	return 200;
}

unsigned upload_read(struct uploads *d, const struct upload_request *request,
	const struct line_claim *claim, struct http_stream *stream, uint64_t *total)
{
	struct reader *r = malloc(sizeof(*r));
	unsigned status = request->fd >= 0 ? 0 : LINE_HTTP_GONE;

	if (!r)
		return status;
	*r = (struct reader){.place = claim->place,
		.fd = request->fd,
		.socket = -1,
		.is_checked = request->fd >= 0};
	link_init(&r->link);
	if (!r->is_checked || fstat(r->fd, &r->opened) == 0) {
		pthread_mutex_lock(&d->lock);
		r->file = r->is_checked ? find_or_add(d, request->sha256)
		                        : find_file(d, request->sha256);
		if (r->file)
			status = seat(r, claim->if_idle, total);
		pthread_mutex_unlock(&d->lock);
	}
	if (status == 200)
		*stream = (struct http_stream){reader_read, reader_close, r};
	else
		free(r);
	return status;
}

/* ---- Status and joins ---- */

unsigned upload_status(struct uploads *d, const struct upload_request *r, struct line_status *out)
{
	*out = (struct line_status){.role = LINE_WHOLE, .size = r->size, .total = r->size};
	if (r->fd >= 0)
		return 200;
	pthread_mutex_lock(&d->lock);
	const struct upload *p = find_file(d, r->sha256);
	bool is_here = p && p->fd >= 0;
	if (is_here)
		*out = p->status;
	pthread_mutex_unlock(&d->lock);
	return is_here ? 200 : LINE_HTTP_GONE;
}

static bool begin_line(struct upload *p)
{
	uint64_t random;

	free(p->roster);
	p->roster = getrandom(&random, sizeof(random), 0) == sizeof(random)
	                    ? calloc(1, sizeof(*p->roster))
	                    : NULL;
	/* The line's id stays within 53 bits, so it is exact as a number in JavaScript. */
	if (p->roster)
		p->roster->line = (random >> 12) + 1;
	return p->roster != NULL;
}

static unsigned enrol(struct upload *p, const struct upload_request *r,
	const struct line_join *join, struct line_ticket *out)
{
	uint64_t end_ms = clock_ms() + UPLOAD_HOLD_MS;

	while (r->fd < 0 && p->fd >= 0 && p->status.role == LINE_JOINING)
		if (!await_change(p, end_ms))
			return LINE_HTTP_LATER;
	if (r->fd < 0 &&
		(p->fd < 0 || (p->status.role != LINE_HEAD && p->status.role != LINE_WHOLE)))
		return LINE_HTTP_GONE;
	uint64_t now = clock_ms();
	note_progress(p, now);
	if ((!p->roster || p->roster->line == join->spoiled || now >= p->used_ms + LINE_QUIET_MS) &&
		!begin_line(p))
		return LINE_HTTP_GONE;
	if (join->if_idle && (is_busy(p, p->roster->line, now) || p->roster->last >= LINE_LONG))
		return LINE_HTTP_PASSED;
	p->used_ms = now;
	line_enrol(p->roster, join->member.port ? &join->member : NULL, out);
	out->total = r->fd >= 0 ? r->size : p->status.total;
	return 200;
}

unsigned upload_join(struct uploads *d, const struct upload_request *r,
	const struct line_join *join, struct line_ticket *out)
{
	pthread_mutex_lock(&d->lock);
	struct upload *p = r->fd >= 0 ? find_or_add(d, r->sha256) : find_file(d, r->sha256);
	unsigned status = p ? enrol(p, r, join, out) : LINE_HTTP_GONE;
	pthread_mutex_unlock(&d->lock);
	return status;
}
