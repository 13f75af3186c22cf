/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * own_path: opens a follower's folder so that no other user decides which folder that is.
 *
 * The path is resolved one name at a time. Root follows only links of its own. With `is_strict`,
 * that holds for any user, and no other user may be able to rename or replace a name on the way. A
 * program may then be started from that path. It must not lead into the releases of a follower.
 */
#ifndef DHT_CLI_OWN_PATH_H
#define DHT_CLI_OWN_PATH_H

#include <limits.h>

#include "cli/fault.h"

#define OWN_PATH_SQUASHED                                                                          \
	"the file system treats this user as another one, as NFS does with root_squash: "          \
	"export the folder with no_root_squash, or run dht follow as an ordinary user"

/* Makes the missing folders, which all may read whatever the umask is. Writes the absolute path
 * without links to `real`. Returns a descriptor for reading; or -1, with the error in f. Its status
 * is EXIT_BAD_CONFIG if another user is in control. */
int own_path_open(const char *path, bool is_strict, char real[static PATH_MAX], struct fault *f);

/* If f is a refusal at this folder, and root_squash is the likely cause, makes OWN_PATH_SQUASHED
 * its hint. Returns its status. */
int own_path_explain(const char *folder, struct fault *f);

/* Whether the folder's default ACL lets another user write to all that is made in it. */
bool own_path_hands_down_writing(const char *folder);

#endif
