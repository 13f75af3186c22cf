/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * dest: the destination of a download, a single file or a list's folder. A file gets its final name
 * only when it is complete.
 *
 * Until then it is the partial file HASH.part in the same folder. An interrupted fetch leaves that
 * behind, and the next fetch resumes it. One process at a time locks it, and others wait. If it
 * belongs to another user, HASH.1.part is used, and so on.
 *
 * The destination's folder is opened once, and all further work goes through that descriptor. So a
 * symbolic link that somebody creates while the fetch is running is never followed.
 *
 * An existing single file is replaced, as by cp: it must be writable, and keeps its owner, mode and
 * ACL. If it is a symbolic link that the kernel follows, the link's target is replaced; a dangling
 * link is refused. Where rename() cannot replace the file, as at a mount point, the partial file is
 * copied into it. If its folder is not writable, the partial file goes into $TMPDIR or /var/tmp.
 */
#ifndef DHT_SHARE_FETCH_DEST_H
#define DHT_SHARE_FETCH_DEST_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "sys/file_acl.h"
#include "cli/fault.h"

#define DEST_HOLDER_MAX 160
#define DEST_PATH_MAX   (PATH_MAX + 128) /* a folder of a list, and a staged file's name */

/* The owner and mode that a new file is to get. Zeros: those that the kernel gives it. */
struct dest_access {
	bool is_like; /* start from mode, uid, gid and acl below, copied from another file */
	mode_t mode;
	uid_t uid;
	gid_t gid;
	enum { DEST_ANY, DEST_PLAIN, DEST_EXECUTABLE } kind;
	mode_t denied;   /* permission bits that it must not have */
	ssize_t acl_len; /* in bytes; 0: it has none; -1: it cannot be read */
	struct file_acl acl;
};

/* Copies the owner, mode and ACL of the regular file `name` into *a, or those of the folder itself
 * if name is ".". Returns false, and leaves *a unchanged, if there is no such file. Follows no
 * symbolic link. */
bool dest_access_like(struct dest_access *a, int folder, const char *name);

/* Makes *a private, unless it is so already, for a file at `path` whose mode would be `own`. Only
 * the owner may read the file then, and through an ACL the dht share that shares it. */
void dest_access_close(struct dest_access *a, const char *path, mode_t own);

struct sharer_user;

/* Gives a folder an ACL entry for dht share, if only the rights of others could let it in. A folder
 * that has an ACL is left alone. Returns whether it has added the entry. */
bool dest_admit_reader(int folder, const struct sharer_user *reader);

/* Returns the mode that *a prescribes for a file whose current mode is `own`. If the file is to
 * become executable, every user that may read it gets permission to execute it. */
mode_t dest_access_mode(const struct dest_access *a, mode_t own);

/* Gives the open file its owner, mode and ACL. Errors are tolerated: not every file system has
 * these, and only root may change the owner. The file then gets fewer rights, never more. */
void dest_access_apply(const struct dest_access *a, int fd);

/* Returns the mode with which to create the file, so that no more users can read it while it is
 * written than afterwards. */
mode_t dest_access_first(const struct dest_access *a);

/* Returns the last component of a path. */
const char *dest_last_name(const char *path);

/* Whether `name` in the folder still refers to the open file `fd`. The process that had locked the
 * file before may have renamed it. */
bool dest_has_name(int folder, const char *name, int fd);

bool dest_is_link_to(int folder, const char *name, const char *target);

/* ---- A single file ---- */

struct dest {
	/* The caller may set this. NULL: copy owner, mode and ACL from the file that is
	 * replaced. */
	const struct dest_access *access;
	bool is_private;     /* and this: the access is then closed, as by dest_access_close() */
	bool may_be_private; /* and this: a closed partial file that is resumed sets is_private */

	uint8_t sha256[32];
	char name[PATH_MAX]; /* the destination as the user gave it */
	/* `path` is the destination with symbolic links resolved, and `part` is the partial file.
	 * They are opened by their last components, relative to `folder` and `part_folder`. */
	char path[PATH_MAX], part[PATH_MAX];
	int folder, part_folder;
	bool is_found;  /* the folders are open */
	bool is_staged; /* the paths were set by dest_find_staged() */
	bool is_alone;  /* this fetch holds the lock on the list's folder */
	int fd;         /* of the partial file */
	bool is_busy;   /* another process has locked the partial file */
	bool is_apart;  /* the partial file is in a temporary folder */
};

