/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * accounts: a service's lookups of users and groups, which go on when LDAP does not answer.
 *
 * An answer is reused for five seconds, or until /etc/passwd or /etc/group changes. Each lookup
 * runs in a thread. If it takes too long, the caller gets the last answer to the same question, or
 * ACCOUNTS_SILENT. The caller waits up to two seconds, but only a moment if another lookup has just
 * been slow. A question has at most one thread. The newest 256 questions are remembered; while all
 * of them hang, further ones get ACCOUNTS_SILENT. All functions are thread-safe.
 */
#ifndef DHT_SYS_ACCOUNTS_H
#define DHT_SYS_ACCOUNTS_H

#include <sys/types.h>

/* An answer is one of these, or an ID. */
#define ACCOUNTS_NONE   ((id_t)-1)
#define ACCOUNTS_SILENT ((id_t)-2)

/* With ACCOUNTS_POLL, the caller gets the last answer at once, while it is being renewed. */
enum accounts_wait { ACCOUNTS_WAIT, ACCOUNTS_POLL };

/* As group_find() and local_user_find(). */
id_t accounts_group(const char *name, enum accounts_wait wait);
id_t accounts_user(const char *name, enum accounts_wait wait);

/* As local_user_is_in(). Without an answer, the user is no member. */
[[nodiscard]] bool accounts_is_member(uid_t uid, gid_t group);

static inline bool accounts_is_id(id_t answer)
{
	return answer < ACCOUNTS_SILENT;
}

#endif
