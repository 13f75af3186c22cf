/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * inherited: takes back the right to write that a store's releases have inherited.
 *
 * A follower with a command refuses a folder whose default ACL lets others write (own_path.h). When
 * the operator has removed that ACL, all that was made below it still has it, and hands it on.
 */
#ifndef DHT_SHARE_FOLLOW_INHERITED_H
#define DHT_SHARE_FOLLOW_INHERITED_H

#include "share/follow/store.h"

/* Closes `releases`, each release that has such an ACL, and their contents. A single folder that
 * the operator has opened inside a release stays open. Fails with EXIT_BAD_CONFIG if another user
 * has already put something there. Returns 0, or the exit status of the error in f. */
int inherited_revoke(const struct store *s, struct fault *f);

#endif
