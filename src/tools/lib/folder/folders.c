/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/folders.h"

#include <errno.h>
#include <fcntl.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "sys/clock.h"
#include "folder/folders_impl.h"
#include "folder/privacy.h"
#include "sys/fd.h"

#define SLEEP_MS 60000 /* the longest timeout: poll() does not count time in suspend */

/* The pause between two saves of the hash cache is SAVE_MS, or SAVE_TIMES the duration of the last
 * save if that is longer. */
#define SAVE_MS    60000
#define SAVE_TIMES 100

#define CONFIRM_MAX (64 << 20) /* the largest file that folders_open() hashes again itself */

#define SAVE_TRIES    20 /* at shutdown, while another process locks the hash cache */
#define SAVE_PAUSE_US 50000

/* ---- Starting ---- */

static int poll_for(struct folders *f, int fd)
{
	struct epoll_event event = {.events = EPOLLIN};

	return epoll_ctl(f->epoll_fd, EPOLL_CTL_ADD, fd, &event);
}

static int open_descriptors(struct folders *f)
{
	f->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	f->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (f->epoll_fd < 0 || f->wake_fd < 0 || poll_for(f, f->wake_fd) != 0)
		return DHT_ERR_SYSTEM;
	if (f->announcer.dht && poll_for(f, dht_fd(f->announcer.dht)) != 0)
		return DHT_ERR_SYSTEM;
	if (f->once)
		return 0;
	f->mounts_fd = open("/proc/self/mounts", O_RDONLY | O_CLOEXEC);
	/* If this fails, as at the user's limit of inotify instances, the folders are scanned more
	 * often instead. */
	f->inotify_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (f->inotify_fd >= 0 && poll_for(f, f->inotify_fd) != 0)
		return DHT_ERR_SYSTEM;
	return 0;
}

static int copy_roots(struct folders *f, const struct folders_conf *conf)
{
	for (size_t i = 0; i < conf->path_count; i++)
		if (strlen(conf->paths[i]) >= PATH_MAX) {
			errno = ENAMETOOLONG;
			return DHT_ERR_SYSTEM;
		}
	f->roots = calloc(conf->path_count + FOLDERS_PATHS_MAX, sizeof(*f->roots));
	if (!f->roots)
		return DHT_ERR_MEMORY;
	folders_set_paths(f, conf->paths, conf->path_count);
	return 0;
}

static void tell_lost(void *folders)
{
	const char *text = "the servers have lost announcements: announcing all files again";

	events_send(folders, &(struct folders_event){.kind = FOLDERS_NOTE, .text = text});
}

static int start(struct folders *f, const struct folders_conf *conf)
{
	const struct hasher_conf hashing = {
		.next = hash_next,
		.is_hung = hash_is_hung,
		.done = hash_done,
		.arg = f,
		.threads = conf->threads,
		.tables = f->tables,
		.as_is = conf->once,
	};
	int err;

	f->announcer.dht = conf->dht;
	f->announcer.contents = &f->contents;
	f->announcer.lock = &f->lock;
	f->announcer.lost = tell_lost;
	f->announcer.arg = f;
	hmap_init(&f->watches, f->watch_chains, WATCH_CHAINS);
	if (!tree_init(&f->tree) || !names_resize(f) || !contents_init(&f->contents) ||
		!announcer_init(&f->announcer, conf->places, conf->place_count) ||
		!hash_cache_init(&f->cache, conf->cache_file))
		return DHT_ERR_MEMORY;
	err = copy_roots(f, conf);
	if (err == 0)
		err = open_descriptors(f);
	if (err)
		return err;
	f->save_ms = clock_boot_ms() + SAVE_MS;
	f->fs = fs_thread_new(f->inotify_fd);
	f->hasher = f->fs ? hasher_new(&hashing) : NULL;
	return f->hasher ? 0 : DHT_ERR_SYSTEM;
}

int folders_new(struct folders **out, const struct folders_conf *conf)
{
	struct folders *f = calloc(1, sizeof(*f));

	*out = NULL;
	if (!f)
		return DHT_ERR_MEMORY;
	f->epoll_fd = f->wake_fd = f->inotify_fd = f->mounts_fd = f->interrupt_fd = f->cache.fd =
		-1;
	f->event = conf->event;
	f->arg = conf->arg;
	f->once = conf->once;
	f->user = geteuid();
	hmap_init(&f->vouches, f->vouch_chains, VOUCH_CHAINS);
	link_init(&f->vouch_order);
	link_init(&f->later);
	link_init(&f->fresh);
	hash_init(f);
	f->tables = piece_store_path(conf->cache_file);
	pthread_mutex_init(&f->lock, NULL);
	pthread_cond_init(&f->room, NULL);
	int err = start(f, conf), saved = errno;
	if (err) {
		folders_free(f);
		errno = saved;
		return err;
	}
	*out = f;
	return 0;
}

