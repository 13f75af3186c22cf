/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hash_cache: keeps the hashes of files over a restart, so that unchanged files need not be
 * read again.
 *
 * The cache is a file of records sorted by stamp, each with a checksum. All stamps here come from
 * hash_cache_key(). The file is only ever replaced as a whole. If it is corrupt, or belongs to
 * another user, it counts as empty. The records of dht 0.6.0 and before match no file.
 *
 * The key of a record includes the device number, because only that number tells cloned disks
 * apart. But a disk may get another device number at a reboot. So a file of 1 MiB or more, on a
 * disk with a UUID, gets a second record without the device number. Smaller files get none: two of
 * them are easily written within one tick of the clock, and so could be confused, and they are
 * cheap to read again. The first record has precedence.
 *
 * When the device number changes, all files on Btrfs, ZFS and FUSE keep their hashes. So do the
 * files with a second record on ext4, and on XFS since Linux 6.9. All other files are read again,
 * including those on NFS.
 *
 * Several processes may share one cache, and each preserves the records of the others. Records that
 * nobody has used for 30 days are dropped, and so are those of a file that has a new ctime.
 *
 * Records of deleted files go sooner. A record has no path, but it may belong to a group, which
 * stands for the files below one folder on one file system. A save marks a record as gone if the
 * items have its group but lack the record, or if the group's folder was deleted. The files in
 * PATH.folders name those folders. A mount that is absent has no items, and its folder does not
 * count as deleted, so its records stay.
 *
 * A marked record is still found, because its file may only have moved. The marked records are
 * dropped when there are over 4,096 and they outnumber the others. dht 1.4.0 and before take the
 * group for part of the day, so they find such a record, but never expire it.
 */
#ifndef DHT_FOLDER_HASH_CACHE_H
#define DHT_FOLDER_HASH_CACHE_H

#include <stddef.h>
#include <stdint.h>

#include "folder/beneath.h"

#define HASH_CACHE_STAMPS 2
#define HASH_CACHE_GONE   1 /* the group of deleted files; 0 is for files without a group */

/* The stamps of one file's records. */
struct hash_cache_key {
	struct stamp stamps[HASH_CACHE_STAMPS];
	size_t count;
	uint16_t group;
};

/* stamp comes from stamp_of(), and size is the file's. folder comes from hash_cache_folder(), or is
 * 0. */
struct hash_cache_key hash_cache_key(
	const struct stamp *stamp, uint64_t size, struct volume volume, uint32_t folder);

/* A file's stamp and hash, for hash_cache_save(). The hash is borrowed. */
struct hash_cache_item {
	struct stamp stamp;
	const uint8_t *sha256;
	uint16_t group;
};

struct hash_cache {
	char *path;           /* NULL: there is no cache */
	int fd;               /* -1: there is no file yet */
	size_t count;         /* the number of records in the file */
	size_t gone;          /* how many of them are marked as gone */
	struct stamp *starts; /* the stamp of the first record in each block */
	void *records;        /* all of the file after hash_cache_preload(); or NULL */
	/* Set by the owner until it has looked up all its files: drop no old record. */
	bool keeps_expired;
};

/* Opens the cache file if it exists. path may be NULL. Returns false when out of memory. */
bool hash_cache_init(struct hash_cache *c, const char *path);
void hash_cache_fini(struct hash_cache *c);

/* Returns a number for the files below a folder, whose path is absolute. Each save that has one of
 * them should have all. Users that take different files of a folder pass different selections. */
uint32_t hash_cache_folder(const struct hash_cache *c, const char *path, uint64_t selection,
	enum beneath_kind kind, struct volume volume);

/* Reads the file into memory unless it is large, which saves a system call for each lookup. */
void hash_cache_preload(struct hash_cache *c);

enum hash_cache_found {
	HASH_CACHE_MISSING,
	HASH_CACHE_FRESH,
	/* Found, but the caller should save it again: a record was last used before today, is in
	 * the wrong group, or one of the two is missing. */
	HASH_CACHE_AGING,
};

/* Looks up the hash of the file with this key. */
enum hash_cache_found hash_cache_find(
	const struct hash_cache *c, const struct hash_cache_key *key, uint8_t sha256[static 32]);

/* Replaces the cache file with a merge of these items and its present records. Sorts items. Returns
 * 0 or an errno, which is EWOULDBLOCK while another process is saving. A stamp for which the items
 * have different hashes gets no record. */
int hash_cache_save(struct hash_cache *c, struct hash_cache_item *items, size_t count);

#endif
