/* SPDX-License-Identifier: BSD-2-Clause */
/* hidden: the names under which `dht fetch --list` keeps things of its own in a folder, and those
 * under which a file system keeps deleted files. At any depth, nothing with such a name or below it
 * is announced, or is part of a list. */
#ifndef DHT_FOLDER_HIDDEN_H
#define DHT_FOLDER_HIDDEN_H

#include <stdbool.h>

/* Folders for files that do not have their names yet. The last two are closed to other users, for
 * private files, and for those of a private folder that is not there yet. */
#define HIDDEN_STAGE       ".dht-stage"
#define HIDDEN_STAGE_GROUP ".dht-stage-group"
#define HIDDEN_STAGE_OWNER ".dht-stage-owner"

#define HIDDEN_LOCK     ".dht-lock"     /* locked by the running fetch, and says which it is */
#define HIDDEN_TEMP     ".dht-new"      /* a file that is about to be renamed in its folder */
#define HIDDEN_FORMER   ".dht-former"   /* names from dht that the saved list lacks */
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
