/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/user_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/profile.h"
#include "sys/local_user.h"

#define TICK_MAX_MS  50  /* a timestamp further ahead comes from another clock */
#define QUIET_S      60  /* a write through a mapping has set a timestamp by then */
#define MANY_LOOKUPS 100 /* after this many, the cache is read into memory */
#define SAVE_TRIES   50  /* while another process is saving */
#define SAVE_GAP_MS  20

bool user_cache_settle(const struct timespec *t)
{
	for (struct timespec now; clock_gettime(CLOCK_REALTIME_COARSE, &now) == 0;
		poll(NULL, 0, 1)) {
		if (t->tv_sec < now.tv_sec || (t->tv_sec == now.tv_sec && t->tv_nsec < now.tv_nsec))
			return true;
		if (t->tv_sec > now.tv_sec + 1 ||
			(t->tv_sec - now.tv_sec) * 1000 + (t->tv_nsec - now.tv_nsec) / 1000000 >
				TICK_MAX_MS)
			break;
	}
	return false;
}

struct user_cache_key user_cache_key(int fd, const struct stat *st)
{
	struct user_cache_key key = {};

	if (!stamp_lasts(st))
		return key;
	enum beneath_kind kind = beneath_kind(fd);
	enum beneath_writers writers = beneath_writers(fd);
	key.stamp = stamp_of(st, beneath_place(fd));
	key.volume = beneath_volume(fd);
	key.size = (uint64_t)st->st_size;
	key.may_find = (kind == BENEATH_LOCAL || kind == BENEATH_REMOTE) &&
	               writers != BENEATH_WRITTEN;
	key.may_keep = key.may_find && user_cache_settle(&st->st_ctim) &&
	               (writers == BENEATH_COMPLETE || time(NULL) - st->st_ctim.tv_sec >= QUIET_S);
	return key;
}

struct user_cache_key user_cache_quick_key(const struct stat *st, struct volume volume)
{
	return (struct user_cache_key){stamp_of(st, 0), volume, (uint64_t)st->st_size,
		stamp_lasts(st), stamp_lasts(st), .is_going = false};
}

struct stamp user_cache_stamp(const struct stat *st)
{
	return st->st_size >= USER_CACHE_MIN && stamp_lasts(st) && user_cache_settle(&st->st_mtim)
	               ? stamp_of(st, 0)
	               : (struct stamp){};
}

struct stamp user_cache_seal(int fd, struct stat *st)
{
	const struct timespec times[] = {
		{.tv_nsec = UTIME_OMIT}, {st->st_mtim.tv_sec, st->st_mtim.tv_nsec - 1}};

	if (st->st_mtim.tv_nsec == 0 || futimens(fd, times) != 0 || fstat(fd, st) != 0)
		return (struct stamp){};
	return stamp_of(st, 0);
}

/* Timers and cloud-init set no HOME. */
static bool find_by_user(char out[static PATH_MAX])
{
	struct passwd *user = local_user_entry(NULL, geteuid());
	size_t home_len = user && user->pw_dir[0] == '/' ? strlen(user->pw_dir) : 0;
	bool fits = home_len > 0 &&
	            snprintf(out, PATH_MAX, "%s/.cache/dht/hashes", user->pw_dir) < PATH_MAX;

	free(user);
	if (!fits)
		return false;
	for (char *slash = out + home_len; (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		(void)mkdir(out, 0700);
	}
	return true;
}

static void open_cache(struct user_cache *c)
{
	char path[PATH_MAX];

	if (!c->is_open)
		(void)hash_cache_init(
			&c->cache, profile_cache_file(path) || find_by_user(path) ? path : NULL);
	c->is_open = true;
}

void user_cache_cover(struct user_cache *c, const char *folder, uint64_t selection)
{
	char path[PATH_MAX];
	int fd = realpath(folder, path) ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

	if (fd < 0)
		return;
	open_cache(c);
	c->folder = hash_cache_folder(
		&c->cache, path, selection, beneath_kind(fd), beneath_volume(fd));
	close(fd);
}

static void add_note(
	struct user_cache *c, struct stamp stamp, uint16_t group, const uint8_t *sha256)
{
	if (c->count == c->capacity) {
		size_t capacity = c->capacity > 0 ? 2 * c->capacity : 64;
		struct user_cache_note *notes = reallocarray(c->notes, capacity, sizeof(*notes));
		if (!notes)
			return;
		c->notes = notes;
		c->capacity = capacity;
	}
	c->notes[c->count] = (struct user_cache_note){.stamp = stamp, .group = group};
	memcpy(c->notes[c->count++].sha256, sha256, sizeof(c->notes->sha256));
}

static void add_notes(struct user_cache *c, struct hash_cache_key key, const uint8_t *sha256)
{
	for (size_t i = 0; i < key.count; i++)
		add_note(c, key.stamps[i], key.group, sha256);
}

bool user_cache_find(
	struct user_cache *c, const struct user_cache_key *key, uint8_t sha256[static 32])
{
	if (!key->may_find || c->is_distrusted)
		return false;
	open_cache(c);
	if (++c->lookups == MANY_LOOKUPS)
		hash_cache_preload(&c->cache);
	struct hash_cache_key saved = hash_cache_key(
		&key->stamp, key->size, key->volume, c->folder);
	saved.group = key->is_going ? HASH_CACHE_GONE : saved.group;
	enum hash_cache_found found = hash_cache_find(&c->cache, &saved, sha256);
	c->has_news |= found == HASH_CACHE_AGING;
	if (found == HASH_CACHE_AGING || (found == HASH_CACHE_FRESH && c->folder))
		add_notes(c, saved, sha256);
	return found != HASH_CACHE_MISSING;
}

void user_cache_keep(
	struct user_cache *c, const struct user_cache_key *key, const uint8_t sha256[static 32])
{
	if (!key->may_keep)
		return;
	open_cache(c);
	add_notes(c, hash_cache_key(&key->stamp, key->size, key->volume, c->folder), sha256);
	c->has_news = true;
}

void user_cache_fini(struct user_cache *c)
{
	struct hash_cache_item *items = c->has_news ? calloc(c->count, sizeof(*items)) : NULL;

	for (size_t i = 0; items && i < c->count; i++)
		items[i] = (struct hash_cache_item){
			c->notes[i].stamp, c->notes[i].sha256, c->notes[i].group};
	for (int i = 0; items && i < SAVE_TRIES; i++) {
		if (hash_cache_save(&c->cache, items, c->count) != EWOULDBLOCK)
			break;
		poll(NULL, 0, SAVE_GAP_MS);
	}
	free(items);
	free(c->notes);
	if (c->is_open)
		hash_cache_fini(&c->cache);
	*c = (struct user_cache){};
}
