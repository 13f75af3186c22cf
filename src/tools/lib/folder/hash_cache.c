/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/hash_cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/checksum.h"
#include "sys/fd.h"
#include "sys/replace.h"

#define BLOCK       16         /* records that are read together */
#define PRELOAD_MAX (16 << 20) /* bytes */
#define DAYS_KEPT   30
#define GONE_KEPT   4096
#define GROUPS      (UINT16_MAX + 1)
#define CLAIM_TRIES 8
#define FOLDER_TEXT (PATH_MAX + 16) /* the volume's ID in decimal, and the path */
#define LARGE       (1 << 20)       /* such a file is also found under another device number */
/* mixed into the checksums; change it with the format */
#define FORMAT UINT64_C(0x6468742073686101)

struct record {
	struct stamp stamp;
	uint32_t use; /* the group times GROUPS, plus the day of the last use since 1970 */
	uint8_t sha256[32];
	uint64_t check;
};

static uint64_t check_of(const struct record *r)
{
	return checksum64(r, offsetof(struct record, check)) ^ FORMAT;
}

static int compare(const struct stamp *a, const struct stamp *b)
{
	return memcmp(a, b, sizeof(*a));
}

static uint32_t day_now(void)
{
	return (uint32_t)(time(NULL) / 86400);
}

/* ---- Groups ---- */

static uint16_t group_of(uint32_t folder, struct volume volume)
{
	return folder ? (uint16_t)(2 + (folder ^ volume.id[0]) % (GROUPS - 2)) : 0;
}

/* Stores which folder a group stands for. Returns false if it stands for another one. */
static bool claim_group(const struct hash_cache *c, uint16_t group, const char *text)
{
	char name[PATH_MAX], there[FOLDER_TEXT];

	snprintf(name, sizeof(name), "%s.folders/%u", c->path, group);
	if (fd_read_text(AT_FDCWD, name, there, sizeof(there)))
		return strcmp(there, text) == 0;
	int fd = open(name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd >= 0)
		dprintf(fd, "%s", text);
	fd_close(fd);
	return true;
}

uint32_t hash_cache_folder(const struct hash_cache *c, const char *path, uint64_t selection,
	enum beneath_kind kind, struct volume volume)
{
	uint32_t number = (uint32_t)(checksum64(path, strlen(path)) ^ selection);
	char text[FOLDER_TEXT];

	if (!c->path || kind != BENEATH_LOCAL) /* looking for a remote folder later could hang */
		return number;
	snprintf(text, sizeof(text), "%s.folders", c->path);
	(void)mkdir(text, 0700);
	snprintf(text, sizeof(text), "%u%s", volume.id[0], path);
	for (int i = 0; i < CLAIM_TRIES && !claim_group(c, group_of(number, volume), text); i++)
		number = (uint32_t)checksum64(&number, sizeof(number));
	return number;
}

/* Whether the path is missing although its file system is there. Overwrites path. */
static bool is_deleted(char *path, unsigned long volume_id)
{
	if (*path != '/' || access(path, F_OK) == 0)
		return false;
	int fd = -1;
	while (fd < 0 && errno == ENOENT)
		fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool is_mounted = fd >= 0 && beneath_volume(fd).id[0] == volume_id;
	fd_close(fd);
	return is_mounted;
}

/* Sets the flags of the groups whose folders were deleted, and forgets those folders. It also
 * forgets old ones, whose disk may never return; the next use claims the group again. */
static void find_deleted(const struct hash_cache *c, bool is_whole[static GROUPS])
{
	char text[FOLDER_TEXT], *path;
	struct stat st;

	snprintf(text, sizeof(text), "%s.folders", c->path);
	DIR *dir = opendir(text);
	if (!dir)
		return;
	for (const struct dirent *e; (e = readdir(dir));) {
		(void)fd_read_text(dirfd(dir), e->d_name, text, sizeof(text));
		unsigned long volume_id = strtoul(text, &path, 10);
		if (is_deleted(path, volume_id) && unlinkat(dirfd(dir), e->d_name, 0) == 0)
			is_whole[strtoul(e->d_name, NULL, 10) % GROUPS] = true;
		else if (fstatat(dirfd(dir), e->d_name, &st, 0) == 0 &&
			 st.st_mtime / 86400 + DAYS_KEPT <= day_now())
			(void)unlinkat(dirfd(dir), e->d_name, 0);
	}
	closedir(dir);
}

/* ---- Reading ---- */

/* Reads a block, and returns the number of records in it. It does not validate them. */
static size_t read_block(int fd, size_t number, struct record block[static BLOCK])
{
	const size_t size = BLOCK * sizeof(*block);
	ssize_t len = pread(fd, block, size, (off_t)(number * size));

	return len > 0 ? (size_t)len / sizeof(*block) : 0;
}

