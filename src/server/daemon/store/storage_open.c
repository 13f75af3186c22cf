/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "daemon/log/log.h"
#include "daemon/store/now.h"
#include "daemon/store/storage_impl.h"

/* How long to wait for the wall clock to be corrected, if it is earlier than the file's last
 * write. */
#define EARLY_US (UINT64_C(120) * 1000000)

#define TOO_LARGE                                                                                  \
	"its records do not fit in memory: add memory (MemoryMax=, MemoryHigh=), or set "          \
	"records.max_memory to a size, which drops the rest; then reload"

struct checkpoint_moment storage_moment(const struct storage *st)
{
	struct now now = clock_now();
	struct checkpoint_moment m = {.boot_ms = now_mono_ms(&now), .wall_ms = now.wall_ms};

	memcpy(m.boot, st->boot, sizeof(m.boot));
	return m;
}

/* Counts the records that a load has added. An earlier load may have run out of memory. */
static void count_loaded(struct storage *st, const struct checkpoint_load *r)
{
	pthread_mutex_lock(&st->lock);
	int64_t loaded = (int64_t)st->state.loaded + r->alive;
	st->state.loaded = loaded > 0 ? (uint64_t)loaded : 0;
	pthread_mutex_unlock(&st->lock);
}

/* Logs how long loading has taken since since_us, and how much of that passed before the table was
 * usable. Clients wait only for that part. */
static void say_read(struct storage *st, const struct checkpoint_load *r, uint64_t since_us)
{
	uint64_t end_us = clock_monotonic_us();
	uint64_t usable_us = st->usable_us ? st->usable_us : end_us;

	if (r->records || r->over)
		log_info("storage: %" PRIu64 " record%s read back in %.3f s, usable after %.3f s"
			 " (%" PRIu64 " had expired, %" PRIu64 " refused)",
			st->state.loaded, st->state.loaded == 1 ? "" : "s",
			(double)(end_us - since_us) / 1e6, (double)(usable_us - since_us) / 1e6,
			r->over, r->refused);
}

/* Callback from readback(): the table is usable, so the start need not wait for the rest. */
static void note_usable(void *arg)
{
	struct storage *st = arg;

	st->usable_us = clock_monotonic_us();
	pthread_mutex_lock(&st->lock);
	if (st->opening == OPENS) {
		storage_doubt_clock(st);
		st->opening = USABLE;
	}
	pthread_cond_signal(&st->woken);
	pthread_mutex_unlock(&st->lock);
}

static int read_back(struct storage *st, const char **why)
{
	uint64_t since_us = clock_monotonic_us();
	const struct readback_job job = {
		.checkpoint = st->checkpoint,
		.file = st->file,
		.threads = st->readers,
		.at = storage_moment(st),
		.progress = &st->progress,
		.early = &st->early,
		.usable = note_usable,
		.arg = st,
	};
	struct readback r;

	st->usable_us = 0;
	st->clock.read = job.at;
	st->clock.skipped_ms = 0;
	int err = readback(&r, &job);
	count_loaded(st, &r.sum);
	if (err != DHT_ENOMEM && err != DHT_ESPACE)
		say_read(st, &r.sum, since_us);
	*why = r.why;
	return err;
}

void storage_say_aside(struct storage *st, const struct statefile_found *found)
{
	bool is_members = strncmp(found->name, "members", strlen("members")) == 0;

	pthread_mutex_lock(&st->lock);
	/* The status names only one file that was set aside as unusable, and the state file matters
	 * more than the member list. */
	if (!is_members || !st->state.aside[0])
		snprintf(st->state.aside, sizeof(st->state.aside), "%s: %.160s", found->name,
			found->why);
	st->state.has_set_aside |= !is_members;
	pthread_mutex_unlock(&st->lock);
	log_event(LOG_EVENT_STORAGE_ASIDE, NULL,
		"storage: %s/%.*s could not be used: %s; renamed to %s", st->folder,
		(int)strcspn(found->name, "."), found->name, found->why, found->name);
}

/* Whether loading failed because the wall clock is behind the file's last write, and it is still
 * worth waiting for its correction. Sets st->early_us to when the wait began, or to 0. */
static bool is_early(struct storage *st, int err)
{
	uint64_t now_us = clock_now().mono_us;

	if (err != DHT_EINVAL)
		st->early_us = 0;
	else if (!st->early_us)
		st->early_us = now_us;
	return st->early_us && now_us - st->early_us < EARLY_US;
}

