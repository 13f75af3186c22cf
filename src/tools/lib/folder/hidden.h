/* SPDX-License-Identifier: BSD-2-Clause */
/* hidden: the names of the files and folders that `dht fetch --list` creates for its own use, and
 * the names under which NFS and FUSE keep deleted files. An entry with such a name, at any depth,
 * is neither announced nor put into a list. The same holds for everything below it. */
#ifndef DHT_FOLDER_HIDDEN_H
#define DHT_FOLDER_HIDDEN_H

/* Staging folders, or "stages": files wait here until they get their final names. In the last two,
 * access is limited to the group or to the owner. They are for private files, and for the files of
 * a private folder that does not exist yet. */
#define HIDDEN_STAGE       ".dht-stage"
#define HIDDEN_STAGE_GROUP ".dht-stage-group"
#define HIDDEN_STAGE_OWNER ".dht-stage-owner"

#define HIDDEN_LOCK     ".dht-lock"     /* locked by the running fetch; its text names that fetch */
#define HIDDEN_TEMP     ".dht-new"      /* a file that is about to be renamed in its folder */
#define HIDDEN_FORMER   ".dht-former"   /* entries from dht that the saved list lacks */
#define HIDDEN_SAVED    ".dht-saved"    /* stands in for the saved list's extended attribute */
#define HIDDEN_NO_MODES ".dht-no-modes" /* chmod has no effect on this file system */
#define HIDDEN_TRASH    ".dht-trash"    /* removed folders in which a file is still open */

/* Whether the last component of the path is one of these folders. */
bool hidden_is_stage(const char *path);

/* Whether the last component of the path is a name that NFS or FUSE gives to a file that is deleted
 * or replaced while it is open. The name goes when the file is closed. */
bool hidden_is_deleted(const char *path);

/* Whether this is the name of a release's list while a follower deletes that release
 * (share/follow/store.h). Such a list is not offered, so that nobody rolls back to it. */
bool hidden_is_old_list(const char *name);

/* Whether any component of the path is one of dht's names, or the path is a deleted file's. */
bool hidden_is_own(const char *path);

#endif
