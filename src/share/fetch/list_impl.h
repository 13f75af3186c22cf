/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of list.h share. Paths are relative to the target folder. Functions that return an
 * int return 0 or an errno, unless they say otherwise. */
#ifndef DHT_SHARE_FETCH_LIST_IMPL_H
#define DHT_SHARE_FETCH_LIST_IMPL_H

#include <locale.h>

#include "share/fetch/agent_client.h"
#include "share/fetch/list.h"
#include "share/fetch/progress.h"
#include "share/fetch/reuse.h"
#include "share/download/small_files.h"
#include "share/fetch/wait.h"
#include "list/sums.h"

#define LIST_PATH_MAX (PATH_MAX + 128) /* a folder of the list, and a staged file's name */

/* How an entry differs from what the folder has. */
enum item_change {
	ITEM_SAME,
	ITEM_NEW,
	ITEM_KIND, /* a folder is in the way of a file or link, or the reverse */
	ITEM_REPLACED,
	ITEM_MODE,
};

enum item_state {
	ITEM_MISSING,
	ITEM_STAGED, /* a verified file under its staged name; in a dry run: it needs no download */
	ITEM_PLACED, /* it has its name; its mode may be wrong still */
};

/* An entry of the list. */
struct item {
	const struct sums_entry *entry;
	struct item *twin; /* the next file with the same hash */
	unsigned ordinal;  /* the number of files with this hash before it */
	enum item_change change;
	enum item_state state;
	bool is_changed; /* this fetch has made the change */
	bool has_backup; /* what it replaces has a second name in the stage */
	bool was_read;   /* the plan has hashed the file that has its name */
	bool may_come;   /* --wait may still bring it */
	uint8_t losses;  /* how often others have changed it during this fetch */

	/* Prefixes of the name, each with its slash. */
	uint16_t near_len;       /* the deepest folder that exists */
	uint16_t stage_len;      /* the folder that has its stage */
	uint8_t disk;            /* the index of its file system in `disks` */
	enum sums_access hidden; /* who may look into its stage */
	bool is_in_private;      /* the list has it in a private folder */
	mode_t old_mode;         /* of the file or folder that has its name; 0: there is none */
	uint64_t old_size;       /* the bytes that this file has on the disk */
	char *source;       /* first of its hash only: an unlisted copy in the folder, or NULL */
	struct stamp seen;  /* of the file, when it was last found to be right */
	struct stamp stamp; /* the same if any write would show; or zeros */

	enum small_files_result batched;
	const char *code; /* the error code if it could not be fetched, or NULL */
	char *why;
	int cause; /* as in struct fault */
};

#define LIST_DISKS 16 /* space and modes are not checked on further file systems */

struct list_disk {
	dev_t device;
	uint64_t volume;      /* for the hash cache */
	int folder;           /* the highest one on it */
	uint64_t free, block; /* free: UINT64_MAX if it is not known */
	bool is_local; /* and it has inode numbers: a file's stat is all that the cache needs */
	enum { MODES_UNTRIED, MODES_KEPT, MODES_FIXED, MODES_FIXED_AND_TOLD } modes;
};

struct release {
	const struct list_conf *conf;
	struct session *session;
	struct fault *fault; /* the session's error; if it stays set, the whole fetch ends */
	struct fetch fetch;
	struct fetch_wait await;
	struct release_line line;
	struct agent_client agent; /* reports the line's status */
	char agent_part[PATH_MAX];
	struct reuse reuse;
	struct dest_folder target;
	mode_t umask;

	struct progress_bar bar;
	struct progress reading;
	const char *read_name;      /* the file that is being read */
	const struct item *current; /* the file that the fetch is downloading */

	struct sums sums;
	struct sums former;  /* what dht has written into the folder; a name may repeat */
	struct sums opened;  /* folders without an entry whose mode matters, such as "." */
	struct sums partial; /* the partial and staged files that earlier fetches have left */
	struct sums stages;  /* those that may exist */
	uint8_t *verdicts;   /* list_former.c: for each former entry, whether it is unchanged */
	bool had_record;     /* some of `former` may be from HIDDEN_FORMER alone */