/* Whether the name is a folder. A file saved there is named by its hash. */
bool dest_is_folder(const char *name);

/* Fills in the paths, and opens the folder. to: a file or folder; NULL: the current folder. Returns
 * 0, or the exit status of the error in *f. */
int dest_find(struct dest *dest, const char *to, const uint8_t sha256[static 32], struct fault *f);

struct dest_folder;

/* Like dest_find(), for a staged file: one that gets a temporary name (folder/part_name.h) below a
 * list's folder. `path` is relative to d. An existing file with that name is replaced, and never
 * opened. Returns 0 or an errno. */
int dest_find_staged(struct dest *dest, struct dest_folder *d, const char *path);

/* Closes the folder, if it is open. The paths stay. */
void dest_close(struct dest *dest);

/* Opens and locks the partial file. Returns 0, or the exit status of the error in *f. If it sets
 * is_busy, the file must not be used: call dest_wait(). */
int dest_open(struct dest *dest, struct fault *f);

/* Waits until the other process has released the partial file, and closes it. The destination may
 * be complete then; if not, call dest_open() again. */
void dest_wait(struct dest *dest);

/* Syncs the partial file, renames it to the destination, and closes it. Returns 0, or the exit
 * status of the error in *f; the partial file then remains. */
int dest_finish(struct dest *dest, struct fault *f);

/* Whether others may read the file once it is complete. The partial file must be open. */
bool dest_is_open(const struct dest *dest);

/* Closes the partial file, and removes it if it is empty. */
void dest_leave(struct dest *dest);

/* ---- A folder ---- */

/* Nothing below the folder is read or written through a symbolic link (folder/beneath.h). The
 * functions return 0 or an errno, unless they say otherwise. ELOOP: the path has a link. */
struct dest_folder {
	const char *path;
	int top;            /* -1: the folder does not exist */
	bool is_new;        /* dest_folder_open() has made it */
	int lock;           /* the locked file, or -1 */
	bool avoids_mounts; /* it is only read, and not at or below a mount point in it */
	/* Cached descriptors: of the last ordinary subfolder that was used, and of the last staging
	 * folder (folder/hidden.h). */
	struct dest_inner {
		int fd; /* -1: none */
		char name[PATH_MAX];
	} inner[2];
};

#define DEST_FOLDER_CLOSED                                                                         \
	((struct dest_folder){.top = -1, .lock = -1, .inner = {{.fd = -1}, {.fd = -1}}})

/* Opens the folder; if `creates` is set, as mkdir -p does. Borrows path. Call dest_folder_close()
 * either way. */
int dest_folder_open(struct dest_folder *d, const char *path, bool creates);
void dest_folder_close(struct dest_folder *d);

/* Tries to lock the folder against other fetches of a list, until dest_folder_close(). Returns
 * EWOULDBLOCK if another fetch holds the lock; `holder` then describes that fetch. If `takes` is
 * false, or this user may not write to the folder, it only tests the lock, and does not take it. */
int dest_folder_lock(struct dest_folder *d, bool takes, char holder[static DEST_HOLDER_MAX]);

/* Closes the cached subfolders, as others may have removed them. */
void dest_folder_forget(struct dest_folder *d);

/* Returns a descriptor of the folder that `path` is in, or -1 with errno. It belongs to d, and is
 * valid until the next call. If `creates` is set, missing folders are made. *name is set to the
 * last component of path. */
int dest_folder_parent(struct dest_folder *d, const char *path, bool creates, const char **name);

/* Creates an empty file, in place of any file or link with that name. Returns a descriptor, or -1
 * with errno. */
int dest_folder_create(struct dest_folder *d, const char *path, const struct dest_access *a);

/* Renames a file or link, and makes the folders that `to` needs. */
int dest_folder_rename(struct dest_folder *d, const char *from, const char *to);

/* Gives a file or link a second name. */
int dest_folder_link(struct dest_folder *d, const char *from, const char *to);

/* Removes a file, a link or an empty folder (trash.h). */
int dest_folder_remove(struct dest_folder *d, const char *path);

/* type is a d_type. Returns false to skip a folder's contents. */
typedef bool dest_visitor(void *arg, const char *path, unsigned char type);

/* Visits everything below a subfolder ("": the top), except for deleted files that are still open.
 * `leave` is called after a folder's contents, and may be NULL. Returns false if a folder cannot be
 * read. */
bool dest_folder_walk(const struct dest_folder *d, const char *folder, dest_visitor *enter,
	dest_visitor *leave, void *arg);

#endif
