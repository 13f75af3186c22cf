/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/accounts.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "sys/clock.h"
#include "sys/group.h"
#include "sys/local_user.h"
#include "sys/thread.h"

#define QUESTIONS 256
#define FRESH_MS  5000
#define WAIT_MS   2000
#define MOMENT_MS 20    /* enough for an answer from /etc */
#define OUTAGE_MS 60000 /* how long one slow lookup shortens the waits */

static struct question {
	enum { UNUSED, GROUP, USER, MEMBER } kind;
	char name[256];
	uid_t uid;
	gid_t gid;
	id_t answer;
	uint64_t began_ms;
	uint64_t version; /* of the files in /etc at that time */
	bool is_busy;     /* a thread is looking it up */
	unsigned callers; /* that wait for it */
} questions[QUESTIONS];

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t answered;
static bool has_cond;
static uint64_t outage_end_ms;

static void note_if_slow(const struct question *q)
{
	if (clock_ms() >= q->began_ms + WAIT_MS)
		outage_end_ms = clock_ms() + OUTAGE_MS;
}

static void *look_up(void *arg)
{
	struct question *q = arg;
	id_t answer = ACCOUNTS_NONE;

	if (q->kind != MEMBER)
		answer = q->kind == GROUP ? group_find(q->name) : local_user_find(q->name);
	else if (local_user_is_in(q->uid, q->gid))
		answer = q->uid;
	pthread_mutex_lock(&lock);
	note_if_slow(q);
	q->answer = answer;
	q->is_busy = false;
	pthread_cond_broadcast(&answered);
	pthread_mutex_unlock(&lock);
	return NULL;
}

/* Returns the question's entry, for which the oldest idle one may make room; or NULL. */
static struct question *entry_of(const struct question *asked)
{
	struct question *oldest = NULL;

	for (struct question *q = questions; q < questions + QUESTIONS; q++) {
		if (q->kind == asked->kind && q->uid == asked->uid && q->gid == asked->gid &&
			strcmp(q->name, asked->name) == 0)
			return q;
		if (!q->is_busy && q->callers == 0 && (!oldest || q->began_ms < oldest->began_ms))
			oldest = q;
	}
	if (oldest)
		*oldest = *asked;
	return oldest;
}

static uint64_t file_version(const char *file)
{
	struct stat st;

	return stat(file, &st) == 0 ? clock_us_of(st.st_ctim) + (uint64_t)st.st_size : 0;
}

static id_t answer_of(struct question *q, enum accounts_wait wait)
{
	uint64_t version = 1 + file_version("/etc/group") + file_version("/etc/passwd");
	pthread_t thread;

	if (!q->is_busy && (q->version != version || clock_ms() >= q->began_ms + FRESH_MS)) {
		q->version = version;
		q->began_ms = clock_ms();
		q->is_busy = thread_start(&thread, look_up, q) == 0 && pthread_detach(thread) == 0;
	}
	int left_ms = clock_left_ms(
		q->began_ms + (clock_ms() < outage_end_ms ? MOMENT_MS : WAIT_MS));
	const struct timespec end = clock_deadline(CLOCK_MONOTONIC, (uint64_t)left_ms);
	q->callers++;
	while (wait == ACCOUNTS_WAIT && q->is_busy &&
		pthread_cond_timedwait(&answered, &lock, &end) == 0)
		;
	q->callers--;
	if (q->is_busy)
		note_if_slow(q);
	return q->answer;
}

static id_t ask(struct question asked, const char *name, enum accounts_wait wait)
{
	snprintf(asked.name, sizeof(asked.name), "%s", name);
	asked.answer = ACCOUNTS_SILENT;
	pthread_mutex_lock(&lock);
	if (!has_cond)
		thread_cond_init(&answered);
	has_cond = true;
	struct question *q = entry_of(&asked);
	id_t answer = q ? answer_of(q, wait) : ACCOUNTS_SILENT;
	pthread_mutex_unlock(&lock);
	return answer;
}

id_t accounts_group(const char *name, enum accounts_wait wait)
{
	return ask((struct question){.kind = GROUP}, name, wait);
}

id_t accounts_user(const char *name, enum accounts_wait wait)
{
	return ask((struct question){.kind = USER}, name, wait);
}

bool accounts_is_member(uid_t uid, gid_t group)
{
	const struct question q = {.kind = MEMBER, .uid = uid, .gid = group};

	return accounts_is_id(group) && accounts_is_id(ask(q, "", ACCOUNTS_WAIT));
}
