/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/course.h"

static bool runs_on_probation(const struct course *c)
{
	return course_is_same(c->current, c->probation.release);
}

/* ---- Which release ---- */

const struct record *course_goal(const struct course *c)
{
	return c->self.port != 0 ? channel_state_goal(c->state) : &c->state->record;
}

bool course_has_failed_turn(const struct course *c)
{
	return c->probation.phase == PROBATION_FAILED &&
	       course_is_same(c->probation.release, course_release_of(course_goal(c)));
}

bool course_must_go_back(const struct course *c)
{
	return c->probation.phase == PROBATION_FAILED && runs_on_probation(c);
}

/* A rollback touches only machines that have another list. */
static bool is_back_already(const struct course *c)
{
	const struct record *goal = course_goal(c);

	return record_is_rollback(goal) && c->current.list == keep_list_id(goal->list) &&
	       !course_must_go_back(c);
}

/* A machine without a release serves nobody, so it needs no turn for a rollback. */
static const struct record *instead_of_left_release(const struct course *c)
{
	const struct record *staged = &c->state->staged;

	return c->current.sequence == 0 && record_is_rollback(staged) ? staged : NULL;
}

const struct record *course_to_run(const struct course *c)
{
	const struct channel_current current = {
		c->current.sequence, c->current.list == keep_list_id(c->state->record.list)};

	if (is_back_already(c))
		return NULL;
	const struct record *r = channel_state_to_run(
		c->state, course_has_failed_turn(c) ? &(struct addr){} : &c->self, current);
	if (r == &c->state->record && c->self.port != 0 && channel_state_leaves_record(c->state))
		return instead_of_left_release(c);
	return r && !course_is_same(c->current, course_release_of(r)) ? r : NULL;
}

bool course_is_behind(const struct course *c)
{
	const struct record *goal = course_goal(c);

	if (!goal->is_staged)
		return course_to_run(c) != NULL;
	return !course_is_same(c->current, course_release_of(goal)) && !is_back_already(c);
}

const struct record *course_to_prefetch(const struct course *c)
{
	const struct record *goal = course_goal(c), *before = &c->state->before;

	if (goal->is_staged)
		return course_is_behind(c) && !course_has_failed_turn(c) ? goal : NULL;
	return c->current.sequence == 0 && before->sequence != 0 ? before : NULL;
}

void course_describe(const struct course *c, struct follower_status *s)
{
	const struct record *goal = course_goal(c);

	s->current = c->current.sequence;
	s->sequence = goal->sequence;
	memcpy(s->list, goal->list, sizeof(s->list));
	s->record_s = goal->time_s;
	s->has_failed_turn = course_has_failed_turn(c);
	s->is_left_alone = s->current != s->sequence &&
	                   c->current.list == keep_list_id(goal->list) && !course_is_behind(c);
}

/* ---- The note ---- */

/* While there is a note, no release has succeeded since its former one. */
struct probation course_before_switch(const struct course *c, const struct record *next)
{
	struct probation p = {PROBATION_RUNNING, course_release_of(next), c->current};

	if (!next->is_staged || record_is_rollback(next) || !c->has_command)
		return (struct probation){};
	if (c->probation.phase != PROBATION_NONE)
		p.former = c->probation.former;
	return p;
}

static bool is_promoted(const struct course *c)
{
	const struct course_release newest = course_release_of(&c->state->record);

	return newest.list == c->probation.release.list &&
	       newest.sequence >= c->probation.release.sequence;
}

/* dht 0.6.0 has left no note if it was upgraded in its turn. */
static struct probation after_failure(const struct course *c)
{
	const struct channel_state *s = c->state;
	struct probation p = c->probation;
	bool is_in_turn = channel_state_is_staged(s) &&
	                  course_is_same(c->current, course_release_of(&s->staged));

	if (runs_on_probation(c))
		p.phase = PROBATION_FAILED;
	else if (is_in_turn && !record_is_rollback(&s->staged))
		p = (struct probation){PROBATION_FAILED, c->current, course_release_of(&s->record)};
	return p;
}

struct probation course_after(const struct course *c, enum course_event event)
{
	struct probation p = c->probation;

	switch (event) {
	case COURSE_START:
		/* A crash between the note and the switch is not the release's fault. */
		if (p.phase == PROBATION_RUNNING)
			p.phase = runs_on_probation(c) ? PROBATION_FAILED : PROBATION_PAUSED;
		break;
	case COURSE_COMMAND_STARTS:
		if (runs_on_probation(c))
			p.phase = PROBATION_RUNNING;
		break;
	case COURSE_STOP:
		if (p.phase == PROBATION_RUNNING)
			p.phase = PROBATION_PAUSED;
		break;
	case COURSE_NEW_RECORDS:
		if (is_promoted(c))
			p = (struct probation){};
		break;
	case COURSE_COMMAND_SUCCEEDED:
		/* After a failure, the command has run for the former release. The note stays,
		 * so that the failure is still reported. */
		if (p.phase != PROBATION_FAILED)
			p = (struct probation){};
		break;
	case COURSE_COMMAND_FAILED: return after_failure(c);
	}
	return p;
}
