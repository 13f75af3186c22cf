/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/tls/trusted_users.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "sys/clock.h"
#include "sys/group.h"
#include "sys/local_user.h"
#include "sys/thread.h"

struct question {
	uid_t uid;
	struct user_name named[ENCRYPTION_USERS_MAX];
	struct answer *answer;
};

static struct answer {
	uid_t uid;
	bool is_trusted;
	const struct question *pending; /* NULL: no lookup is running for this answer */
	uint64_t stale_ms;
	long version;             /* of /etc/group, when the lookup began */
	struct timespec deadline; /* of the wait for that lookup */
} answers[TRUSTED_USERS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t answered = PTHREAD_COND_INITIALIZER;

static void *look_up(void *arg)
{
	struct question *q = arg;
	bool is_trusted = local_user_is_in(q->uid, group_find(LOCAL_USER_SHARE));

	for (size_t i = 0; !is_trusted && i < ENCRYPTION_USERS_MAX && q->named[i].name[0]; i++) {
		const char *name = q->named[i].name;
		is_trusted = name[0] == '@' ? local_user_is_in(q->uid, group_find(name + 1))
		                            : q->uid == local_user_find(name);
	}
	pthread_mutex_lock(&lock);
	if (q->answer->pending == q)
		*q->answer = (struct answer){q->uid, is_trusted,
			.stale_ms = clock_ms() + TRUSTED_FRESH_MS, .version = q->answer->version};
	pthread_cond_broadcast(&answered);
	pthread_mutex_unlock(&lock);
	free(q);
	return NULL;
}

static void begin_lookup(struct answer *a, const struct user_name *named, long version)
{
	struct question *q = malloc(sizeof(*q));
	pthread_t thread;

	if (!q)
		return;
	*q = (struct question){a->uid, .answer = a};
	memcpy(q->named, named, sizeof(q->named));
	if (thread_start(&thread, look_up, q) != 0) {
		free(q);
		return;
	}
	pthread_detach(thread);
	a->pending = q;
	a->version = version;
	a->deadline = clock_deadline(CLOCK_REALTIME, TRUSTED_WAIT_MS);
	a->stale_ms = CLOCK_NEVER;
}

bool trusted_users_have(const struct user_name named[static ENCRYPTION_USERS_MAX], uid_t uid)
{
	struct answer *a = answers, *oldest = answers;
	struct stat groups = {0};

	(void)stat("/etc/group", &groups);
	long version = groups.st_ctim.tv_sec ^ groups.st_ctim.tv_nsec;
	pthread_mutex_lock(&lock);
	for (; a < answers + TRUSTED_USERS && a->uid != uid; a++)
		oldest = a->stale_ms < oldest->stale_ms ? a : oldest;
	if (a == answers + TRUSTED_USERS)
		*(a = oldest) = (struct answer){.uid = uid};
	if (!a->pending && (clock_ms() >= a->stale_ms || a->version != version))
		begin_lookup(a, named, version);
	const struct timespec deadline = a->deadline;
	while (a->pending && pthread_cond_timedwait(&answered, &lock, &deadline) == 0)
		;
	bool is_trusted = a->uid == uid && a->is_trusted;
	pthread_mutex_unlock(&lock);
	return is_trusted;
}

void trusted_users_forget(void)
{
	pthread_mutex_lock(&lock);
	memset(answers, 0, sizeof(answers));
	pthread_mutex_unlock(&lock);
}
