/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides when a follower runs its command, and takes the result. */
#include "share/steps/steps_impl.h"

bool steps_awaits_command(const struct steps *s, const struct steps_view *v)
{
	return v->owes_command && !s->command.attempt.has_failed;
}

static enum steps_action take_success(const struct steps_call *at)
{
	steps_end_attempt(at, &at->steps->command.attempt, false);
	/* A success with other files than the published ones proves nothing. */
	if (at->steps->command.ran_on_damage)
		return STEPS_WAIT;
	steps_note(at, COURSE_COMMAND_SUCCEEDED);
	steps_want_cleaning(at->steps);
	return STEPS_NOTE_SUCCESS;
}

enum steps_action steps_end_command(const struct steps_call *at)
{
	struct steps *s = at->steps;

	if (at->event->has_changed_modes)
		s->current.check_ms = 0;
	if (!at->event->has_failed)
		return take_success(at);
	steps_end_attempt(at, &s->command.attempt, true);
	s->command.has_changed_files = at->event->has_changed_files;
	if (s->command.has_changed_files)
		s->current.fingerprint = s->current.check_ms = 0;
	steps_note(at, COURSE_COMMAND_FAILED);
	return course_must_go_back(&at->view->course) ? STEPS_FAIL_TURN : STEPS_WAIT;
}

/* The command may be what has crashed the machine, so it is not run for a release that the follower
 * can leave without a download. */
static bool is_about_to_switch(const struct steps *s, const struct steps_view *v)
{
	return v->has_next && !s->attempt.has_failed && !s->takes_second;
}

/* If a repair fails, the command gets its try anyway, as the program may be down until then. */
static bool awaits_files(const struct steps *s)
{
	if (s->command.ran_on_damage && s->current.is_damaged && !s->command.attempt.has_failed)
		return true;
	return s->attempt.is_running && (s->step == STEP_CHECK || s->step == STEP_REPAIR);
}

enum steps_action steps_decide_command(const struct steps_call *at)
{
	struct steps *s = at->steps;
	const struct steps_view *v = at->view;
	struct steps_command *command = &s->command;

	if (!v->owes_command || !steps_may_try(at, &command->attempt))
		return STEPS_WAIT;
	if (command->has_changed_files || awaits_files(s))
		return STEPS_WAIT;
	/* It may be for a release that has been withdrawn while the follower was not running. */
	if (command->awaits_lookup && v->is_looking_up)
		return STEPS_WAIT;
	command->awaits_lookup = false;
	if (course_must_go_back(&v->course) || is_about_to_switch(s, v))
		return STEPS_WAIT;
	steps_note(at, COURSE_COMMAND_STARTS);
	if (!v->course.has_command)
		return take_success(at);
	command->attempt.is_running = true;
	command->stop_ms = STEPS_NEVER;
	command->ran_on_damage = s->current.is_damaged;
	return STEPS_RUN_COMMAND;
}
