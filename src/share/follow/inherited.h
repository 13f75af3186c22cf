/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * inherited: removes the write access for other users that a store's releases have inherited from a
 * default ACL.
 *
 * A follower with a command refuses a folder whose default ACL lets others write (own_path.h). When
 * the operator has removed that ACL, the files and folders that were created below it still have
 * the inherited entries, and the folders pass them on to new files.
 */
#ifndef DHT_SHARE_FOLLOW_INHERITED_H
#define DHT_SHARE_FOLLOW_INHERITED_H

#include "share/follow/store.h"

/* Removes that write access from `releases`, from each release that has such an ACL, and from their
 * contents. If the operator has made a single folder inside a release writable, it stays so. Fails
 * with EXIT_BAD_CONFIG if another user has already put something there. Returns 0, or the exit
 * status of the error in f. */
int inherited_revoke(const struct store *s, struct fault *f);

#endif
