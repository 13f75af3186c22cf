/* SPDX-License-Identifier: BSD-2-Clause */
/* The files that are being passed on, and the streams to the downstream machines. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "folder/folders.h"
#include "share/upload/arrivals.h"
#include "share/upload/upload_impl.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/local_user.h"
#include "sys/thread.h"

#define WAIT_MS 100 /* how often a waiting stream checks that its client is still there */
#define LAG_MS  3   /* how often it looks at a part that lags behind its status */
#define WARN_MS 60000
/* The line of a release is quiet while its first member syncs a file. */
#define RELEASE_QUIET_MS 5000
#define RENAMED_MS       2000 /* for the shared folders to find a release's renamed files */

struct reader {
	struct link link;
	struct upload *line; /* whose status admits the reader, and whose list it is in */
	struct upload *file; /* whose bytes it reads; only in a release another one */
	struct line_place place;
	int fd;
	int socket;         /* the client's, if the kernel sends the file; otherwise -1 */
	bool is_checked;    /* fd is a verified file in a shared folder, not a download */
	struct stat opened; /* that file's stat when it was opened */
	unsigned round;
	uint64_t read_ms, hold_ms;
};

static const struct line_status whole = {.role = LINE_WHOLE};

/* ---- Files ---- */

static void drop_part(struct upload *u)
{
	fd_clear(&u->fd);
	u->round++;
	pthread_cond_broadcast(&u->changed);
}

static void free_file(struct upload *u)
{
	drop_part(u);
	link_remove(&u->link);
	u->uploads->count--;
	pthread_cond_destroy(&u->changed);
	upload_end_line(u);
	arrivals_free(u->arrivals);
	free(u);
}

static void keep_only_roster(struct upload *u)
{
	drop_part(u);
	arrivals_free(u->arrivals);
	u->arrivals = NULL;
}

static uint64_t quiet_ms(const struct upload *u)
{
	return u->is_release ? RELEASE_QUIET_MS : LINE_QUIET_MS;
}

bool upload_is_quiet(const struct upload *u, uint64_t now)
{
	return now >= u->used_ms + quiet_ms(u);
}

static bool is_in_use(const struct upload *u)
{
	return u->is_open || u->users > 0 || !link_alone(&u->readers);
}

/* A small release may be whole, and its list deleted, before the next machine has read the list. */
static bool is_list_just_deleted(const struct upload *u, uint64_t now)
{
	bool is_recent = u->is_open || now < u->closed_ms + RENAMED_MS;

	return u->status.role == LINE_WHOLE && is_recent && arrivals_is_deleted_list(u->fd);
}

/* A roster stays, because only the first member talks to the head. Machines behind a narrow link
 * may go on for long after that member is done, and need their line when they join again. */
static void tidy(struct uploads *all, uint64_t now)
{
	for (struct link *l = all->files.next, *next; l != &all->files; l = next) {
		struct upload *u = container_of(l, struct upload, link);
		uint64_t since = u->used_ms > u->closed_ms ? u->used_ms : u->closed_ms;
		bool is_settling = u->is_release && now < u->closed_ms + RENAMED_MS;
		struct stat st; /* a deleted file goes at once, so that its space comes free */
		bool is_over = now >= since + (u->fd >= 0 ? UPLOAD_LINGER_MS : quiet_ms(u)) ||
		               (!is_settling && fstat(u->fd, &st) == 0 && st.st_nlink == 0 &&
				       !is_list_just_deleted(u, now));
		next = l->next;
		if (is_in_use(u) || !is_over)
			continue;
		u->has_lapsed = true;
		if (!u->roster || u->is_small)
			free_file(u);
		else if (u->fd >= 0)
			keep_only_roster(u);
	}
}

struct upload *upload_find(const struct uploads *all, const uint8_t sha256[static 32])
{
	for (struct link *l = all->files.next; l != &all->files; l = l->next) {
		struct upload *u = container_of(l, struct upload, link);
		if (memcmp(u->sha256, sha256, sizeof(u->sha256)) == 0)
			return u;
	}
	return NULL;
}

/* Makes room for the next of many files: frees the oldest of the downloads that only linger, the
 * quiet lines, and the lines of small files that nobody reads. One fetch can begin hundreds of the
 * latter in a second. */
