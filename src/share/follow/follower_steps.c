/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides what a follower does next, starts it, and takes its result. */
#include <stdlib.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "share/follow/follower_impl.h"
#include "share/channel/history_fetch.h"
#include "sys/clock.h"
#include "session/connect.h"

#define WAIT_MAX_MS    600000
#define WAIT_ONCE_MS   30000
#define CHECK_BYTES_MS 100 /* so much of a list adds 1 ms to CHECK_MS */
#define RETRY_MS       1000
#define RETRY_MAX_MS   30000
#define HISTORY_FROM   3 /* machines that are asked for the history at a time */

/* ---- The jobs ---- */

static bool targets_goal(const struct follower *follower)
{
	const struct course c = follower_course(follower);

	return record_is_release(&follower->target, course_goal(&c));
}

/* How long a fetch waits for files. One for another release must not hold up the goal. */
static uint64_t patience_ms(const struct follower *follower)
{
	return targets_goal(follower) ? follower->wait_ms : WAIT_MS;
}

/* A job makes connections of its own, and prints only warnings. Nobody else may write to a release
 * from which a command may run something. */
static struct assemble_conf enter_job(const struct follower *follower, struct job_result *r)
{
	const struct follower_conf *conf = follower->conf;
	const struct channel_state *state = &follower->own.state;

	follower->session->dht = NULL;
	follower->session->console.output = OUTPUT_JSON;
	if (conf->command)
		umask(umask(0077) | S_IWGRP | S_IWOTH);
	return (struct assemble_conf){&follower->store, follower->session,
		{.near = &conf->near,
			.wait_ms = conf->is_once ? WAIT_ONCE_MS : patience_ms(follower),
			.rate = conf->rate,
			.connections = conf->connections,
			.is_stalled = &r->is_stalled},
		conf->keep, conf->min_free,
		channel_state_is_staged(state) ? keep_list_id(state->staged.previous) : 0,
		keep_list_id(state->before.list), follower->folder};
}

/* Until the command has had its try, the program may still run in the release before. */
static bool awaits_command(const struct follower *follower)
{
	return follower_owes_command(follower) && follower->command.failure.status == 0;
}

/* Whether the target is fetched only to be ready for its turn. */
static bool is_only_prefetched(const struct follower *follower)
{
	const struct course c = follower_course(follower);
	const struct record *to_run = course_to_run(&c);

	return follower->target.is_staged && !(to_run && to_run->is_staged);
}

/* STEP_CLEAN waits for an ordinary record, so held releases would pile up. An earlier one is
 * deleted only now, because the new one has taken its unchanged files from there. The new one does
 * not count for --keep. */
static void drop_earlier_staged(const struct follower *follower, struct assemble_conf conf)
{
	conf.keep++;
	assemble_drop_surplus(&conf, keep_list_id(follower->target.list), awaits_command(follower));
}

/* Other programs may use up the reserve while the follower is idle, or cannot go on. */
static void restore_reserve(
	const struct follower *follower, const struct assemble_conf *conf, bool has_failed)
{
	const struct channel_state *state = &follower->own.state;

	if (follower->step == STEP_FETCH && has_failed)
		assemble_restore_reserve(conf, keep_list_id(follower->target.list));
	else if (follower->step != STEP_FETCH && !awaits_command(follower))
		assemble_restore_reserve(conf,
			channel_state_is_staged(state) ? keep_list_id(state->staged.list) : 0);
}

static void work_at_step(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;
	const struct assemble_conf conf = enter_job(follower, r);
	uint64_t list = keep_list_id(follower->target.list);
	uint64_t known = list == follower->current.list      ? follower->fingerprint
	                 : list == follower->ready.name.list ? follower->ready.fingerprint
	                                                     : 0;

	/* A follower that is always behind never gets to STEP_CLEAN. */
	if (follower->step == STEP_FETCH && follower->overtaken.has_abandoned &&
		!channel_state_is_staged(&follower->own.state))
		assemble_drop_surplus(&conf, list, awaits_command(follower));
	if (follower->step == STEP_FETCH)
		assemble_release(&conf, &follower->target, known, r);
	else if (follower->step == STEP_CHECK)
		assemble_check(&conf, &follower->folder, follower->fingerprint, r);
	else if (follower->step == STEP_REPAIR)
		assemble_repair(&conf, &follower->folder, r);
	else
		assemble_clean(&conf, &r->fault);
	if (follower->step == STEP_FETCH && r->fault.status == 0 && is_only_prefetched(follower))
		drop_earlier_staged(follower, conf);
	restore_reserve(follower, &conf, r->fault.status != 0);
}

