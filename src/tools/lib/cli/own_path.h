/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * own_path: opens the folder that dht follow installs releases in, and makes sure that no other
 * user can redirect the path to a different folder.
 *
 * The path is resolved one component at a time. If this process runs as root, it refuses symbolic
 * links that belong to other users. With `is_strict` it refuses them whatever user it runs as, and
 * also refuses a path in which another user could rename or replace a component. It is then safe to
 * start a program from that path.
 *
 * In either mode, the path must not lead into the folder "releases" of a follower.
 */
#ifndef DHT_CLI_OWN_PATH_H
#define DHT_CLI_OWN_PATH_H

#include <limits.h>

#include "cli/fault.h"

#define OWN_PATH_SQUASHED                                                                          \
	"the file system treats this user as another one, as NFS does with root_squash: "          \
	"export the folder with no_root_squash, or run dht follow as an ordinary user"

/* Opens the folder, and creates the missing folders of the path. All users may read the new
 * folders, whatever the umask is. The umask still decides whether the group and others may write to
 * them. Writes the absolute path, with links resolved, to `real`. Returns a descriptor for reading;
 * or -1, with the error in f. The error's status is EXIT_BAD_CONFIG if the path is refused because
 * another user could redirect it. */
int own_path_open(const char *path, bool is_strict, char real[static PATH_MAX], struct fault *f);

/* Sets f's hint to OWN_PATH_SQUASHED if f is a permission error for this folder, and NFS's
 * root_squash is the likely cause. Returns f->status. */
int own_path_explain(const char *folder, struct fault *f);

/* Whether the folder has a default ACL that gives another user write access. Files and folders that
 * are created in it would inherit that access. */
bool own_path_hands_down_writing(const char *folder);

#endif
