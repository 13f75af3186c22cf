/* SPDX-License-Identifier: BSD-2-Clause */
/* What a follower says of itself: to dht share, in its log, and in systemd's status line. */
#include "share/follow/follower_impl.h"
#include "sys/notify.h"

/* Whether `current` is not the goal, or not all of it. */
static bool is_behind(const struct follower *follower)
{
	const struct course c = follower_course(follower);

	return follower->step == STEP_REPAIR || course_is_behind(&c);
}

static bool awaits_turn(const struct follower *follower)
{
	const struct course c = follower_course(follower);
	const struct record *goal = course_goal(&c);

	return goal->is_staged && course_to_prefetch(&c) == goal &&
	       follower_is_ready(follower, goal) && course_to_run(&c) != goal;
}

const struct fault *follower_failure(const struct follower *follower)
{
	const struct course c = follower_course(follower);

	if (course_has_failed_turn(&c))
		return &follower->failed_turn;
	/* The repair of what the command has changed does not interrupt the command's failure. */
	bool lacks_files = follower->has_changed_files ? course_is_behind(&c) : is_behind(follower);
	if (lacks_files || !follower_owes_command(follower))
		return &follower->files.failure;
	return course_must_go_back(&c) ? &follower->failed_turn : &follower->command.failure;
}

static enum command_state describe_command(const struct follower *follower)
{
	const struct course c = follower_course(follower);

	if (!c.has_command)
		return COMMAND_NONE;
	if (!follower_owes_command(follower))
		return COMMAND_SUCCEEDED;
	if (follower->command.failure.status != 0 || course_must_go_back(&c))
		return COMMAND_FAILED;
	return COMMAND_RUNNING;
}

static void describe_failure(const struct follower *follower, char out[static REPORT_REASON_MAX])
{
	const struct fault *f = follower_failure(follower);

	/* What is left over may be why the disk is full. */
	if (f->hint[0])
		snprintf(out, REPORT_REASON_MAX, "%.350s: %.140s", f->message, f->hint);
	else if (follower->left_over[0] && is_behind(follower))
		snprintf(out, REPORT_REASON_MAX, "%.250s; %.240s", f->message, follower->left_over);
	else
		snprintf(out, REPORT_REASON_MAX, "%.490s", f->message);
	/* By default the kubelet deletes no image while the reserve is still free. */
	if (follower->conf->is_managed && f->code && strcmp(f->code, "noRoom") == 0)
		snprintf(out + strlen(out), REPORT_REASON_MAX - strlen(out),
			"; if unused images fill the disk, lower the kubelet's "
			"imageGCHighThresholdPercent, or give the channels a separate disk");
}

/* Writes why this machine may not know of the newest release, or "". */
static void describe_lookup_error(
	const struct follower *follower, char out[static REPORT_REASON_MAX])
{
	const struct finder *finder = &follower->finder;

	*out = '\0';
	if (finder->error != 0)
		snprintf(out, REPORT_REASON_MAX, "cannot look for new releases: %s",
			dht_strerror(finder->error));
	else if (finder->withheld[0])
		snprintf(out, REPORT_REASON_MAX,
			"there is a newer release, but its holder cannot be reached: %s",
			finder->withheld);
	else if (follower->presence.error != 0)
		snprintf(out, REPORT_REASON_MAX,
			"cannot announce this follower, so publishers may overlook it: %s",
			dht_strerror(follower->presence.error));
}

static struct report describe(
	const struct follower *follower, uint32_t goal, const char *lookup_error)
{
	bool is_fetching = is_behind(follower) && follower->files.job.pid != 0 &&
	                   (follower->step == STEP_FETCH || follower->step == STEP_REPAIR);
	bool is_cleaning = !channel_state_is_staged(&follower->own.state) &&
	                   (!follower->is_clean || follower->step == STEP_CLEAN);
	struct report r = {.state = REPORT_WAITING};

	if (follower_failure(follower)->status != 0) {
		bool is_retrying = is_fetching &&
		                   follower_failure(follower) != &follower->command.failure;
		r.state = is_retrying ? REPORT_FETCHING : REPORT_FAILED;
		describe_failure(follower, r.reason);
	} else if (is_fetching) {
		r.state = REPORT_FETCHING;
		if (follower_has_old_target(follower))
			snprintf(r.reason, sizeof(r.reason), "it loads release %u first",
				follower->target.sequence);
	} else if (awaits_turn(follower)) {
		snprintf(r.reason, sizeof(r.reason),
			"it has the files of release %u, and waits for its turn", goal);
	} else if (follower->step == STEP_NONE && follower->target.sequence != 0) {
		strcpy(r.reason, "it asks other machines for newer releases before it switches");
	} else if (is_behind(follower) || follower_owes_command(follower)) {
		strcpy(r.reason, "the command is running");
	} else if (goal == 0) {
		snprintf(r.reason, sizeof(r.reason), "no release is known yet%s%.400s",
			*lookup_error ? ": " : "", lookup_error);
	} else if (is_cleaning) {
		strcpy(r.reason, "old releases are being deleted");
	} else {
		r.state = REPORT_COMPLETE;
		strcpy(r.reason, *lookup_error ? lookup_error : follower->left_over);
	}
	return r;
}