/* Each dht share keeps the records that it has seen. With those that this one has missed, the
 * history outlives the machines that were there at the time. */
static void fetch_history(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;
	struct neighbours near = follower->conf->near;
	struct history_fetch fetch = {&follower->conf->channel, .near = &near};

	(void)enter_job(follower, r);
	neighbours_default(&near);
	history_add_state(&fetch.history, &follower->own.state);
	if (connect_open(follower->session) != 0 ||
		history_fetch(&fetch, follower->session->dht, HISTORY_FROM) != 0)
		return;
	if (follower->presence.at.port != 0)
		history_fetch_hand_over(&fetch, &follower->presence.at);
	r->history = fetch.history;
}

static void start_history(struct follower *follower)
{
	if (follower->history.pid == 0)
		(void)job_start(&follower->history, fetch_history, follower, &(struct fault){0});
}

void follower_end_history(struct follower *follower)
{
	const struct history *got = &follower->history.result->history;

	for (size_t i = 0; i < got->count; i++)
		history_add(&follower->overtaken.history, &got->records[i]);
	job_finish(&follower->history, &(struct fault){0});
}

/* ---- Which release ---- */

bool follower_is_ready(const struct follower *follower, const struct record *r)
{
	return strcmp(follower->ready.name.text, store_name_of(r).text) == 0;
}

/* Returns the release to prefetch, unless that is done; or NULL. */
static const struct record *second_choice(const struct follower *follower)
{
	const struct course c = follower_course(follower);
	const struct record *r = course_to_prefetch(&c);

	return r && r->is_staged && follower_is_ready(follower, r) ? NULL : r;
}

/* ---- Attempts ---- */

bool follower_may_try(const struct attempt *a)
{
	return a->job.pid == 0 && clock_ms() >= a->retry_ms;
}

bool follower_end_attempt(const struct follower *follower, struct attempt *a)
{
	if (a->failure.status == 0) {
		a->pause_ms = 0;
		return true;
	}
	a->pause_ms = sooner(a->pause_ms ? 2 * a->pause_ms : RETRY_MS, RETRY_MAX_MS);
	a->retry_ms = follower->conf->is_once ? CLOCK_NEVER : clock_ms() + a->pause_ms;
	return false;
}

bool follower_start_attempt(struct follower *follower, struct attempt *a, job_work *work)
{
	struct fault f = {0};

	if (job_start(&a->job, work, follower, &f) != 0)
		a->failure = f;
	return f.status == 0;
}

/* ---- The steps ---- */

static bool is_fetching(const struct follower *follower)
{
	return follower->step == STEP_FETCH && follower->files.job.pid != 0;
}

/* Whether only the history can tell if the target was rolled back. */
static bool needs_history(const struct follower *follower)
{
	return follower->overtaken.has_abandoned && overtaken_needs_history(&follower->overtaken);
}

/* Whether the target is whole, and its switch waits for answers of other machines. */
static bool awaits_records(const struct follower *follower)
{
	bool awaits_history = follower->history.pid != 0 && needs_history(follower) &&
	                      follower_has_old_target(follower);

	return follower_is_ready(follower, &follower->target) &&
	       (awaits_history || follower->ready.awaits_finder);
}

static bool finishes_target(const struct follower *follower)
{
	const struct attempt *a = &follower->files;
	enum overtaken_phase phase = OVERTAKEN_IDLE;

	if (is_fetching(follower) ? !a->job.result->is_stalled : awaits_records(follower))
		phase = OVERTAKEN_ADVANCING;
	else if (follower_is_ready(follower, &follower->target) && a->failure.status == 0)
		phase = OVERTAKEN_WHOLE;
	return overtaken_goes_on(&follower->overtaken, &follower->target, phase,
		follower->finder.withheld[0] || follower->finder.error != 0);
}

