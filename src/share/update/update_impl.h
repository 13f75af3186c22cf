/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of update.h share. Paths are relative to the target folder. Functions that return
 * an int return 0 or an errno. */
#ifndef DHT_SHARE_UPDATE_UPDATE_IMPL_H
#define DHT_SHARE_UPDATE_UPDATE_IMPL_H

#include "share/update/update.h"

/* ---- update.c ---- */

/* Gives the item up because of an errno. A full disk ends the whole fetch. */
void update_write_failed(struct update *u, struct item *it, int error);

/* Whether the item's file uses user_cache_quick_key() in the hash cache: it is small, and on a
 * local disk. */
static inline bool update_is_quick(const struct update *u, const struct item *it)
{
	return it->entry->size < USER_CACHE_MIN && it->disk < UPDATE_DISKS &&
	       u->disks[it->disk].is_local;
}

/* Returns the quick key of the item's file. For other items it returns zeros, a key under which the
 * cache finds and stores nothing. */
static inline struct user_cache_key update_quick_key(
	const struct update *u, const struct item *it, const struct stat *st)
{
	return update_is_quick(u, it) ? user_cache_quick_key(st, u->disks[it->disk].volume)
	                              : (struct user_cache_key){};
}

/* ---- plan.c ---- */

/* Sets the disk's free space and block size, if its file system tells them. */
void update_measure_disk(struct update_disk *disk);

/* ---- room.c ---- */

/* In an update in place, waits a while until the item's file fits. Returns whether it does. */
bool update_await_room(struct update *u, const struct item *it);

/* ---- modes.c ---- */

/* The permission bits that each enum sums_access rules out. */
extern const mode_t update_denied_by[];

/* Returns the mode that the item must get. old: the current mode of the file or folder at its
 * path. */
mode_t update_mode(const struct update *u, const struct item *it, mode_t old);

/* Returns the owner and mode for the item's new file. */
struct dest_access update_access(struct update *u, const struct item *it);

/* Whether the item's file is only as public as its source; see update.lacks_modes. */
bool update_follows_source(const struct update *u, const struct item *it);

/* Whether guests may get the item's contents, even if the umask or the old file closes its copy. */
bool update_is_public(const struct update *u, const struct item *it);

/* Records a local file from which the item is made. It counts unless a provider has a public one.
 */
void update_note_source(struct update *u, const struct item *it, bool is_private);

/* Whether the group is wanted, and it has yet to be found out whether its source is private. */
bool update_lacks_privacy(const struct update *u, struct item *first);

/* Asks the providers about such groups in this range of items. */
void update_ask_privacy(struct update *u, size_t from, size_t to);

/* Call it before a list closes the target folder. With a share key, dht share then keeps its
 * access, so that it can pass the files on. */
void update_keep_reader(struct update *u);

/* Whether the item's file or folder has the right mode, as far as its file system keeps modes. */
bool update_has_mode(struct update *u, const struct item *it, const struct stat *st);

/* Tests the disks again that are marked as keeping no modes. */
void update_retry_modes(struct update *u);

/* ---- aliases.c ---- */

/* Gives up each entry whose name collides with another entry's on a file system that ignores
 * case. */
void update_check_case(struct update *u);

void update_free_aliases(struct update *u);

/* ---- check.c ---- */

/* Whether the item's staged file is still right. If not, the item is missing again. */
[[nodiscard]] bool update_check_staged(struct update *u, struct item *it);

/* Checks all items that are staged or were already in place, before the renames. Returns whether
 * all are still right. */
bool update_check_before(struct update *u);

/* After the renames: gives up each item whose path does not hold what the list says. Counts the
 * changes of modes. */
void update_check_after(struct update *u);

/* ---- reuse.c ---- */

/* Records that a file in the folder has this hash, if the list wants that. */
void update_offer(struct update *u, const char *path, const uint8_t sha256[static 32]);

/* A group is all items with one hash, and `first` is its first item. Returns whether this machine
 * has a file with that hash which an update in place will not replace. */
bool update_is_at_hand(struct update *u, const struct item *first);

/* Whether the item's file is on this machine, and a reflink of it would need no space. */
bool update_can_reflink(struct update *u, struct item *it);

/* Copies the missing files of one group, or of all, from where this machine has them. */
void update_reuse_one(struct update *u, struct item *first);
void update_reuse_all(struct update *u);

/* Tells other fetches on this machine that this fetch downloads the list's files (fetch/reuse.h).
 * If another fetch is already doing so, waits for it, and copies its files. */
void update_claim(struct update *u);

/* ---- load.c ---- */

/* Whether each file to download has a provider. Waits for that while --wait allows, and then gives
 * up those that have none. */
bool update_await_providers(struct update *u);

/* Downloads the missing files, and retries them while --wait allows. */
void update_load(struct update *u);

/* ---- stage.c ---- */

/* Notes the stage that a path is in, for update_remove_stages(). */
void update_note_stage(struct update *u, const char *path);

/* Take over the staged file of one item, or of all, if an earlier fetch has left it. */
void update_resume(struct update *u, struct item *it);
void update_resume_all(struct update *u);

/* Moves a partial or staged file with the item's hash into the item's stage, unless its name there
 * is taken. Returns true if it was moved, and `to` is then its new path. */
bool update_adopt(
	struct update *u, struct item *it, const char *path, char to[static DEST_PATH_MAX]);

/* For a file that fetch_file() writes: opens u->fetcher->fetch.dest, and fills in the owner and
 * mode. */
int update_prepare(struct update *u, struct item *it, struct dest_access *a);

/* Call it when the item's staged file is complete. verified: its stamp when it was verified, or
 * zeros. Returns its size. */
uint64_t update_arrived(struct update *u, struct item *it, struct stamp verified);

/* Creates the item's file from these bytes, which the caller has verified. */
void update_write(struct update *u, struct item *it, const void *data, size_t len);

/* Makes the item's file a copy of an open file. Returns false if that has other contents. */
bool update_copy(struct update *u, struct item *it, int source);

/* ---- commit.c ---- */

/* Makes the item's change. Returns whether it has worked. */
bool update_place(struct update *u, struct item *it);

/* For an update that renames each file as it arrives: removes what is in the way, creates the
 * private folders, and renames the files that are already staged. */
void update_make_way(struct update *u);

/* Makes all changes that can be made, in an order that keeps the old release usable longest.
 * If one fails and is_staging is set, the others are taken back where that is possible. */
void update_commit(struct update *u);

/* For the child process that finishes a killed fetch: finds out which renames of update_commit()
 * are already done. */
void update_take_over(struct update *u);

#endif