/* ---- The hash cache ---- */

struct list {
	struct folders *folders;
	struct hash_cache_item *items;
	size_t count;
};

static void list_one(void *list, struct entry *e)
{
	struct list *l = list;

	if (e->state != ENTRY_KNOWN)
		return;
	const struct hash_cache_key key = hash_cache_key(
		&e->stamp, e->size, e->parent->volume, tree_root(e)->cached_as);
	for (size_t i = 0; i < key.count; i++)
		l->items[l->count++] = (struct hash_cache_item){
			key.stamps[i], l->folders->contents.items[e->content].sha256, key.group};
}

static bool is_known(void *folders, const uint8_t sha256[32])
{
	const struct folders *f = folders;

	return contents_find(&f->contents, sha256) != 0;
}

/* Writes the hashes of all known files to the hash cache. Returns 0 or an errno. */
static int save(struct folders *f)
{
	struct list list = {.folders = f};
	int err = ENOMEM;

	if (!f->cache.path)
		return 0;
	f->cache.keeps_expired = !f->saved_all && !scan_done(f);
	list.items = calloc(HASH_CACHE_STAMPS * f->tree.count + 1, sizeof(*list.items));
	if (list.items) {
		tree_each(&f->tree, list_one, &list);
		err = hash_cache_save(&f->cache, list.items, list.count);
	}
	free(list.items);
	if (scan_done(f))
		piece_store_tidy(f->tables, is_known, f);
	return err;
}

/* Saves the hash cache if it is out of date: periodically, and once as soon as the first scan is
 * fully hashed. */
static void save_if_due(struct folders *f, uint64_t now_ms)
{
	bool all = scan_done(f) && f->pending == 0 && !f->saved_all;

	if (!f->learned || (now_ms < f->save_ms && !all))
		return;
	f->learned = save(f) != 0;
	f->saved_all = all || f->saved_all;
	uint64_t end_ms = clock_boot_ms(), pause_ms = (end_ms - now_ms) * SAVE_TIMES;
	f->save_ms = end_ms + (pause_ms > SAVE_MS ? pause_ms : SAVE_MS);
}

/* ---- Ending ---- */

void folders_withdraw(struct folders *f, uint32_t wait_ms)
{
	uint64_t end_ms = clock_boot_ms() + wait_ms, now_ms;
	struct epoll_event event;

	if (!f->announcer.dht)
		return;
	announcer_stop(&f->announcer);
	f->interrupted = true;
	while (folders_process(f) == 0 && !announcer_idle(&f->announcer)) {
		int wait = folders_timeout_ms(f);
		now_ms = clock_boot_ms();
		if (now_ms >= end_ms)
			return;
		if (wait < 0 || (uint64_t)wait > end_ms - now_ms)
			wait = (int)(end_ms - now_ms);
		(void)epoll_wait(f->epoll_fd, &event, 1, wait);
	}
}

/* Frees those entries of the list that were removed from the tree. */
static void free_list(struct entry *e)
{
	struct entry *next;

	for (; e; e = next) {
		next = e->next;
		if (e->gone)
			free(e);
	}
}

static void free_entries(struct folders *f)
{
	for (size_t i = 0; i < f->result_count; i++)
		free_list(f->results[i].file);
	hash_fini(f);
	free_list(f->unread);
	free_list(f->reading);
	tree_fini(&f->tree);
	free(f->inodes.chains);
	contents_fini(&f->contents);
}

static void close_all(struct folders *f)
{
	const int fds[] = {f->epoll_fd, f->wake_fd, f->inotify_fd, f->mounts_fd};

	for (size_t i = 0; i < countof(fds); i++)
		fd_close(fds[i]);
	for (size_t i = 0; i < f->root_count; i++)
		fd_close(f->roots[i].fd);
	free(f->roots);
}