static void evict(struct uploads *all)
{
	for (struct link *l = all->files.next; l != &all->files; l = l->next) {
		struct upload *u = container_of(l, struct upload, link);
		bool may_go = u->roster ? u->is_small || upload_is_quiet(u, clock_ms())
		                        : u->fd >= 0;
		if (may_go && !is_in_use(u)) {
			free_file(u);
			return;
		}
	}
}

struct upload *upload_find_or_add(struct uploads *all, const uint8_t sha256[static 32])
{
	struct upload *u = upload_find(all, sha256);

	if (!u && all->count == UPLOAD_FILES)
		evict(all);
	if (!u && all->count == UPLOAD_FILES)
		uploads_full(all, "too many files are being passed on at once: further ones get no "
				  "line, so their providers send more copies");
	if (u || all->count == UPLOAD_FILES || !(u = calloc(1, sizeof(*u))))
		return u;
	u->uploads = all;
	u->fd = -1;
	u->public_by = LOCAL_USER_NONE;
	memcpy(u->sha256, sha256, sizeof(u->sha256));
	thread_cond_init(&u->changed);
	link_init(&u->readers);
	link_init(&u->link);
	link_append(&all->files, &u->link);
	all->count++;
	return u;
}

/* Waits for a change, and keeps u meanwhile. Returns false on a timeout at end_ms. */
static bool await(struct upload *u, pthread_cond_t *cond, uint64_t end_ms)
{
	const struct timespec end = {(time_t)(end_ms / 1000), (long)(end_ms % 1000) * 1000000};

	u->users++;
	int error = pthread_cond_timedwait(cond, &u->uploads->lock, &end);
	u->users--;
	return error == 0;
}

bool upload_await_change(struct upload *u, uint64_t end_ms)
{
	return await(u, &u->changed, end_ms);
}

struct uploads *uploads_new(struct folders *folders, uploads_warn *warn, void *arg)
{
	struct uploads *all = calloc(1, sizeof(*all));

	if (!all)
		return NULL;
	all->folders = folders;
	all->warn = warn;
	all->arg = arg;
	pthread_mutex_init(&all->lock, NULL);
	thread_cond_init(&all->changed);
	link_init(&all->files);
	return all;
}