/* Like read_block(), but returns 0 if a checksum is wrong or the records are not sorted. */
static size_t read_checked(int fd, size_t number, struct record block[static BLOCK])
{
	size_t count = read_block(fd, number, block);

	for (size_t i = 0; i < count; i++)
		if (block[i].check != check_of(&block[i]) ||
			(i > 0 && compare(&block[i - 1].stamp, &block[i].stamp) >= 0))
			return 0;
	return count;
}

static void forget(struct hash_cache *c)
{
	free(c->starts);
	free(c->records);
	c->starts = c->records = NULL;
	c->count = c->gone = 0;
	fd_clear(&c->fd);
}

/* Validates the whole file, and builds the index of each block's first stamp. */
static bool read_starts(struct hash_cache *c, size_t size)
{
	struct record block[BLOCK];
	struct stamp last = {};

	c->count = size / sizeof(*block);
	c->starts = calloc(c->count / BLOCK + 1, sizeof(*c->starts));
	if (!c->starts || size % sizeof(*block) != 0)
		return false;
	for (size_t i = 0; i * BLOCK < c->count; i++) {
		size_t left = c->count - i * BLOCK;
		if (read_checked(c->fd, i, block) != (left < BLOCK ? left : BLOCK))
			return false;
		if (i > 0 && compare(&last, &block[0].stamp) >= 0)
			return false;
		for (size_t k = 0; k < MIN(left, BLOCK); k++)
			c->gone += block[k].use / GROUPS == HASH_CACHE_GONE;
		c->starts[i] = block[0].stamp;
		last = block[BLOCK - 1].stamp;
	}
	return true;
}

static void load(struct hash_cache *c)
{
	struct stat st;

	forget(c);
	c->fd = open(c->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (c->fd >= 0 && (fstat(c->fd, &st) != 0 || !S_ISREG(st.st_mode) ||
				  st.st_uid != geteuid() || !read_starts(c, (size_t)st.st_size)))
		forget(c);
}

bool hash_cache_init(struct hash_cache *c, const char *path)
{
	*c = (struct hash_cache){.fd = -1, .path = path ? strdup(path) : NULL};
	if (c->path)
		load(c);
	return c->path || !path;
}

void hash_cache_fini(struct hash_cache *c)
{
	forget(c);
	free(c->path);
}

void hash_cache_preload(struct hash_cache *c)
{
	const size_t size = c->count * sizeof(struct record);
	void *records = !c->records && size > 0 && size <= PRELOAD_MAX ? malloc(size) : NULL;

	if (records && pread(c->fd, records, size, 0) == (ssize_t)size)
		c->records = records;
	else
		free(records);
}

struct hash_cache_key hash_cache_key(
	const struct stamp *stamp, uint64_t size, struct volume volume, uint32_t folder)
{
	struct hash_cache_key key = {{stamp_to_save(stamp, volume)}, 1, group_of(folder, volume)};

	if (size >= LARGE && volume.device != 0)
		key.stamps[key.count++] = stamp_without_device(&key.stamps[0], volume);
	return key;
}

static bool is_fresh(const struct record *r, uint16_t group)
{
	bool has_right_group = group ? r->use / GROUPS == group
	                             : r->use / GROUPS != HASH_CACHE_GONE;

	return has_right_group && r->use % GROUPS >= day_now();
}

static enum hash_cache_found find_record(const struct hash_cache *c, const struct stamp *stamp,
	uint16_t group, uint8_t sha256[static 32])
{
	size_t low = 0, high = (c->count + BLOCK - 1) / BLOCK, count;
	struct record buffer[BLOCK];
	const struct record *block = buffer;

	/* Binary search for the last block whose first stamp is not above stamp. */
	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;
		if (compare(&c->starts[middle], stamp) <= 0)
			low = middle;
		else
			high = middle;
	}
	if (c->records) {
		block = (const struct record *)c->records + low * BLOCK;
		count = MIN(c->count - low * BLOCK, BLOCK);
	} else {
		count = high > 0 ? read_block(c->fd, low, buffer) : 0;
	}
	for (size_t i = 0; i < count; i++)
		if (compare(&block[i].stamp, stamp) == 0 && block[i].check == check_of(&block[i])) {
			memcpy(sha256, block[i].sha256, sizeof(block[i].sha256));
			return is_fresh(&block[i], group) ? HASH_CACHE_FRESH : HASH_CACHE_AGING;
		}
	return HASH_CACHE_MISSING;
}