	/* The list itself. */
	uint8_t own_sha256[32];
	int own_fd;                   /* its download, or -1 */
	char own_path[LIST_PATH_MAX]; /* the name of that; "": none */
	char own_temp[PATH_MAX];      /* a dry run's temporary folder for it; "": none */
	struct dest_folder temp;      /* the same, opened */
	const char *own_name;         /* its name, if the folder has it already */
	bool is_saved;                /* it is to be saved in the folder */
	bool own_begins_well;

	struct item *items; /* those of `sums`, in its order, and then those of `opened` */
	size_t count;
	struct item **by_hash; /* the files, sorted by hash */
	size_t files;
	struct list_disk disks[LIST_DISKS];
	size_t disk_count;
	struct folded *folded; /* list_check.c: the entries, sorted by their names in lower case */
	locale_t utf8;

	bool is_looking; /* a silent dry run finds out whether there is anything to do, */
	bool has_work;   /* and has found that there is */
	bool is_staging; /* no name changes until all files are there */
	bool is_refused; /* it would have to work in place, and may not */
	size_t modes_changed;
	size_t arrived;        /* files that this fetch has staged or placed */
	size_t deleted;        /* names that it has removed */
	uint64_t bytes, total; /* bytes downloaded, and to download in all (0: not known) */
	uint64_t size;         /* the sum of all distinct files; 0: not known */
	uint64_t reused;       /* bytes copied from this machine */
	uint64_t space;        /* bytes that the missing files need on the disk */
	json_t *differences;   /* a dry run's, for the JSON output */
	size_t difference_count;
};

/* ---- list.c ---- */