void uploads_free(struct uploads *all)
{
	if (!all)
		return;
	for (struct link *l = all->files.next, *next; l != &all->files; l = next) {
		next = l->next;
		free_file(container_of(l, struct upload, link));
	}
	pthread_cond_destroy(&all->changed);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

void uploads_full(struct uploads *all, const char *line)
{
	if (!all->warn || clock_ms() < all->quiet_ms)
		return;
	all->quiet_ms = clock_ms() + WARN_MS;
	all->warn(all->arg, line);
}

void uploads_tidy(struct uploads *all)
{
	pthread_mutex_lock(&all->lock);
	tidy(all, clock_ms());
	pthread_mutex_unlock(&all->lock);
}

/* ---- Files that are still being downloaded ---- */

struct upload *upload_open(struct uploads *all, const uint8_t sha256[static 32], int fd)
{
	pthread_mutex_lock(&all->lock);
	struct upload *u = upload_find_or_add(all, sha256);
	if (u && !u->is_open) {
		drop_part(u);
		u->fd = fd;
		u->is_open = true;
		u->is_trusted = false;
		u->public_by = LOCAL_USER_NONE;
		u->status = (struct line_status){.role = LINE_JOINING};
		u->told_ms = clock_ms();
	} else {
		close(fd);
		u = NULL;
	}
	pthread_mutex_unlock(&all->lock);
	return u;
}

void upload_trust(struct upload *u)
{
	pthread_mutex_lock(&u->uploads->lock);
	u->is_trusted = true;
	pthread_mutex_unlock(&u->uploads->lock);
}

void upload_call_public(struct upload *u, uid_t user)
{
	pthread_mutex_lock(&u->uploads->lock);
	u->public_by = user;
	pthread_mutex_unlock(&u->uploads->lock);
}

void upload_arrived(struct upload *u, const struct arrival *one)
{
	pthread_mutex_lock(&u->uploads->lock);
	arrivals_add(&u->arrivals, one);
	pthread_cond_broadcast(&u->uploads->changed);
	pthread_mutex_unlock(&u->uploads->lock);
}

static void cut_overtaken(const struct upload *u, uint64_t now);

void upload_update(struct upload *u, const struct line_status *status)
{
	pthread_mutex_lock(&u->uploads->lock);
	if (status->role == LINE_WHOLE && u->status.role != LINE_WHOLE)
		(void)fstat(u->fd, &u->complete);
	u->round += status->role == LINE_JOINING || status->size < u->status.size;
	u->status = *status;
	u->had_other_line = u->had_other_line || status->place.line != 0;
	u->is_release = status->step > 0;
	u->told_ms = clock_ms();
	cut_overtaken(u, u->told_ms);
	pthread_cond_broadcast(&u->changed);
	pthread_cond_broadcast(&u->uploads->changed);
	pthread_mutex_unlock(&u->uploads->lock);
}

void upload_close(struct upload *u)
{
	pthread_mutex_lock(&u->uploads->lock);
	u->is_open = false;
	u->closed_ms = clock_ms();
	if (u->status.role != LINE_WHOLE)
		drop_part(u);
	else if (!u->is_trusted)
		beneath_park(u->fd); /* or a follower would take its release for one in use */
	pthread_mutex_unlock(&u->uploads->lock);
}

/* ---- Which downstream machine may read ---- */

void upload_note_progress(struct upload *u, uint64_t now)
{
	for (struct link *l = u->readers.next; l != &u->readers; l = l->next) {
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
		if (r->read_ms > u->used_ms)
			u->used_ms = r->read_ms;
	}
}

static bool is_active(const struct reader *r, uint64_t now)
{
	return now < r->read_ms + LINE_TURN_MS;
}

/* Whether an elected head has lost the asker's line in a restart, and has begun a new one. The
 * asker has to join that, or both lines would share the head's link to the end. */
static bool is_forgotten(const struct upload *u, const struct line_place *asker)
{
	return u->status.role == LINE_HEAD && u->roster && !u->had_other_line && asker->line != 0 &&
	       asker->line != u->roster->line;
}

static bool is_beaten(const struct upload *u, const struct line_place *asker, uint64_t now)
{
	if (is_forgotten(u, asker))
		return true;
	for (struct link *l = u->readers.next; l != &u->readers; l = l->next) {
		const struct reader *r = container_of(l, struct reader, link);
		if (is_active(r, now) && line_beats(&r->place, asker))
			return true;
	}
	return line_turn_beats(&u->turn, asker, u->is_release, now);
}

bool upload_is_busy(const struct upload *u, uint64_t line, uint64_t now)
{
	if (line_turn_is_elsewhere(&u->turn, line, now))
		return true;
	for (struct link *l = u->readers.next; l != &u->readers; l = l->next) {
		const struct reader *r = container_of(l, struct reader, link);
		if ((line == 0 || r->place.line != line) && is_active(r, now))
			return true;
	}
	return false;
}

static enum line_answer admit(const struct reader *r, uint64_t now)
{
	const struct upload *u = r->line;
	bool is_whole = u->is_release ? u->fd < 0 : r->is_checked;

	if (!r->is_checked && (u->fd < 0 || r->file->fd < 0))
		return LINE_GONE;
	return line_admit(is_whole ? &whole : &u->status, &r->place, is_beaten(u, &r->place, now));
}

/* Disconnects the readers that the kernel serves, and that may no longer read. The others notice
 * that at their next chunk. */
static void cut_overtaken(const struct upload *u, uint64_t now)
{
	for (struct link *l = u->readers.next; l != &u->readers; l = l->next) {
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
	struct upload *u = r->file;
	uint64_t end_ms = clock_ms() + WAIT_MS;

	do {
		r->line->used_ms = u->used_ms = r->read_ms = clock_ms();
		if ((!r->is_checked && r->round != u->round) || admit(r, r->read_ms) != LINE_SERVE)
			return -1;
		uint64_t size = r->is_checked ? (uint64_t)r->opened.st_size : u->status.size;
		if (size > at)
			return (ssize_t)(size - at < max ? size - at : max);
	} while (upload_await_change(u, end_ms));
	return 0;
}

/* Whether what was just read may be sent. If a download's file may not, it is dropped. */
static bool is_still_shared(const struct reader *r)
{
	struct upload *u = r->file;
	struct uploads *all = u->uploads;

	if (r->is_checked)
		return beneath_is_unchanged(r->fd, &r->opened);
	pthread_mutex_lock(&all->lock);
	bool is_own = u->is_trusted || !all->folders;
	bool is_whole = u->status.role == LINE_WHOLE && !u->is_trusted;
	struct stat complete = u->complete;
	pthread_mutex_unlock(&all->lock);
	bool is_unchanged = !is_whole || beneath_is_unchanged(r->fd, &complete);
	if (is_unchanged && (is_own || folders_hold(all->folders, r->fd, FOLDERS_ANY)))
		return true;
	pthread_mutex_lock(&all->lock);
	bool is_same_part = r->round == u->round;
	bool is_kept = is_same_part && is_unchanged && is_list_just_deleted(u, clock_ms());
	if (is_same_part && !is_kept)
		drop_part(u);
	pthread_mutex_unlock(&all->lock);
	return is_kept;
}

static ssize_t reader_read(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct reader *r = arg;

	pthread_mutex_lock(&r->file->uploads->lock);
	ssize_t n = await_bytes(r, at, max);
	bool may_lag = !r->is_checked && r->file->is_trusted;
	pthread_mutex_unlock(&r->file->uploads->lock);
	if (n <= 0)
		return n;
	n = pread(r->fd, buffer, (size_t)n, (off_t)at);
	if (n == 0 && may_lag) {
		poll(NULL, 0, LAG_MS);
		return 0;
	}
	return is_still_shared(r) && n > 0 ? n : -1;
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
	cut_overtaken(r->line, clock_ms());
	pthread_mutex_unlock(&r->file->uploads->lock);
	return fd;
}

static void reader_close(void *arg)
{
	struct reader *r = arg;

	if (r->file) {
		struct uploads *all = r->file->uploads;
		pthread_mutex_lock(&all->lock);
		upload_note_progress(r->line, clock_ms());
		if (line_is_same_place(&r->line->turn.place, &r->place))
			r->line->turn.ms = r->read_ms;
		r->file->users--;
		link_remove(&r->link);
		pthread_mutex_unlock(&all->lock);
	}
	fd_close(r->socket);
	fd_close(r->fd);
	free(r);
}

static const unsigned codes[] = {[LINE_SERVE] = 200,
	[LINE_LATER] = LINE_HTTP_LATER,
	[LINE_GONE] = LINE_HTTP_GONE,
	[LINE_PASSED] = LINE_HTTP_PASSED};

/* Applies the line's rules to a new request. */
static enum line_answer admit_new(struct reader *r)
{
	struct upload *u = r->line;

	u->used_ms = r->read_ms = clock_ms();
	enum line_answer answer = admit(r, r->read_ms);
	if (answer == LINE_SERVE)
		line_turn_take(&u->turn, &r->place, r->read_ms);
	return answer;
}

/* Adds r to the line's readers, if the rules admit it. Returns the HTTP status. */
static unsigned seat(struct reader *r, bool if_idle, uint64_t *total)
{
	struct upload *u = r->line;
	uint64_t end_ms = clock_ms() + r->hold_ms;
	enum line_answer answer;

	upload_note_progress(u, clock_ms());
	if (if_idle && upload_is_busy(u, r->place.line, clock_ms()))
		return LINE_HTTP_PASSED;
	while ((answer = admit_new(r)) == LINE_LATER && upload_await_change(u, end_ms))
		;
	if (answer != LINE_SERVE)
		return codes[answer];
	if (!r->is_checked && (r->fd = beneath_unpark(r->file->fd)) < 0)
		return LINE_HTTP_LATER;
	*total = r->is_checked ? (uint64_t)r->opened.st_size : r->file->status.total;
	r->round = r->file->round;
	link_append(&u->readers, &r->link);
	cut_overtaken(u, r->read_ms);
	return 200;
}

/* Opens a small file that has just arrived. Releases the lock meanwhile. */
static bool open_arrived(struct reader *r, const uint8_t sha256[static 32])
{
	struct upload *u = r->line;
	char path[PATH_MAX];
	struct arrival one = {.path = path};

	if (!arrivals_find(u->arrivals, sha256, &one))
		return false;
	u->users++;
	pthread_mutex_unlock(&u->uploads->lock);
	r->fd = arrivals_open(u->uploads->folders, &one, &r->opened);
	pthread_mutex_lock(&u->uploads->lock);
	u->users--;
	return r->is_checked = r->fd >= 0;
}

/* Waits until this machine's fetch of the release comes to the file, and finds its bytes. Returns
 * the HTTP status. */
static unsigned find_in_release(struct reader *r, const uint8_t sha256[static 32], uint64_t step)
{
	struct upload *u = r->line;
	uint64_t end_ms = clock_ms() + r->hold_ms;

	do {
		enum line_answer answer = admit_new(r);
		struct upload *part = upload_find(u->uploads, sha256);
		if (answer == LINE_GONE || answer == LINE_PASSED)
			return codes[answer];
		cut_overtaken(u, r->read_ms);
		if (part && part->fd >= 0 && part->status.total > 0) {
			r->file = part;
			return 200;
		}
		bool is_whole = u->status.role == LINE_WHOLE;
		bool is_past = is_whole || u->status.step > step;
		if (open_arrived(r, sha256))
			return 200;
		if (is_past)
			return is_whole && clock_ms() < u->told_ms + RENAMED_MS ? LINE_HTTP_LATER
			                                                        : LINE_HTTP_LACKS;
	} while (await(u, &u->uploads->changed, end_ms));
	return LINE_HTTP_LATER;
}

bool upload_is_kind(struct upload *u, bool is_release)
{
	bool is_free = u->fd < 0 && link_alone(&u->readers) &&
	               (!u->roster || upload_is_quiet(u, clock_ms()));

	if (is_free && u->is_release != is_release) {
		upload_end_line(u);
		u->is_release = is_release;
	}
	return u->is_release == is_release;
}

static unsigned find_and_seat(struct uploads *all, struct reader *r,
	const uint8_t sha256[static 32], const struct line_claim *claim, uint64_t *total)
{
	const uint8_t *key = claim->in_release ? claim->release : sha256;
	unsigned status = 200;

	r->file = r->line = r->is_checked ? upload_find_or_add(all, key) : upload_find(all, key);
	if (!r->line)
		return r->is_checked ? 0 : LINE_HTTP_GONE;
	/* Only its first status shows that a part is a release, and a request may overtake that. */
	if (!upload_is_kind(r->line, claim->in_release))
		return r->line->is_open && r->line->status.role == LINE_JOINING ? LINE_HTTP_LATER
		                                                                : LINE_HTTP_GONE;
	if (claim->in_release && !r->is_checked)
		status = find_in_release(r, sha256, claim->step);
	r->file->users++;
	if (status == 200)
		status = seat(r, claim->if_idle, total);
	r->file->users -= status != 200;
	return status;
}

/* Whether a guest may get the part, or the small file that has just arrived. A guest's fetch can
 * name any file as an arrival, so its word counts only for that guest's own files. */
static bool is_public(const struct reader *r)
{
	struct uploads *all = r->file->uploads;
	struct stat st;

	pthread_mutex_lock(&all->lock);
	bool is_layer = !r->is_checked && r->file->is_trusted;
	uid_t user = r->is_checked || r->round == r->file->round ? r->file->public_by
	                                                         : LOCAL_USER_NONE;
	pthread_mutex_unlock(&all->lock);
	bool is_called_public = user == 0 || (fstat(r->fd, &st) == 0 && st.st_uid == user);
	return !is_layer && (is_called_public || folders_hold(all->folders, r->fd, FOLDERS_PUBLIC));
}

unsigned upload_read(struct uploads *all, const struct upload_request *request,
	const struct line_claim *claim, struct http_stream *stream, uint64_t *total)
{
	struct reader *r = malloc(sizeof(*r));
	unsigned status = request->fd >= 0 ? 0 : LINE_HTTP_GONE;

	if (!r)
		return status;
	*r = (struct reader){.place = claim->place,
		.fd = request->fd,
		.socket = -1,
		.hold_ms = request->is_hurried ? 0 : UPLOAD_HOLD_MS,
		.is_checked = request->fd >= 0};
	link_init(&r->link);
	if (!r->is_checked || fstat(r->fd, &r->opened) == 0) {
		pthread_mutex_lock(&all->lock);
		status = find_and_seat(all, r, request->sha256, claim, total);
		pthread_mutex_unlock(&all->lock);
	}
	/* In a release, the guest stays in the line for the other files. */
	unsigned refusal = claim->in_release ? LINE_HTTP_LACKS : LINE_HTTP_PRIVATE;
	if (status == 200 && request->is_for_guest && request->fd < 0 && !is_public(r)) {
		reader_close(r);
		return refusal;
	}
	if (status == 200) {
		*stream = (struct http_stream){reader_read, reader_close, r};
		return status;
	}
	if (r->fd != request->fd)
		close(r->fd);
	free(r);
	return request->is_private && request->fd < 0 && status != LINE_HTTP_LATER ? refusal
	                                                                           : status;
}
