/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "daemon/log/log.h"
#include "daemon/store/storage_impl.h"
#include "sys/clock.h"

void storage_keep_members(struct storage *st, const uint8_t *bytes, size_t len)
{
	assert(len <= MEMBERSFILE_MAX);
	if (!st)
		return;
	struct storage_members *m = st->members;
	pthread_mutex_lock(&st->lock);
	bool is_new = m->len != len || memcmp(m->bytes, bytes, len) != 0;
	if (is_new) {
		memcpy(m->bytes, bytes, len);
		m->len = len;
		m->is_due = true;
	}
	pthread_mutex_unlock(&st->lock);
	if (is_new && st->sync_mode)
		storage_hurry(st);
}

bool storage_has_read_members(struct storage *st)
{
	return !st || atomic_load(&st->members->is_read);
}

size_t storage_members(struct storage *st, uint8_t *to, size_t size)
{
	if (!st)
		return 0;
	pthread_mutex_lock(&st->lock);
	size_t len = st->members->len <= size ? st->members->len : 0;
	memcpy(to, st->members->bytes, len);
	pthread_mutex_unlock(&st->lock);
	return len;
}

void storage_read_members(struct storage *st)
{
	struct storage_members *m = st->members;
	struct statefile_found found;

	if (atomic_load(&m->is_read))
		return;
	size_t len = membersfile_read(st->folder, st->cluster, m->bytes, &found);
	pthread_mutex_lock(&st->lock);
	m->len = len;
	pthread_mutex_unlock(&st->lock);
	atomic_store(&m->is_read, true);
	if (found.aside)
		storage_say_aside(st, &found);
	else if (found.fault[0])
		log_event(LOG_EVENT_STORAGE_ASIDE, NULL, "storage: %s", found.fault);
}

void storage_miss_members(struct storage *st)
{
	pthread_mutex_lock(&st->lock);
	st->members->is_due = st->members->len != 0;
	pthread_mutex_unlock(&st->lock);
}

bool storage_owes_members(struct storage *st)
{
	pthread_mutex_lock(&st->lock);
	bool is_due = st->members->is_due;
	pthread_mutex_unlock(&st->lock);
	return is_due;
}

static void say(struct storage *st, int err)
{
	struct storage_members *m = st->members;
	char why[STORAGE_WHY_MAX] = "";

	if (err)
		snprintf(why, sizeof(why), "cannot write %.160s/members: %s", st->folder,
			statefile_error(err));
	pthread_mutex_lock(&st->lock);
	memcpy(st->members_why, why, sizeof(why));
	bool records_too = st->state.why[0];
	pthread_mutex_unlock(&st->lock);
	/* Avoid logging one disk error twice: a failure to write the records is logged elsewhere.
	 * So say nothing if that fails too, or if this is only the first failure. */
	m->failures = err ? m->failures + 1 : 0;
	if (m->failures == 1 || (err && records_too))
		return;
	if (err && error_log_is_due(&m->error_log, why, clock_monotonic_us()))
		log_event(LOG_EVENT_STORAGE_FAULT, NULL,
			"storage: %s (requests are still answered; retrying every %d s)", why,
			FLUSHER_RETRY_MS / 1000);
	else if (!err && error_log_is_over(&m->error_log))
		log_event(LOG_EVENT_STORAGE_BACK, NULL, "storage: the members are written again");
}

void storage_write_members(struct storage *st)
{
	struct storage_members *m = st->members;

	/* If no state file is open, the folder is another server's, or cannot be used. */
	if (!st->file)
		return;
	pthread_mutex_lock(&st->lock);
	bool is_due = m->is_due;
	size_t len = is_due ? m->len : 0;
	memcpy(m->copy, m->bytes, len);
	m->is_due = false;
	pthread_mutex_unlock(&st->lock);
	if (!is_due)
		return;
	storage_begin_wait(st, "a write");
	int err = membersfile_write(st->folder, st->cluster, m->copy, len);
	storage_end_wait(st);
	if (err) {
		pthread_mutex_lock(&st->lock);
		m->is_due = true;
		pthread_mutex_unlock(&st->lock);
		flusher_fail(&st->flusher, clock_monotonic_us());
	}
	say(st, err);
}