/* Clears the progress line. */
void list_wipe(struct release *r);
void list_note(struct release *r, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Tells `dht progress` how far the list is. more: bytes of the file that is being downloaded. from:
 * where bytes come from now, or NULL. */
void list_report(struct release *r, uint64_t more, const char *from);

/* Returns the callback that shows the reading of this file. */
struct file_reading list_reading(struct release *r, const char *path);

/* Whether the item is a file that is still to be got. */
bool list_is_wanted(const struct item *it);

bool list_wants_any(const struct release *r);
bool list_has_changes(const struct release *r);

/* If `it` is the first of a group of identical files, returns the group's file to get. Otherwise,
 * or if none is wanted, returns NULL. */
struct item *list_first_wanted(struct item *it);

/* Returns the first of the files with this hash, or NULL. */
struct item *list_find_hash(const struct release *r, const uint8_t sha256[static 32]);

void list_give_up(struct item *it, const struct fault *f);

/* Gives the item up because of an errno. A full disk ends the whole fetch. */
void list_write_failed(struct release *r, struct item *it, int error);

/* These set r->fault, and return its exit status. */
int list_folder_fault(struct release *r, int error);
int list_memory_fault(struct release *r);

/* Reports a difference in a dry run. */
void list_differs(struct release *r, const char *change, const char *path);

/* ---- list_own.c; these return 0, or the exit status of the error in r->fault ---- */

/* Reads a list that is given as a path. */
int list_own_read(struct release *r);

/* Whether the folder has the list that is given as a hash. */
bool list_own_is_there(struct release *r);

/* Reads that list, and fetches it first unless it is there. */
int list_own_fetch(struct release *r);

/* Reads the folder's former lists. */
int list_own_recall(struct release *r);

/* Before names change: records them in SUMS_FORMER_NAME, in case the fetch does not end. */
int list_own_begin(struct release *r);

/* The last step: saves the list, and records only those names that it does not have. */
int list_own_finish(struct release *r);

/* Whether the name is one under which a list is saved, and is free or has a list of dht. */
bool list_own_may_replace(struct release *r, const char *name);

/* Removes the list's download. */
void list_own_fini(struct release *r);

/* ---- list_plan.c ---- */

/* Hashes an open file, or takes its hash from the cache. stamp may be NULL. */
int list_hash(struct release *r, const char *path, int fd, const struct stat *st,
	uint8_t sha256[static 32], struct stamp *stamp);

/* Makes the items, finds out what has to change, and sets is_staging. Returns 0, or the exit status
 * of the error in r->fault. */
int list_plan(struct release *r);

/* Returns the index of the open folder's file system in r->disks, or LIST_DISKS. */
uint8_t list_find_disk(struct release *r, int folder);

/* Whether the item's file goes by user_cache_quick_key(). */
static inline bool list_is_quick(const struct release *r, const struct item *it)
{
	return it->entry->size < USER_CACHE_MIN && it->disk < LIST_DISKS &&
	       r->disks[it->disk].is_local;
}

/* Returns that key. For any other item, nothing is found or kept with it. */
static inline struct user_cache_key list_quick_key(
	const struct release *r, const struct item *it, const struct stat *st)
{
	return list_is_quick(r, it) ? user_cache_quick_key(st, r->disks[it->disk].volume)
	                            : (struct user_cache_key){0};
}

/* Whether the item's file or folder has the right mode, as far as its file system keeps modes. */
bool list_has_mode(struct release *r, const struct item *it, const struct stat *st);

/* ---- list_space.c ---- */

/* Compares the missing files with the free space. May clear is_staging, or set is_refused or
 * r->fault. */
void list_plan_space(struct release *r);

/* Returns the bytes that are sure to come free if this file is removed. */
uint64_t list_freed_by(const struct release *r, const char *path);

/* ---- list_check.c ---- */

/* Gives up the entries whose names the file system takes for those of others. */
void list_check_case(struct release *r);

/* Whether the file system takes this name, which is not listed, for one that is. */
bool list_has_alias(struct release *r, const char *name);

/* Whether the item's staged file is still right. If not, the item is missing again. */
bool list_check_staged(struct release *r, struct item *it);

/* The same for all that is staged, or was there already. */
bool list_check_before(struct release *r);

/* Gives up the items whose names do not have what they should. Counts the changes of modes. */
void list_check_after(struct release *r);

/* ---- list_reuse.c ---- */

/* Records that a file in the folder has this hash, if the list wants that. */
void list_offer(struct release *r, const char *path, const uint8_t sha256[static 32]);

/* Searches the folder for files that the list wants under another name, and for partial files.
 * Moves those that it can use to their stages. */
void list_survey(struct release *r);

/* Whether the group's file is on this machine, and stays there during an update in place. */
bool list_is_at_hand(struct release *r, const struct item *first);

/* Whether the group's file is on this machine, and a reflink of it would need no space. */
bool list_can_reflink(struct release *r, struct item *first);

/* Copies the missing files of one group, or of all, from where this machine has them. */
void list_reuse_one(struct release *r, struct item *first);
void list_reuse_all(struct release *r);

/* Claims the list (reuse.h). If another fetch is loading it, waits, and copies that one's files. */
void list_claim(struct release *r);

/* ---- list_load.c ---- */

/* Whether each file to download has a provider. Waits for that while --wait allows, and then gives
 * up those that have none. */
bool list_await_providers(struct release *r);

/* Downloads the missing files, and retries them while --wait allows. */
void list_load(struct release *r);

/* ---- list_stage.c ---- */

/* These write the path of the item's staged file, and that of its partial download. */
void list_staged_path(const struct item *it, char out[static LIST_PATH_MAX]);
void list_partial_path(const struct item *it, char out[static LIST_PATH_MAX]);

/* Notes the stage that a path is in, for list_remove_stages(). That removes the empty ones. */
void list_note_stage(struct release *r, const char *path);
void list_remove_stages(struct release *r);

/* Returns the path that a staged or placed file has now. It may use the buffer. */
const char *list_path(const struct item *it, char buffer[static LIST_PATH_MAX]);

/* Returns the mode that the item must have, if what has its name has this one now. */
mode_t list_mode(const struct release *r, const struct item *it, mode_t old);

/* Takes over the item's staged file if an earlier fetch has left it. */
void list_resume(struct release *r, struct item *it);

/* Moves a partial or staged file of the item's hash to where the item would have it, unless that
 * name is taken. Returns whether it has, and then sets `to`. */
bool list_adopt(
	struct release *r, struct item *it, const char *path, char to[static LIST_PATH_MAX]);

/* For a file that fetch_file() writes: opens r->fetch.dest, and fills in the owner and mode. */
int list_prepare(struct release *r, struct item *it, struct dest_access *a);

/* Call it when the item's staged file is complete. verified: its stamp when it was verified, or
 * zeros. Returns its size. */
uint64_t list_arrived(struct release *r, struct item *it, struct stamp verified);

/* Makes the item's file of these bytes, which the caller has verified. */
void list_write(struct release *r, struct item *it, const void *data, size_t len);

/* Makes the item's file a copy of an open file. Returns false if that has other contents. */
bool list_copy(struct release *r, struct item *it, int source);

/* Makes the folders ready for files that get their names as they arrive. */
void list_make_way(struct release *r);

/* Makes all changes that can be made, in an order that keeps the old release usable longest.
 * If one fails in an update, the others are taken back where that is possible. */
void list_commit(struct release *r);

/* Finds out how far another process has come with list_commit(), so that this one can go on. */
void list_take_over(struct release *r);

/* Puts the large files that have arrived into the hash cache; list_check_after() does the small. */
void list_remember(struct release *r);

/* ---- list_former.c ---- */

/* Returns false to skip a folder's contents. */
typedef bool list_visitor(struct release *r, const char *path, unsigned char type, void *arg);

/* Visits everything below a folder ("": the top) without following links. type is a d_type. `leave`
 * is called after a folder's contents, and may be NULL. Returns false if a folder cannot be read.
 */
bool list_walk(
	struct release *r, const char *folder, list_visitor *enter, list_visitor *leave, void *arg);

/* Whether the path is named as dht names its partial and staged files. If so, sets sha256. */
bool list_is_partial(const char *path, uint8_t sha256[static 32]);

/* Whether a partial file is there, and no fetch is writing it. */
bool list_is_stale(const struct release *r, const char *path);

/* Returns the most private access that a former list gave the name. */
enum sums_access list_former_access(const struct release *r, const char *name);

/* Whether dht may remove this file, link or whole folder: a former list names all of it, and nobody
 * has changed it. */
bool list_may_clear(struct release *r, const char *path);

/* Removes it. Returns ENOTEMPTY if it may not. */
int list_clear(struct release *r, const char *path);

/* Whether the former entry is not in the list, and something of its kind still has its name. */
bool list_is_leftover(struct release *r, const struct sums_entry *e);

/* Returns the bytes that list_delete() would free on this disk. */
uint64_t list_leftover_bytes(struct release *r, const struct list_disk *disk);

/* Removes the leftovers that are unchanged, and the folders that this empties. A dry run only
 * reports them. warns: of each changed one, which stays. */
void list_delete(struct release *r, bool warns);

/* Like list_delete(), to make room before the downloads. A leftover that the list wants under
 * another name is staged instead. Clears is_staging. */
void list_delete_early(struct release *r);

/* Removes the partial files that the finished list makes useless (`spent`), or the others, unless a
 * running fetch has them. A dry run only reports them. */
void list_delete_partial(struct release *r, bool spent);

/* For a dry run: reports the files and links that neither this list nor a former one has. */
void list_tell_extras(struct release *r);

/* Prints one line with the leftovers, if there are any. Returns their number. */
size_t list_tell_leftovers(struct release *r);

#endif
