/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * root_path: opens the folder that a shared path leads to, and detects when the path leads to
 * another one.
 *
 * A symbolic link in the user's path is followed, also when its target changes, as that of
 * "current" does in a deployment. A component that becomes a link later is not followed, because
 * somebody else may have planted it.
 */
#ifndef DHT_FOLDER_ROOT_PATH_H
#define DHT_FOLDER_ROOT_PATH_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

/* Owns no resources, and may be copied. Initialize it with zeros, and set `given`. */
struct root_path {
	char given[PATH_MAX];    /* the path as the user gave it: a folder or a single file */
	char path[PATH_MAX];     /* the folder, absolute and without links; "": not found yet */
	char only[NAME_MAX + 1]; /* the name of a single shared file; "": the whole folder */
	uint64_t links;          /* a bit for each component of `given` that was a link at first */
	uint64_t targets;        /* a hash of the targets of those links */
	dev_t device;            /* device and inode of the folder that was opened last */
	ino_t inode;
};

/* Whether the path still leads to the folder that was opened last. Others may have renamed or
 * replaced it, or have mounted something there. */
bool root_path_is_there(struct root_path *p);

/* Opens the folder that the path leads to now. Returns a descriptor, or -1 with errno. */
int root_path_open(struct root_path *p);

#endif
