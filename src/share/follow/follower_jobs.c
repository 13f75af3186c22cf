/* SPDX-License-Identifier: BSD-2-Clause */
/* Starts the jobs of a follower's steps and the one for the history, and takes their results. */
#include <stdlib.h>
#include <sys/stat.h>

#include "share/channel/history_fetch.h"
#include "share/follow/follower_impl.h"
#include "session/connect.h"

#define WAIT_ONCE_MS 30000
#define HISTORY_FROM 3 /* machines that are asked for the history at a time */

/* ---- In a job ---- */

void follower_narrow_umask(const struct follower *follower)
{
	if (follower->conf->command)
		umask(umask(0077) | S_IWGRP | S_IWOTH);
}

/* A job makes connections of its own, and prints only warnings. */
static struct assemble_conf enter_job(const struct follower *follower, struct job_result *r)
{
	const struct follower_conf *conf = follower->conf;
	const struct channel_state *state = &follower->own.state;
	struct job_result *command = follower->command_job.result;
	uint64_t wait_ms = steps_patience_ms(&follower->steps, &follower->view);

	follower->session->dht = NULL;
	follower->session->console.output = OUTPUT_JSON;
	follower_narrow_umask(follower);
	return (struct assemble_conf){&follower->store, follower->session,
		{.near = &conf->near,
			.wait_ms = conf->is_once ? WAIT_ONCE_MS : wait_ms,
			.rate = conf->rate,
			.connections = conf->connections,
			.is_stalled = &r->is_stalled},
		conf->keep, conf->min_free,
		channel_state_is_staged(state) ? keep_list_id(state->staged.previous) : 0,
		keep_list_id(state->before.list), follower->folder,
		.watch = command ? &command->modes : NULL, .linked = conf->linked};
}

/* If that fails, *out stays as it is. */
static void ask_for_history(const struct follower *follower, struct history *out)
{
	struct neighbours near = follower->conf->near;
	struct history_fetch fetch = {&follower->conf->channel, .near = &near};

	neighbours_default(&near);
	history_add_state(&fetch.history, &follower->own.state);
	if ((!follower->session->dht && connect_open(follower->session) != 0) ||
		history_fetch(&fetch, follower->session->dht, HISTORY_FROM) != 0)
		return;
	if (follower->presence.at.port != 0)
		history_fetch_hand_over(&fetch, &follower->presence.at);
	*out = fetch.history;
}

/* Returns the fingerprint of the folder with this list, or 0 if that is not known. */
static uint64_t known_fingerprint(const struct follower *follower, uint64_t list)
{
	const struct steps *s = &follower->steps;

	if (list == follower->view.course.current.list)
		return s->current.fingerprint;
	return list == s->ready.release.list ? s->ready.fingerprint : 0;
}

static bool is_way_back(const struct follower *follower, const struct history *h)
{
	const struct linked_past past = {&follower->store.worked, h, follower->folder.sequence};

	return linked_is_way_back(&follower->view.course, &past, &follower->steps.target);
}

static bool has_code(const struct fault *f, const char *code)
{
	return f->code && strcmp(f->code, code) == 0;
}

/* Only the whole history may show that a release which clashes with --link is a rollback. */
static void assemble_target(
	const struct follower *follower, struct assemble_conf conf, struct job_result *r)
{
	const struct record *target = &follower->steps.target;
	uint64_t known = known_fingerprint(follower, keep_list_id(target->list));

	conf.goes_back = is_way_back(follower, &follower->steps.overtaken.history);
	assemble_release(&conf, target, known, r);
	r->is_refusal = has_code(&r->fault, "empty") || has_code(&r->fault, "badList");
	if (!has_code(&r->fault, LINKED_CLASH))
		return;
	ask_for_history(follower, &r->history);
	conf.goes_back = is_way_back(follower, &r->history);
	if (conf.goes_back)
		assemble_release(&conf, target, known, r);
	else
		r->is_refusal = linked_knows_enough(&follower->view.course, &r->history, target);
}