static void end_loading(struct storage *st, bool sets_aside)
{
	pthread_mutex_lock(&st->lock);
	st->state.has_set_aside |= sets_aside;
	st->state.is_unloaded = st->state.is_too_large = false;
	pthread_mutex_unlock(&st->lock);
}

bool storage_open_file(struct storage *st, struct statefile_found *found)
{
	const char *why;

	*found = (struct statefile_found){};
	/* Never retry a folder that another server has locked, or we would take over its records
	 * when it restarts. */
	if (!st->owner[0]) {
		st->file = statefile_open(st->folder, st->cluster, st->self, found);
		memcpy(st->owner, found->owner, sizeof(st->owner));
	}
	if (st->owner[0]) {
		end_loading(st, false);
		snprintf(found->fault, sizeof(found->fault),
			"%.150s: it is the folder of the server at %s: give each server its own "
			"storage.path",
			st->folder, st->owner);
	}
	if (found->aside)
		storage_say_aside(st, found);
	if (!st->file)
		return false;
	storage_read_members(st);
	atomic_fetch_add(&st->progress, 1);
	int err = read_back(st, &why);
	bool early = is_early(st, err);
	found->out_of_memory = err == DHT_ENOMEM;
	found->is_too_large = err == DHT_ESPACE;
	if (found->out_of_memory || found->is_too_large || early) {
		pthread_mutex_lock(&st->lock);
		st->state.is_too_large = found->is_too_large;
		pthread_mutex_unlock(&st->lock);
		if (!early)
			why = found->is_too_large ? TOO_LARGE : statefile_error(ENOMEM);
		snprintf(found->fault, sizeof(found->fault), "%.80s: %s", st->folder, why);
		statefile_close(st->file);
		st->file = NULL;
		return false;
	}
	if (err)
		statefile_condemn(st->file, why);
	end_loading(st, err != 0);
	return true;
}

void storage_retire_file(struct storage *st)
{
	struct statefile_found found;

	st->file = statefile_retire(st->folder, st->self, &found);
	end_loading(st, found.aside);
	if (found.aside)
		log_event(LOG_EVENT_STORAGE_ASIDE, NULL,
			"storage: %s/state is out of date from now on: %s; renamed to %s",
			st->folder, found.why, found.name);
	if (found.fault[0])
		log_warning("storage: %s/state is out of date from now on, and cannot be renamed: "
			    "%s: delete it before storage.mode is changed back",
			st->folder, found.fault);
	if (st->file)
		storage_read_members(st);
}

/* ---- Checking ---- */

/* Whether a start could load the records in this folder. */
static bool is_good(const char *folder, const char *cluster)
{
	static const struct span all;
	struct checkpoint_survey survey = {};
	struct statefile_found found;
	struct statefile *f = statefile_peek(folder, cluster, &found);

	if (found.fault[0])
		log_warning("storage: %s", found.fault);
	if (found.why[0])
		log_warning("storage: %s/state: %s: the next start, of cluster.name '%s', sets it "
			    "aside",
			folder, found.why, cluster);
	if (!f)
		return !found.fault[0] && !found.why[0];
	statefile_want(f);
	int err = statefile_each(f, all, all, checkpoint_look, &survey);
	bool good = !err && checkpoint_looks_good(&survey) && survey.pages == statefile_count(f);
	bool whole = statefile_is_whole(f), used = statefile_is_used(f);
	statefile_close(f);
	/* Another dhtd has started meanwhile. It has either loaded the file, or logged what is
	 * wrong. */
	if (used)
		return true;
	if (err == ENOMEM)
		log_warning(
			"storage: %s/state cannot be checked: %s", folder, statefile_error(err));
	else if (err)
		log_warning("storage: %s/state: %s: the next start sets it aside", folder,
			statefile_error(err));
	else if (survey.malformed)
		log_warning("storage: %s/state: %" PRIu64 " of %" PRIu64
			    " pages are damaged: the next start sets it aside",
			folder, survey.malformed, survey.pages);
	else if (!good || !whole)
		log_warning("storage: %s/state: a part of it is %s: the next start sets it aside",
			folder, whole ? "missing" : "damaged");
	return good && whole;
}

bool storage_check(const char *folder, const char *cluster)
{
	bool good = is_good(folder, cluster);

	/* A server cannot use a folder on a read-only file system. */
	if (access(folder, W_OK) == 0 || errno != EROFS)
		return good;
	log_warning("storage: %s: %s", folder, statefile_error(EROFS));
	return false;
}