static void leave_target(struct follower *follower)
{
	bool abandons = is_fetching(follower);

	job_stop(&follower->files.job, 0);
	follower->files.failure = (struct fault){0};
	follower->is_clean = false;
	follower->overtaken.has_abandoned = abandons;
	if (abandons && follower_has_old_target(follower))
		console_note(&follower->session->console,
			"stopping the download of release %u, because there is release %u",
			follower->target.sequence,
			channel_state_goal(&follower->own.state)->sequence);
	if (needs_history(follower))
		start_history(follower);
}

/* A newer release stops the download of an older one, unless overtaken.h lets that go on. */
static void choose_target(struct follower *follower)
{
	follower->current = store_current(&follower->store, &follower->folder);
	const struct course c = follower_course(follower);
	const struct record *to_run = course_to_run(&c), *second = second_choice(follower);
	const struct record *r = second && (!to_run || follower->takes_second) ? second : to_run;
	const struct record target = r ? *r : (struct record){0};

	if (strcmp(store_name_of(&target).text, store_name_of(&follower->target).text) != 0) {
		if (finishes_target(follower))
			return;
		leave_target(follower);
	}
	follower->target = target;
}

static enum step next_step(const struct follower *follower)
{
	if (awaits_records(follower))
		return STEP_NONE;
	if (follower->target.sequence != 0)
		return follower_is_ready(follower, &follower->target) &&
		                       follower->ready.may_switch && !is_only_prefetched(follower)
		               ? STEP_SWITCH
		               : STEP_FETCH;
	if (follower->current.sequence == 0)
		return STEP_NONE;
	if (follower->is_damaged)
		return STEP_REPAIR;
	if (!follower->is_clean && !awaits_command(follower) &&
		!channel_state_is_staged(&follower->own.state))
		return STEP_CLEAN;
	return clock_ms() >= follower->check_ms ? STEP_CHECK : STEP_NONE;
}

static void plan_check(struct follower *follower)
{
	struct stat list = {0};

	(void)fstatat(follower->store.releases, store_mark(&follower->folder, STORE_WHOLE).text,
		&list, 0);
	follower->check_ms = clock_ms() + CHECK_MS + (uint64_t)list.st_size / CHECK_BYTES_MS;
}

static void find_left_over(struct follower *follower)
{
	char text[REPORT_REASON_MAX] = "";
	struct store_name *names;
	size_t count = store_list(&follower->store, STORE_LEFT_OVER, &names);

	if (count > 0)
		snprintf(text, sizeof(text),
			"files that dht has not written are left over in %zu old release%s "
			"%.300s/" STORE_RELEASES "/%s",
			count, count > 1 ? "s, such as" : ",", follower->store.path, names[0].text);
	free(names);
	if (*text && strcmp(text, follower->left_over) != 0)
		console_warn(&follower->session->console, "%s: remove them yourself", text);
	strcpy(follower->left_over, text);
}

/* Requests for records may have timed out because the download filled the link. */
static void ask_again(struct follower *follower)
{
	if (needs_history(follower) && follower_has_old_target(follower))
		start_history(follower);
	follower->ready.awaits_finder = follower->finder.withheld[0];
	if (follower->ready.awaits_finder)
		finder_look_again(&follower->finder);
}

/* A fetch gives up soon at first, so that the log says what is missing. Having waited, it needs no
 * further pause. If there is a second choice, the two take turns. */
static void end_fetch(struct follower *follower, uint64_t fingerprint)
{
	if (follower_end_attempt(follower, &follower->files)) {
		follower->ready = (struct ready){store_name_of(&follower->target), fingerprint,
			.may_switch = !is_only_prefetched(follower)};
		follower->wait_ms = WAIT_MS;
		ask_again(follower);
		return;
	}
	bool has_waited = clock_ms() >= follower->fetch_ms + patience_ms(follower);
	follower->takes_second = !follower->takes_second && second_choice(follower);
	follower_update_status(follower);
	if (follower->conf->is_once ? follower->takes_second : has_waited)
		follower->files.retry_ms = 0;
	if (has_waited && targets_goal(follower))
		follower->wait_ms = sooner(2 * follower->wait_ms, WAIT_MAX_MS);
}