static void repair_current(
	const struct follower *follower, const struct assemble_conf *conf, struct job_result *r)
{
	const struct history *h = &follower->steps.overtaken.history;
	const struct record *record = NULL;

	for (size_t i = 0; i < h->count; i++)
		if (keep_list_id(h->records[i].list) == follower->folder.list)
			record = &h->records[i];
	assemble_repair(conf, &follower->folder, record, r);
}

/* Without its list, the current release would give no links, and no way back after a failure. */
static void try_to_restore_list(const struct follower *follower, struct assemble_conf conf)
{
	bool is_unchecked = conf.current.sequence != 0 && follower->steps.current.fingerprint == 0;

	conf.fetch.wait_ms = 0;
	if (is_unchecked && !store_has_list(conf.store, &conf.current))
		repair_current(follower, &conf, &(struct job_result){});
}

static void fetch_target(
	const struct follower *follower, struct assemble_conf conf, struct job_result *r)
{
	const struct steps *s = &follower->steps;
	uint64_t list = keep_list_id(s->target.list);
	bool spares_previous = steps_awaits_command(s, &follower->view);

	try_to_restore_list(follower, conf);
	/* A follower that is always behind never gets to STEP_CLEAN. */
	if (s->overtaken.has_abandoned && !channel_state_is_staged(&follower->own.state))
		assemble_mark_surplus(&conf, list, spares_previous);
	assemble_target(follower, conf, r);
	if (r->fault.status != 0) {
		/* STEP_DELETE waits for the download, which may go on failing for days. */
		assemble_delete_marked(conf.store, NULL, &(struct fault){});
		assemble_restore_reserve(&conf, list);
	} else if (steps_only_prefetches(s, &follower->view)) {
		/* STEP_CLEAN waits for an ordinary record, so held releases would pile up. An
		 * earlier one is marked only now, because the new one has taken its unchanged
		 * files from there. The new one does not count for --keep. */
		conf.keep++;
		assemble_mark_surplus(&conf, list, spares_previous);
	}
}

static void work_at_step(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;
	const struct steps *s = &follower->steps;
	const struct channel_state *state = &follower->own.state;
	const struct assemble_conf conf = enter_job(follower, r);

	store_settle_marks(conf.store);
	switch (s->step) {
	case STEP_FETCH: fetch_target(follower, conf, r); return;
	case STEP_DELETE: assemble_delete_marked(conf.store, &r->is_stopping, &r->fault); return;
	case STEP_CHECK: assemble_check(&conf, &follower->folder, s->current.fingerprint, r); break;
	case STEP_REPAIR: repair_current(follower, &conf, r); break;
	default: assemble_clean(&conf, &r->fault);
	}
	if (fault_is_full(&r->fault)) /* make room for the next try */
		assemble_delete_marked(conf.store, NULL, &(struct fault){});
	/* A command that is running looks at the links itself when it ends. */
	r->has_linked = s->step != STEP_CLEAN && r->fault.status == 0 && !conf.watch;
	if (r->has_linked)
		assemble_link(
			conf.store, &follower->folder, &conf.linked, r->relinked, &r->unlinked);
	if (r->relinked[0])
		console_warn(&follower->session->console,
			"the link %s of --link was deleted or changed: restoring it", r->relinked);
	/* Other programs may use up the reserve while the follower is idle. */
	if (!steps_awaits_command(s, &follower->view))
		assemble_restore_reserve(&conf,
			channel_state_is_staged(state) ? keep_list_id(state->staged.list) : 0);
}

static void fetch_history(const void *arg, struct job_result *r)
{
	(void)enter_job(arg, r);
	ask_for_history(arg, &r->history);
}

/* ---- The history ---- */

struct steps_event follower_start_history(struct follower *follower)
{
	int status = job_start(&follower->history_job, fetch_history, follower, &(struct fault){});

	return (struct steps_event){.kind = status == 0 ? STEPS_GO_ON : STEPS_HISTORY_ENDED};
}

struct steps_event follower_end_history(struct follower *follower, struct history *got)
{
	*got = follower->history_job.result->history;
	job_finish(&follower->history_job, &(struct fault){});
	return (struct steps_event){STEPS_HISTORY_ENDED, .history = got};
}

