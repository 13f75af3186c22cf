/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * trusted_users: whether a local user is in the group _dht-share, or in share.users.
 *
 * The user database may be slow, or hang. So a thread of its own asks it, and the answer is cached
 * for TRUSTED_FRESH_MS, or until /etc/group changes. While the database is silent, the user's
 * previous answer holds, and a user without one is not trusted. If TRUSTED_USERS users are cached,
 * a further one replaces the oldest answer. All functions are thread-safe.
 */
#ifndef DHT_SHARE_TLS_TRUSTED_USERS_H
#define DHT_SHARE_TLS_TRUSTED_USERS_H

#include "share/tls/encryption.h"

#define TRUSTED_USERS    256
#define TRUSTED_FRESH_MS 5000
#define TRUSTED_WAIT_MS  1000 /* for the database, from the start of a lookup */

/* named: share.users. */
bool trusted_users_have(const struct user_name named[static ENCRYPTION_USERS_MAX], uid_t uid);

/* Drops all answers. Call it when share.users changes. */
void trusted_users_forget(void);

#endif