void folders_free(struct folders *f)
{
	if (!f)
		return;
	pthread_mutex_lock(&f->lock);
	f->closing = true;
	pthread_cond_broadcast(&f->room);
	pthread_mutex_unlock(&f->lock);
	bool ended = hasher_free(f->hasher);
	fs_thread_free(f->fs);
	for (size_t i = 0; i < f->hang_count; i++)
		fs_thread_free(f->hangs[i].fs);
	/* Retry while the hash cache is locked: other processes may be shutting down and saving
	 * too. */
	for (int i = 0; f->learned && save(f) == EWOULDBLOCK && i < SAVE_TRIES; i++)
		usleep(SAVE_PAUSE_US);
	announcer_fini(&f->announcer);
	if (!ended) /* a stuck hasher thread may still wake up and use f */
		return;
	free_entries(f);
	fetched_expire(f, UINT64_MAX);
	close_all(f);
	hash_cache_fini(&f->cache);
	free(f->tables);
	pthread_cond_destroy(&f->room);
	pthread_mutex_destroy(&f->lock);
	free(f);
}

/* ---- The event loop's side ---- */

int folders_move(struct folders *f, struct dht *dht, const struct folders_move *move)
{
	if (dht && !f->announcer.dht && poll_for(f, dht_fd(dht)) != 0)
		return DHT_ERR_SYSTEM;
	f->announcer.dht = dht;
	return announcer_move(&f->announcer, move) ? 0 : DHT_ERR_MEMORY;
}

void folders_interrupt_by(struct folders *f, int fd)
{
	f->interrupt_fd = fd;
}

int folders_fd(const struct folders *f)
{
	return f->epoll_fd;
}

/* Returns the earliest of the timers that are set. */
static uint64_t next_due(const struct folders *f)
{
	const uint64_t times[] = {f->later_ms, f->muted_ms ? f->muted_ms : f->fresh_ms, f->roots_ms,
		f->scan_ms, f->tell_ms, f->learned ? f->save_ms : 0};
	uint64_t due_ms = announcer_due_ms(&f->announcer);

	for (size_t i = 0; i < countof(times) && !f->interrupted; i++)
		if (times[i] != 0 && times[i] < due_ms)
			due_ms = times[i];
	return due_ms;
}

int folders_timeout_ms(const struct folders *f)
{
	int dht_ms = f->announcer.dht ? dht_timeout_ms(f->announcer.dht) : -1;
	uint64_t now_ms = clock_boot_ms(), due_ms = next_due(f), left_ms;

	if ((!scan_done(f) && !f->interrupted) || due_ms <= now_ms)
		return 0;
	if (due_ms == UINT64_MAX)
		return dht_ms;
	left_ms = due_ms - now_ms < SLEEP_MS ? due_ms - now_ms : SLEEP_MS;
	return dht_ms >= 0 && (uint64_t)dht_ms < left_ms ? dht_ms : (int)left_ms;
}

static void take_stock(struct folders *f)
{
	struct folders_status *s = &f->status;
	size_t withheld = f->announcer.withheld;

	pthread_mutex_lock(&f->lock);
	*s = f->counts;
	s->hashed_bytes += hasher_bytes(f->hasher);
	s->hashes = f->contents.count > withheld ? f->contents.count - withheld : 0;
	s->announced = f->announcer.there;
	s->ttl_s = f->announcer.ttl_s;
	s->error = f->announcer.error;
	s->asking = !announcer_idle(&f->announcer);
	s->settled = scan_done(f) && f->pending == 0 && !s->asking;
	s->complete = scan_done(f) && !f->has_missed && f->pending == 0 &&
	              (!f->announcer.set || s->announced == s->hashes);
	f->started |= s->settled;
	pthread_mutex_unlock(&f->lock);
}

int folders_announce(struct folders *f, uint64_t now_ms)
{
	f->announcer.expects_more = f->pending > 0 || !scan_done(f);
	if (!announcer_run(&f->announcer, now_ms))
		return DHT_ERR_MEMORY;
	return f->announcer.dht ? dht_process(f->announcer.dht) : 0;
}

static void follow_files(struct folders *f, uint64_t now_ms)
{
	if (atomic_exchange(&f->doubt, false))
		scan_all(f);
	hash_results(f);
	watch_run(f);
	scan_leave(f);
	scan_run(f, now_ms);
	files_try_again(f, now_ms);
	events_run(f, now_ms);
	if (f->more)
		hasher_wake(f->hasher);
	f->more = false;
	save_if_due(f, now_ms);
}

int folders_process(struct folders *f)
{
	uint64_t wakes;
	int err;

	(void)!read(f->wake_fd, &wakes, sizeof(wakes));
	if (!f->interrupted)
		follow_files(f, clock_boot_ms());
	else /* nobody reads inotify any more, so epoll would report it forever */
		(void)epoll_ctl(f->epoll_fd, EPOLL_CTL_DEL, f->inotify_fd, NULL);
	err = folders_announce(f, clock_boot_ms());
	take_stock(f);
	return err;
}