/* ---- The steps ---- */

/* A release may take several jobs: after a failure, or if it is fetched before its turn. */
static void count_traffic(struct follower *follower, const struct job_result *r)
{
	uint64_t list = keep_list_id(follower->steps.target.list);

	if (follower->steps.step != STEP_FETCH || r->transferred == 0)
		return;
	if (follower->traffic.list != list)
		follower->traffic = (struct traffic){.list = list};
	follower->traffic.bytes += r->bytes;
	follower->traffic.transferred += r->transferred;
	no_delta_add(&follower->traffic.no_delta, r->no_delta);
}

static void find_left_over(struct follower *follower)
{
	char text[REPORT_REASON_MAX] = "";
	struct store_name *names;
	size_t count = store_list(&follower->store, STORE_LEFT_OVER, &names);
	bool deletes_whole = follower->conf->deletes_whole;

	/* With --delete, a folder is worth a warning only if it has outlasted the deletion. */
	if (count > 0 && (!deletes_whole || follower->steps.has_tried_deletion))
		snprintf(text, sizeof(text),
			"files that dht has not written are left over in %zu old release%s "
			"%.300s/" STORE_RELEASES "/%s: remove them yourself%s",
			count, count > 1 ? "s, such as" : ",", follower->store.path, names[0].text,
			deletes_whole ? "" : ", or give dht follow the option --delete");
	free(names);
	if (*text && strcmp(text, follower->left_over) != 0)
		console_warn(&follower->session->console, "%s", text);
	strcpy(follower->left_over, text);
}

/* The step's error is in step_failure. That of cleaning, deleting or checking is only logged. */
static struct steps_event step_result(struct follower *follower, uint64_t fingerprint)
{
	const struct fault *f = &follower->step_failure;
	enum step step = follower->steps.step;
	bool only_warns = step == STEP_CLEAN || step == STEP_DELETE || step == STEP_CHECK;
	struct stat list = {};

	if (only_warns)
		find_left_over(follower);
	if (step == STEP_DELETE || !follower->view.has_leaving)
		snprintf(follower->undeleted, sizeof(follower->undeleted), "%.490s",
			step == STEP_DELETE ? f->message : "");
	if (only_warns && f->status != 0)
		console_warn(&follower->session->console, "%s%s%s", f->message,
			f->hint[0] ? ": " : "", f->hint);
	(void)fstatat(follower->store.releases, store_mark(&follower->folder, STORE_WHOLE).text,
		&list, 0);
	return (struct steps_event){STEPS_STEP_ENDED, .has_failed = f->status != 0,
		.fingerprint = fingerprint, .list_bytes = (uint64_t)list.st_size};
}

struct steps_event follower_start_step(struct follower *follower)
{
	struct fault f = {};

	if (job_start(&follower->step_job, work_at_step, follower, &f) == 0)
		return (struct steps_event){.kind = STEPS_GO_ON};
	follower->step_failure = f;
	return step_result(follower, 0);
}

/* A deletion gets time to save the hash cache (links.h). Otherwise the next release would read the
 * files again that it has unlinked so far. */
void follower_stop_step(struct follower *follower)
{
	job_stop(&follower->step_job, follower->steps.step == STEP_DELETE ? GRACE_MS : 0);
}

struct steps_event follower_end_step(struct follower *follower)
{
	struct job *job = &follower->step_job;
	bool is_refusal = job->result->is_refusal;

	count_traffic(follower, job->result);
	follower_note_findings(follower, job->result);
	if (follower->steps.step == STEP_FETCH)
		strcpy(follower->hidden_in_target, job->result->hidden);
	uint64_t fingerprint = job_finish(job, &follower->step_failure);
	if (is_refusal &&
		record_is_release(&follower->steps.target, course_goal(&follower->view.course)))
		follower->refusal = follower->step_failure;
	struct steps_event event = step_result(follower, fingerprint);
	event.is_refusal = is_refusal;
	return event;
}
