/* SPDX-License-Identifier: BSD-2-Clause */
/* Tells steps.h what the follower sees, and carries out the actions that it returns. */
#include "base/exitcode.h"
#include "share/follow/follower_impl.h"
#include "sys/clock.h"

bool follower_guards_reserve(const struct follower *follower)
{
	return follower->conf->min_free != 0 && steps_is_fetching(&follower->steps);
}

/* r may be NULL. */
static bool is_kept(const struct follower *follower, const struct record *r)
{
	if (!r || r->sequence == 0)
		return false;
	const struct store_name name = store_name_of(r);
	return store_find(&follower->store, &name).sequence != 0;
}

static void look(struct follower *follower)
{
	const struct follower_conf *conf = follower->conf;
	const struct store *store = &follower->store;
	const struct finder *finder = &follower->finder;
	const struct job *job = &follower->step_job;
	const struct store_name current = store_current(store, &follower->folder);
	struct steps_view *v = &follower->view;

	*v = (struct steps_view){
		.course = {&follower->own.state, .has_command = conf->command != NULL,
			.current = {current.sequence, current.list}, .probation = store->probation},
		.is_once = conf->is_once,
		.owes_command = current.sequence != 0 && store_is_command_due(store),
		.is_looking_up = !finder_is_done(finder) && finder->error == 0,
		.has_lookup_error = finder->error != 0,
		.is_withheld = finder->withheld[0]};
	/* A turn comes through dht share, and only to a follower that stays. */
	if (!conf->is_once)
		v->course.self = follower->presence.at;
	v->has_target = is_kept(follower, &follower->steps.target);
	v->has_next = is_kept(follower, course_to_run(&v->course));
	v->has_leaving = store_count(store, STORE_LEAVING) > 0 ||
	                 (conf->deletes_whole && store_count(store, STORE_LEFT_OVER) > 0);
	if (job->pid == 0)
		return;
	v->is_stalled = job->result->is_stalled;
	v->lacks_reserve = follower_guards_reserve(follower) && job->result->is_loading &&
	                   assemble_lacks_reserve(store, conf->min_free);
}

static void abandon_download(struct follower *follower)
{
	job_stop(&follower->step_job, 0);
	console_note(&follower->session->console,
		"stopping the download of release %u, because there is release %u",
		follower->steps.abandoned, channel_state_goal(&follower->own.state)->sequence);
}

static void keep_reserve(struct follower *follower)
{
	job_stop(&follower->step_job, 0);
	follower->step_failure = (struct fault){};
	fault_set(&follower->step_failure, EXIT_FAILED, "noRoom", NULL,
		"%s has less free space than --min-free", follower->store.path);
}

static struct steps_event carry_out(struct follower *follower, enum steps_action action)
{
	switch (action) {
	case STEPS_WAIT: break;
	case STEPS_SAVE_RECORDS:
		/* If this fails, the switch tries again, and depends on it. */
		(void)store_save(&follower->store, &follower->own.state, &(struct fault){});
		return (struct steps_event){.kind = STEPS_RECORDS_SAVED};
	case STEPS_GET_HISTORY: return follower_start_history(follower);
	case STEPS_LOOK_UP: finder_look_again(&follower->finder); break;
	case STEPS_START_JOB: return follower_start_step(follower);
	case STEPS_STOP_JOB: follower_stop_step(follower); break;
	case STEPS_ABANDON: abandon_download(follower); break;
	case STEPS_KEEP_RESERVE: keep_reserve(follower); break;
	case STEPS_REPORT: follower_update_status(follower); break;
	case STEPS_SWITCH: return follower_switch(follower);
	case STEPS_GO_BACK: return follower_go_back(follower);
	case STEPS_RUN_COMMAND: return follower_start_command(follower);
	case STEPS_NOTE_SUCCESS: store_command_done(&follower->store); break;
	case STEPS_FAIL_TURN: follower->turn_failure = follower->command_failure; break;
	}
	return (struct steps_event){.kind = STEPS_GO_ON};
}

void follower_handle(struct follower *follower, struct steps_event event)
{
	enum steps_action action;

	do {
		look(follower);
		action = steps_next(&follower->steps, &follower->view, &event, clock_ms());
		/* If the note cannot be written, it still holds while this follower runs. */
		if (follower->steps.has_note)
			(void)store_note(&follower->store, follower->view.course.probation,
				&(struct fault){});
		store_note_refusals(&follower->store, follower->steps.refusals);
		event = carry_out(follower, action);
	} while (action != STEPS_WAIT);
}