enum hash_cache_found hash_cache_find(
	const struct hash_cache *c, const struct hash_cache_key *key, uint8_t sha256[static 32])
{
	bool is_found = false, are_fresh = true;

	/* The first record is read last, so that its hash is the result. */
	for (size_t i = key->count; i-- > 0;) {
		enum hash_cache_found found = find_record(c, &key->stamps[i], key->group, sha256);
		is_found |= found != HASH_CACHE_MISSING;
		are_fresh &= found == HASH_CACHE_FRESH;
	}
	if (!is_found)
		return HASH_CACHE_MISSING;
	return are_fresh ? HASH_CACHE_FRESH : HASH_CACHE_AGING;
}

/* ---- Writing ---- */

static int compare_items(const void *a, const void *b)
{
	const struct hash_cache_item *one = a, *other = b;

	return compare(&one->stamp, &other->stamp);
}

static void write_record(FILE *file, struct record *r)
{
	r->check = check_of(r);
	(void)fwrite(r, sizeof(*r), 1, file);
}

/* Whether another of the sorted items has the stamp of the first item, but a different hash. Files
 * on cloned disks can be like that. */
static bool is_ambiguous(const struct hash_cache_item *items, size_t count)
{
	for (size_t i = 1; i < count && stamp_equal(&items[0].stamp, &items[i].stamp); i++)
		if (memcmp(items[0].sha256, items[i].sha256, 32) != 0)
			return true;
	return false;
}

/* Writes the new file: a sorted merge of the items and the unexpired records of the old file.
 * is_whole has a flag for each group of which no file exists beside the items. */
static void write_all(const struct hash_cache *old, FILE *file, const struct hash_cache_item *items,
	size_t count, const bool is_whole[static GROUPS])
{
	const bool drops_gone = old->gone > MAX(GONE_KEPT, old->count / 2);
	uint32_t today = day_now();
	struct record block[BLOCK];
	size_t at = 0;

	for (size_t i = 0; i <= old->count; i++) {
		struct record *r = &block[i % BLOCK];
		if (i < old->count && i % BLOCK == 0 &&
			read_checked(old->fd, i / BLOCK, block) == 0)
			i = old->count;
		for (; at < count; at++) {
			struct record own = {.stamp = items[at].stamp,
				.use = items[at].group * (uint32_t)GROUPS + today};
			if (i < old->count && compare(&own.stamp, &r->stamp) > 0)
				break;
			if (at > 0 && compare(&items[at - 1].stamp, &items[at].stamp) == 0)
				continue; /* a hard link to the file before */
			memcpy(own.sha256, items[at].sha256, sizeof(own.sha256));
			if (!is_ambiguous(&items[at], count - at))
				write_record(file, &own);
		}
		if (i == old->count)
			break;
		/* An item replaces the file's records with any ctime. Those are its neighbours. */
		bool is_replaced = (at > 0 &&
					   stamp_same_contents(&items[at - 1].stamp, &r->stamp)) ||
		                   (at < count && stamp_same_contents(&items[at].stamp, &r->stamp));
		uint32_t group = r->use / GROUPS, day = r->use % GROUPS;
		bool is_expired = day + DAYS_KEPT <= today ||
		                  (group == HASH_CACHE_GONE && drops_gone);
		if (group != 0 && is_whole[group])
			r->use = HASH_CACHE_GONE * GROUPS + day;
		if (!is_replaced && (old->keeps_expired || !is_expired))
			write_record(file, r);
	}
}

static int replace_cache(struct hash_cache *c, const struct hash_cache_item *items, size_t count)
{
	char temp[PATH_MAX];
	struct replace r = {.folder = AT_FDCWD, .name = c->path, .temp = temp};

	if (snprintf(temp, sizeof(temp), "%s.new", c->path) >= (int)sizeof(temp))
		return ENAMETOOLONG;
	replace_open(&r, 0600);
	if (replace_stream(&r)) {
		bool is_whole[GROUPS] = {};
		for (size_t i = 0; i < count; i++)
			is_whole[items[i].group] = !c->keeps_expired;
		find_deleted(c, is_whole);
		load(c);
		write_all(c, r.file, items, count, is_whole);
	}
	int err = replace_finish(&r);
	if (err == 0)
		load(c);
	return err;
}

int hash_cache_save(struct hash_cache *c, struct hash_cache_item *items, size_t count)
{
	char folder[PATH_MAX];
	int lock, err;

	if (!c->path)
		return 0;
	if (count > 0)
		qsort(items, count, sizeof(*items), compare_items);
	snprintf(folder, sizeof(folder), "%s", c->path);
	lock = open(dirname(folder), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0)
		return errno;
	err = flock(lock, LOCK_EX | LOCK_NB) != 0 ? errno : replace_cache(c, items, count);
	close(lock);
	return err;
}