/* ---- From any thread ---- */

void folders_status(struct folders *f, struct folders_status *out)
{
	pthread_mutex_lock(&f->lock);
	*out = f->status;
	pthread_mutex_unlock(&f->lock);
}

/* One of the files that have a hash. */
struct copy {
	struct hash_job job;
	struct stamp stamp;
	bool is_on_other_disk; /* on a local file system that is mounted inside the shared folder */
	bool is_single;        /* it is shared without its folder */
	const struct entry *entry; /* valid only while its hash has this version */
	uint32_t version;
};

/* Finds the i-th file with this hash, not counting files on hung mounts. Returns false if there are
 * fewer files. Unless i is 0, *c is the previous file, so that a walk takes linear time. */
static bool find(struct folders *f, const uint8_t *sha256, size_t i, struct copy *c)
{
	pthread_mutex_lock(&f->lock);
	const struct content *content = &f->contents.items[contents_find(&f->contents, sha256)];
	const struct entry *e = content->files;
	if (e && i > 0 && c->version == content->version) {
		e = c->entry->next;
		i = 0;
	}
	while (e && (e->hung || i-- > 0))
		e = e->next;
	if (e) {
		c->entry = e;
		c->version = content->version;
		c->job.folder = tree_root(e)->fd;
		c->job.place = beneath_place_of(e->parent->place, e->name);
		(void)tree_path(e, c->job.path);
		c->stamp = e->stamp;
		c->is_on_other_disk = e->parent->kind != BENEATH_REMOTE &&
		                      memcmp(e->parent->volume.id, tree_root(e)->volume.id,
					      sizeof(e->parent->volume.id)) != 0;
		c->is_single = false;
		for (size_t r = 0; !e->parent->parent && r < f->root_count; r++)
			c->is_single |= f->roots[r].fd == c->job.folder &&
			                f->roots[r].shared.inode == 0;
	}
	pthread_mutex_unlock(&f->lock);
	return e;
}

bool folders_has(struct folders *f, const uint8_t sha256[static 32])
{
	return find(f, sha256, 0, &(struct copy){});
}

static void doubt(struct folders *f)
{
	atomic_store(&f->doubt, true);
	hash_wake(f);
}

static int open_by_hash(struct folders *f, const uint8_t *sha256, uint64_t *size, unsigned how,
	struct privacy_memo *m)
{
	struct copy c;
	struct stat st;
	int fd = -1, error = ENOENT;

	for (size_t i = 0; fd < 0 && find(f, sha256, i, &c); i++) {
		fd = !(how & FOLDERS_PROMPTLY) || c.is_on_other_disk
		             ? beneath_open_file(c.job.folder, c.job.path, &st)
		             : beneath_open_file_in_mount(c.job.folder, c.job.path, &st);
		if (fd < 0 && errno == EXDEV)
			continue;
		if (fd < 0) {
			doubt(f);
			continue;
		}
		if (how & FOLDERS_PUBLIC && !privacy_is_public(m, c.is_single ? -1 : c.job.folder,
						    c.job.path, fd, &st)) {
			fd_clear(&fd);
			error = EACCES;
			continue;
		}
		struct stamp now = stamp_of(&st, c.job.place);
		if (stamp_equal(&c.stamp, &now))
			break;
		/* If only the ctime differs, the file has usually just gained or lost a hard link,
		 * which inotify does not report. Hash it again to be sure. */
		if (!stamp_same_contents(&c.stamp, &now) || st.st_size > CONFIRM_MAX ||
			!hasher_confirms(fd, st.st_size, sha256)) {
			close(fd);
			fd = -1;
		}
		doubt(f);
	}
	if (fd < 0)
		errno = error;
	else if (size)
		*size = (uint64_t)st.st_size;
	return fd;
}

/* A copy on a local disk comes first, so that a silent volume holds up only its own files. */
int folders_open_next(struct folders *f, const uint8_t sha256[static 32], uint64_t *size,
	unsigned how, struct privacy_memo *m)
{
	int fd = open_by_hash(f, sha256, size, how | FOLDERS_PROMPTLY, m);

	return fd >= 0 || how & FOLDERS_PROMPTLY ? fd : open_by_hash(f, sha256, size, how, m);
}

int folders_open(struct folders *f, const uint8_t sha256[static 32], uint64_t *size, unsigned how)
{
	struct privacy_memo memo = {};
	int fd = folders_open_next(f, sha256, size, how, &memo), error = errno;

	privacy_memo_fini(&memo);
	errno = error;
	return fd;
}