static void fill_status(struct follower *follower, const char *lookup_error)
{
	struct follower_status *s = &follower->own.follower;
	const struct record *newest = &follower->own.state.record;
	const struct course c = follower_course(follower);

	course_describe(&c, s);
	s->report = describe(follower, s->sequence, lookup_error);
	s->command = describe_command(follower);
	s->has_given_up = follower->has_changed_files;
	s->is_ready = awaits_turn(follower);
	s->is_failing = follower_failure(follower)->status != 0;
	s->is_stale = follower->finder.withheld[0];
	s->worked = keep_has_worked(&follower->store.worked, keep_list_id(newest->list))
	                    ? newest->sequence
	                    : 0;
}

static uint32_t failing_release(const struct follower *follower)
{
	if (follower_failure(follower) == &follower->failed_turn)
		return follower->store.probation.release.sequence;
	return follower->target.sequence ? follower->target.sequence : follower->current.sequence;
}

/* What the follower does about its failure, and what is left to the operator. */
static const char *next_action(const struct follower *follower)
{
	const struct fault *f = follower_failure(follower);

	if (f == &follower->failed_turn)
		return "does not retry the failed release: fix the cause, and run 'dht publish' "
		       "again";
	if (f != &follower->command.failure)
		return "keeps trying";
	if (follower->has_changed_files)
		return "restores the file, but does not retry the command: " CURE_CHANGED_FILES;
	return "retries the command: if the release is bad, choose a good one from 'dht releases', "
	       "and run 'dht publish NAME --rollback --to N'";
}

void follower_describe_current(const struct follower *follower, char out[static FOLLOWER_STATE_MAX])
{
	if (follower->current.sequence == 0)
		strcpy(out, "this machine has no release yet");
	else
		snprintf(out, FOLLOWER_STATE_MAX, "this machine is at release %u",
			follower->current.sequence);
}

static void log_trouble(const struct follower *follower, const char *trouble)
{
	char state[FOLLOWER_STATE_MAX];

	follower_describe_current(follower, state);
	console_warn(&follower->session->console, "%s; %s, and %s", trouble, state,
		next_action(follower));
}

void follower_update_status(struct follower *follower)
{
	const struct follower_status *s = &follower->own.follower;
	const struct report *r = &s->report;
	char trouble[REPORT_REASON_MAX], current[40] = "no release yet";

	describe_lookup_error(follower, trouble);
	fill_status(follower, trouble);
	if (s->is_failing)
		snprintf(trouble, sizeof(trouble), "release %u: %.470s", failing_release(follower),
			r->reason);
	if (*trouble && !follower->conf->is_once && strcmp(trouble, follower->logged) != 0)
		log_trouble(follower, trouble);
	if (s->sequence == 0 && !*trouble && !follower->conf->is_once && !follower->has_told_none &&
		finder_is_done(&follower->finder)) {
		console_note(&follower->session->console, "nobody has a release of %s yet: waiting",
			follower->conf->channel.text);
		follower->has_told_none = true;
	}
	if (follower->finder.pending == 0 || *trouble)
		strcpy(follower->logged, trouble);
	if (s->current != 0)
		snprintf(current, sizeof(current), "at release %u", s->current);
	/* Any user can read this line, and what a command prints may be secret. */
	if (s->is_failing && follower_failure(follower) != &follower->files.failure)
		notify_passing("STATUS=%s; release %u: %.*s", current, failing_release(follower),
			(int)strcspn(r->reason, ":"), r->reason);
	else if (*trouble)
		notify_passing("STATUS=%s; %s", current, trouble);
	else if (r->state == REPORT_FETCHING)
		notify_passing("STATUS=%s; fetching release %u", current,
			follower_has_old_target(follower) ? follower->target.sequence
							  : s->sequence);
	else
		notify_passing("STATUS=%s%s%s", current, r->reason[0] ? "; " : "", r->reason);
}