/* What cleaning and checking have found is logged, and is no reason to try them again. */
void follower_end_step(struct follower *follower, uint64_t fingerprint)
{
	struct fault *f = &follower->files.failure;
	bool only_warns = follower->step == STEP_CLEAN || follower->step == STEP_CHECK;

	if (follower->step == STEP_FETCH) {
		end_fetch(follower, fingerprint);
		return;
	}
	if (follower->step == STEP_CHECK || follower->step == STEP_REPAIR) {
		follower->is_damaged = f->status != 0;
		follower->fingerprint = fingerprint;
		plan_check(follower);
	}
	if (only_warns)
		find_left_over(follower);
	if (only_warns && f->status != 0) {
		console_warn(&follower->session->console, "%s%s%s", f->message,
			f->hint[0] ? ": " : "", f->hint);
		*f = (struct fault){0};
	}
	follower_end_attempt(follower, &follower->files);
}

/* Returns whether another step may follow at once. */
static bool start_step(struct follower *follower)
{
	choose_target(follower);
	enum step step = next_step(follower);
	if (step != follower->step)
		follower->files = (struct attempt){0};
	follower->step = step;
	if (step == STEP_NONE || (step == STEP_REPAIR && follower->command.job.pid != 0))
		return false;
	if (step == STEP_SWITCH)
		return follower_switch(follower);
	follower->fetch_ms = clock_ms();
	follower->is_clean = follower->is_clean || step == STEP_CLEAN;
	if (!follower_start_attempt(follower, &follower->files, work_at_step))
		follower_end_step(follower, 0);
	return true;
}

bool follower_guards_reserve(const struct follower *follower)
{
	return follower->conf->min_free != 0 && is_fetching(follower);
}

/* The release did fit when its download began, but other programs write to the disk too. */
static void guard_reserve(struct follower *follower)
{
	struct attempt *a = &follower->files;

	if (!follower_guards_reserve(follower) || !a->job.result->is_loading ||
		!assemble_lacks_reserve(&follower->store, follower->conf->min_free))
		return;
	job_stop(&a->job, 0);
	a->failure = (struct fault){0};
	fault_set(&a->failure, EXIT_FAILED, "noRoom", NULL,
		"%s has less free space than --min-free", follower->store.path);
	follower_end_attempt(follower, a);
}

/* Returns whether the fleet is heading for another release than before. */
static bool take_state(struct follower *follower)
{
	const struct channel_state *now = &follower->own.state, old = follower->seen;

	follower->seen = *now;
	if (channel_state_equal(now, &old))
		return false;
	history_add_state(&follower->overtaken.history, now);
	/* If this fails, the switch tries again, and depends on it. */
	(void)store_save(&follower->store, now, &(struct fault){0});
	follower_note(follower, COURSE_NEW_RECORDS);
	return !record_equal(&now->record, &old.record) || !record_equal(&now->staged, &old.staged);
}

static void fetch_history_if_due(struct follower *follower)
{
	const struct channel_state *n = &follower->own.state;

	if (follower_course(follower).self.port == 0 || follower->history.pid != 0)
		return;
	if (n->record.sequence > follower->history_known + 1 + (n->staged.sequence != 0))
		start_history(follower);
	follower->history_known = n->record.sequence;
}

void follower_advance(struct follower *follower)
{
	if (finder_is_done(&follower->finder) || follower->finder.error != 0)
		follower->ready.awaits_finder = false;
	if (take_state(follower)) {
		follower->takes_second = follower->is_clean = false;
		follower->wait_ms = WAIT_MS;
		follower->files.retry_ms = follower->files.pause_ms = 0;
		choose_target(follower);
	} else if (is_fetching(follower) && follower_has_old_target(follower)) {
		choose_target(follower);
	}
	follower_roll_back_if_due(follower);
	fetch_history_if_due(follower);
	guard_reserve(follower);
	while (follower_may_try(&follower->files) && start_step(follower))
		continue;
	follower_start_command(follower);
}
