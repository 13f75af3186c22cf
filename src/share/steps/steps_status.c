/* SPDX-License-Identifier: BSD-2-Clause */
/* Says how far a follower is. A publisher's verdict and its batches rest on that. */
#include "share/steps/steps_impl.h"

bool steps_is_behind(const struct steps *s, const struct steps_view *v)
{
	return s->step == STEP_REPAIR || course_is_behind(&v->course);
}

static bool awaits_turn(const struct steps *s, const struct course *c)
{
	const struct record *goal = course_goal(c);

	return course_to_prefetch(c) == goal && steps_is_ready(s, goal) && course_to_run(c) != goal;
}

enum steps_failure steps_failure(const struct steps *s, const struct steps_view *v)
{
	const struct course *c = &v->course;
	/* The repair of what the command has changed does not interrupt the command's failure. */
	bool lacks_files = s->command.has_changed_files ? course_is_behind(c)
	                                                : steps_is_behind(s, v);

	if (course_has_failed_turn(c))
		return FAILURE_TURN;
	if (lacks_files || !v->owes_command)
		return s->attempt.has_failed ? FAILURE_STEP : FAILURE_NONE;
	if (course_must_go_back(c))
		return FAILURE_TURN;
	return s->command.attempt.has_failed ? FAILURE_COMMAND : FAILURE_NONE;
}

static enum command_state describe_command(const struct steps *s, const struct steps_view *v)
{
	if (!v->course.has_command)
		return COMMAND_NONE;
	if (!v->owes_command)
		return COMMAND_SUCCEEDED;
	if (s->command.attempt.has_failed || course_must_go_back(&v->course))
		return COMMAND_FAILED;
	return COMMAND_RUNNING;
}

/* Whether it is getting files that the goal lacks. */
static bool is_catching_up(const struct steps *s, const struct steps_view *v)
{
	return steps_is_behind(s, v) && s->attempt.is_running &&
	       (s->step == STEP_FETCH || s->step == STEP_REPAIR);
}

static enum steps_activity find_activity(const struct steps *s, const struct steps_view *v)
{
	const struct course *c = &v->course;

	if (steps_failure(s, v) != FAILURE_NONE)
		return ACTIVITY_FAILING;
	if (is_catching_up(s, v))
		return ACTIVITY_FETCHING;
	if (awaits_turn(s, c))
		return ACTIVITY_AWAITS_TURN;
	if (s->step == STEP_NONE && s->target.sequence != 0)
		return ACTIVITY_AWAITS_RECORDS;
	if (s->step == STEP_DELETE && steps_is_behind(s, v))
		return ACTIVITY_CLEANING;
	if (steps_is_behind(s, v) || v->owes_command)
		return ACTIVITY_COMMAND;
	if (course_goal(c)->sequence == 0)
		return ACTIVITY_NO_RELEASE;
	if (!channel_state_is_staged(c->state) && (!s->is_clean || s->step == STEP_CLEAN))
		return ACTIVITY_CLEANING;
	return ACTIVITY_COMPLETE;
}

static enum report_state state_of(
	const struct steps *s, const struct steps_view *v, enum steps_activity activity)
{
	bool is_retrying = is_catching_up(s, v) && steps_failure(s, v) != FAILURE_COMMAND;

	switch (activity) {
	case ACTIVITY_FAILING: return is_retrying ? REPORT_FETCHING : REPORT_FAILED;
	case ACTIVITY_FETCHING: return REPORT_FETCHING;
	case ACTIVITY_COMPLETE: return REPORT_COMPLETE;
	default: return REPORT_WAITING;
	}
}

enum steps_activity steps_describe(
	const struct steps *s, const struct steps_view *v, struct follower_status *out)
{
	enum steps_activity activity = find_activity(s, v);

	course_describe(&v->course, out);
	out->report = (struct report){.state = state_of(s, v, activity)};
	out->command = describe_command(s, v);
	out->has_given_up = s->command.has_changed_files;
	out->is_ready = awaits_turn(s, &v->course);
	out->is_failing = activity == ACTIVITY_FAILING;
	out->refuses = out->is_failing && s->refused.sequence != 0 &&
	               course_is_same(s->refused, course_release_of(course_goal(&v->course)));
	out->refused = s->refusals;
	out->is_stale = v->is_withheld;
	return activity;
}
