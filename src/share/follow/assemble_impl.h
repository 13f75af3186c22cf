/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of assemble.h share. The working folder is the store's `releases`. */
#ifndef DHT_SHARE_FOLLOW_ASSEMBLE_IMPL_H
#define DHT_SHARE_FOLLOW_ASSEMBLE_IMPL_H

#include "share/follow/assemble.h"
#include "share/follow/links.h"
#include "share/follow/walk.h"

/* A release's folder that a job works on. */
struct assembly {
	const struct assemble_conf *conf;
	struct job_result *result;
	struct fault *fault;
	struct store_name name;
	char list[PART_NAME_MAX]; /* the name of its list's file */
	struct sums sums;
	struct sums current; /* the current release's list, for links and deltas; it may be empty */
	struct sums mounts;  /* the mount points in the folder, which hide names of the list */
	struct store_name marked; /* a release with this list that awaits its deletion; or zeros */
	/* For each entry of the list, the stamp of its file, if that is a small linked file whose
	 * hash the cache has confirmed. The array is set only while the release is downloaded to a
	 * local disk. */
	struct stamp *verified;
	struct fetcher *fetcher; /* from the list's download until that of the files; or NULL */
	bool is_arriving;
	bool is_new; /* this try has made the folder, so it has nothing from earlier downloads */
};

/* For modes.h: a file that only the follower and dht share may read, whatever its size. */
static const struct sums_entry assemble_for_reader = {.size = SUMS_NO_SIZE, .access = SUMS_OWNER};

/* ---- assemble_fetch.c; an int is 0, or the exit status of the error ---- */

/* Downloads the list with this hash, and copies it into an open file. If it is in the format of
 * dht index, it becomes a->sums too. */
int assemble_fetch_list(struct assembly *a, const uint8_t sha256[static 32], int to);

/* Downloads the entries of the list that are missing or wrong in the folder, except for those that
 * a->mounts hide. It changes no mode. is_closed: no other user except dht share can enter the
 * folder, so private files are created with the modes of public ones. */
int assemble_fetch_files(struct assembly *a, bool is_closed);

/* Ends a->fetcher, if there is one, and adds its figures to the result. */
void assemble_end_fetcher(struct assembly *a);

/* ---- assemble_linked.c ---- */

/* Fails if the list of a new release clashes with a link of --link. Returns 0 or the exit
 * status. */
int assemble_refuse_clash(struct assembly *a);

/* ---- assemble_prune.c ---- */

/* Sets *f to this errno for a name in `releases`, and returns the exit status. */
int assemble_fault(const struct store *s, const char *name, int error, struct fault *f);

/* Reads a list in `releases`. Returns 0, or the exit status of the error in f. */
int assemble_read_list(const struct store *s, const char *name, struct sums *out, struct fault *f);

/* Returns the list's entry for a name of the folder, or NULL if that is not listed, or is of
 * another kind. For a folder that has no entry of its own, but contains listed entries, it fills in
 * *implied and returns that. */
const struct sums_entry *assemble_listed(
	const struct sums *sums, const struct walk_entry *e, struct sums_entry *implied);

/* Adds the entry's path to a list of mount points. Without memory it sets the error in f. */
void assemble_note_mount(struct sums *mounts, const struct walk_entry *e, struct fault *f);

/* Fills in a->mounts. Returns 0, or the exit status of the error. */
int assemble_find_mounts(struct assembly *a);

enum pruning {
	PRUNE_BEGIN,  /* remove what is not in the list, except for partial files that it needs */
	PRUNE_FINISH, /* remove everything that is not in the list */
	PRUNE_TRACES, /* remove only dht's own temporary files */
	PRUNE_OWN,    /* remove those, the listed entries, symbolic links, and Python's bytecode */
	PRUNE_NONE,   /* remove nothing unless takes_all is set; for a folder without a list */
};

struct pruner {
	enum pruning what;
	const struct sums *sums;
	/* For PRUNE_BEGIN: which entries of the list have just been linked; or NULL. The file of
	 * any other entry is removed if it has a second hard link. */
	const bool *is_linked;
	/* For PRUNE_BEGIN: the name of the downloaded list's file, or NULL. That file is not
	 * removed, so that the next machine of the line can still get it. */
	const char *list;
	const _Atomic(bool) *stops; /* once it is set, the walk ends with ECANCELED; or NULL */
	bool takes_all;  /* remove everything else too, if the walk can detect mount points */
	bool is_shallow; /* enter no listed folder, because this job has just made them all */
	uint64_t bytes;  /* set if is_linked is: the disk space of what stays and is not linked */
	struct links links;
	int error;
	char obstacle[JOB_NAME_MAX]; /* the name that has caused the error; or "" */
};

/* The caller sets the first fields. Returns 0, or the first errno. */
int assemble_prune(const struct store *s, const struct store_name *name, struct pruner *p);

/* Empties the folder of a release that is not whole. */
void assemble_empty(const struct store *s, const struct store_name *name);

/* Deletes the releases that have not finished arriving, except for `heir`, which may be NULL.
 * `heir` takes over the folder of one of the others by a rename, unless its own folder already has
 * files. */
void assemble_drop_arrivals(const struct store *s, const struct assembly *heir);

/* ---- assemble_check.c ---- */

/* Whether the regular file with this name has this SHA-256. cache may be NULL. */
bool assemble_has_hash(
	struct user_cache *cache, int folder, const char *name, const uint8_t wanted[static 32]);

/* The time that a file would get now. */
struct timespec assemble_now(void);

/* Finishes a folder after a fetch has verified its files: sets the modes, and computes the
 * fingerprint. since: when that fetch began. Returns 0, or the exit status of the error. */
int assemble_seal(struct assembly *a, struct timespec since);

/* For each complete release that has private files which dht share serves: restores the modes, and
 * makes the missing copies (assemble_copies.c). */
void assemble_check_private(const struct assemble_conf *conf);

/* ---- assemble_copies.c ---- */

/* Makes the copies that the release lacks. Returns 0 or an errno. */
int assemble_make_copies(const struct assembly *a, struct modes m);

/* Deletes the copies that no whole release needs. */
void assemble_drop_copies(const struct store *s);

/* ---- assemble_space.c ---- */

/* Whether the release has a folder, which may be a mount point. An alias is none. */
bool assemble_has_folder(const struct store *s, const struct store_name *name);

/* Whether the files that are not linked fit, so that assemble_make_room() has nothing to do. */
bool assemble_has_room(const struct assembly *a, const bool *is_linked);

/* Deletes old releases until the files of the list that are not linked fit. had: bytes that have
 * arrived already. Returns whether it has deleted any. Sets the error if the files cannot fit. */
bool assemble_make_room(struct assembly *a, const bool *is_linked, uint64_t had);

/* Call it when a write has failed for lack of space although the release seemed to fit, as with a
 * quota. Deletes the releases that are marked for deletion. If that deletes none, it deletes the
 * next old release, unless most of that release's space would stay in use (open files, snapshots),
 * or --min-free could not be met even without all old releases. arriving: the keep_list_id() of the
 * release being downloaded, which is spared. Returns whether it has deleted any. */
bool assemble_delete_one(const struct assemble_conf *conf, uint64_t arriving);

#endif
