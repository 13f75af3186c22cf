/* SPDX-License-Identifier: BSD-2-Clause */
/* Switches a follower's link, forward or back, and runs the command there. */
#include "base/exitcode.h"
#include "cli/text.h"
#include "share/follow/command.h"
#include "share/follow/follower_impl.h"
#include "sys/clock.h"

struct course follower_course(const struct follower *follower)
{
	struct course c = {&follower->own.state, .has_command = follower->conf->command != NULL,
		.current = {follower->current.sequence, follower->current.list},
		.probation = follower->store.probation};

	/* A turn comes through dht share, and only to a follower that stays. */
	if (!follower->conf->is_once)
		c.self = follower->presence.at;
	return c;
}

/* If the note cannot be written, it still holds for as long as this follower runs. */
void follower_note(struct follower *follower, enum course_event event)
{
	const struct course c = follower_course(follower);

	(void)store_note(&follower->store, course_after(&c, event), &(struct fault){0});
}

/* ---- The command ---- */

bool follower_owes_command(const struct follower *follower)
{
	return follower->current.sequence != 0 && store_is_command_due(&follower->store);
}

/* The file's name follows the colon, because it may be as private as the command's output. */
static void run_command(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;
	struct assemble_snapshot before;
	struct fault f = {0};

	assemble_snapshot_init(&before, &follower->store, &follower->folder);
	if (command_run(follower->conf->command, &follower->store, &f) != 0)
		job_outlast_shutdown();
	const char *changed = assemble_find_change(&before);
	r->has_changed_files = changed != NULL;
	if (changed)
		fault_set(&r->fault, EXIT_FAILED, "command", NULL,
			"its command changed or deleted a file of the release: %s%s%s", changed,
			f.status != 0 ? "; " : "", f.message);
	else
		r->fault = f;
	assemble_snapshot_fini(&before);
}

static void note_success(struct follower *follower)
{
	/* A success with other files than the published ones proves nothing. */
	if (follower->ran_on_damage)
		return;
	follower_note(follower, COURSE_COMMAND_SUCCEEDED);
	store_command_done(&follower->store);
	follower->is_clean = false;
}

void follower_end_command(struct follower *follower)
{
	const char *text = follower->conf->command, *reason = follower->command.failure.message;
	bool is_first_try = follower->command.pause_ms == 0;

	if (follower_end_attempt(follower, &follower->command)) {
		note_success(follower);
		return;
	}
	/* The text may hold a token, so it goes only to the log, and never into a struct fault. */
	if (is_first_try)
		console_warn(&follower->session->console, "release %u: %.*s; the command is: %s",
			follower->current.sequence, (int)strcspn(reason, ":"), reason, text);
	if (follower->has_changed_files) {
		store_bar_command(&follower->store, text, reason);
		follower->fingerprint = follower->check_ms = 0;
	}
	follower_note(follower, COURSE_COMMAND_FAILED);
	const struct course c = follower_course(follower);
	if (course_must_go_back(&c))
		follower->failed_turn = follower->command.failure;
}

/* The command may be what has crashed the machine, so it is not run for a release that the follower
 * can leave without a download. */
static bool is_about_to_switch(const struct follower *follower, const struct course *c)
{
	const struct record *next = course_to_run(c);

	if (!next || follower->files.failure.status != 0 || follower->takes_second)
		return false;
	const struct store_name name = store_name_of(next);
	return store_find(&follower->store, &name).sequence != 0;
}

/* If a repair fails, the command gets its try anyway, as the program may be down until then. */
static bool awaits_files(const struct follower *follower)
{
	if (follower->ran_on_damage && follower->is_damaged &&
		follower->command.failure.status == 0)
		return true;
	return follower->files.job.pid != 0 &&
	       (follower->step == STEP_CHECK || follower->step == STEP_REPAIR);
}

void follower_start_command(struct follower *follower)
{
	const struct course c = follower_course(follower);

	if (!follower_may_try(&follower->command) || !follower_owes_command(follower))
		return;
	if (follower->has_changed_files || awaits_files(follower))
		return;
	/* A command that is left from before the start may be for a release that has been
	 * withdrawn. */
	if (follower->awaits_lookup && !finder_is_done(&follower->finder) &&
		follower->finder.error == 0)
		return;
	follower->awaits_lookup = false;
	if (course_must_go_back(&c) || is_about_to_switch(follower, &c))
		return;
	follower_note(follower, COURSE_COMMAND_STARTS);
	follower->stop_ms = CLOCK_NEVER;
	follower->ran_on_damage = follower->is_damaged && follower->conf->command;
	if (!follower->conf->command ||
		!follower_start_attempt(follower, &follower->command, run_command))
		follower_end_command(follower);
}

/* ---- The link ---- */

static struct traffic take_traffic(struct follower *follower)
{
	const struct traffic traffic = follower->traffic;

	if (traffic.list != follower->current.list)
		return (struct traffic){0};
	follower->traffic = (struct traffic){0};
	return traffic;
}

static void tell_switch(const struct follower *follower, struct traffic traffic)
{
	struct console *c = &follower->session->console;
	char list[2 * DHT_HASH_MAX + 1], bytes[TEXT_DURATION_MAX], gain[PROGRESS_GAIN_MAX];

	store_hash_list(&follower->store, &follower->folder, list);
	text_bytes(traffic.bytes, bytes);
	progress_format_gain(traffic.bytes, traffic.transferred, gain);
	if (gain[0] && !console_json(c))
		console_note(
			c, "release %u: %s downloaded%s", follower->current.sequence, bytes, gain);
	progress_tell_no_delta(c, &traffic.no_delta);
	if (console_json(c))
		render_event(c, NULL,
			json_pack("{s:s, s:i, s:s, s:I, s:I, s:s*}", "channel",
				follower->conf->channel.text, "sequence",
				(int)follower->current.sequence, "list", list, "bytes",
				(json_int_t)traffic.bytes, "transferredBytes",
				(json_int_t)traffic.transferred, "noDeltaReason",
				no_delta_text(&traffic.no_delta)));
	else
		console_line(c, "%s/current is release %u", follower->store.path,
			follower->current.sequence);
	fflush(c->out);
}

/* Releases share their files by hard links. So if the release that is left may have been changed,
 * the new one is checked before its command runs. Otherwise the command goes first. */
static void settle(struct follower *follower, uint64_t fingerprint)
{
	bool is_suspect = follower->current.sequence != 0 &&
	                  (follower->fingerprint == 0 || follower->is_damaged);

	follower->check_ms = is_suspect ? 0 : clock_ms() + CHECK_MS;
	follower->current = store_current(&follower->store, &follower->folder);
	follower->command = (struct attempt){0};
	follower->has_changed_files = follower->ran_on_damage = false;
	follower->is_clean = follower->is_damaged = false;
	follower->fingerprint = fingerprint;
	follower->awaits_lookup = false;
	tell_switch(follower, take_traffic(follower));
}

/* A command that hangs must not hold up the release that would fix it. */
bool follower_switch(struct follower *follower)
{
	const struct store_name name = store_name_of(&follower->target);
	const struct store_name folder = store_find(&follower->store, &name);
	const struct course c = follower_course(follower);
	struct fault *f = &follower->files.failure;

	if (folder.sequence == 0) { /* somebody has deleted it meanwhile */
		follower->ready = (struct ready){0};
		return true;
	}
	follower->stop_ms = sooner(follower->stop_ms, clock_ms() + FOLLOWER_PATIENCE_MS);
	if (follower->command.job.pid != 0 && clock_ms() < follower->stop_ms)
		return false;
	if (follower->command.job.pid != 0)
		follower->fingerprint = 0; /* nobody will see what the command has changed */
	job_stop(&follower->command.job, GRACE_MS);
	*f = (struct fault){0};
	if (store_save(&follower->store, &follower->own.state, f) == 0 &&
		store_note(&follower->store, course_before_switch(&c, &follower->target), f) == 0)
		store_switch(&follower->store, &name, &folder, f);
	if (!follower_end_attempt(follower, &follower->files))
		return true;
	settle(follower, follower->ready.fingerprint);
	follower->ready = (struct ready){0};
	follower->takes_second = false;
	if (!follower->conf->command)
		follower_end_command(follower);
	return true;
}

/* The program is down meanwhile, so the former release is verified only after the switch. */
void follower_roll_back_if_due(struct follower *follower)
{
	const struct course c = follower_course(follower);
	struct fault f = {0};

	if (!course_must_go_back(&c) || c.probation.former.sequence == 0)
		return;
	const struct store_name name = store_name_for(
		c.probation.former.sequence, c.probation.former.list);
	const struct store_name folder = store_find(&follower->store, &name);
	if (folder.sequence == 0 || store_switch(&follower->store, &name, &folder, &f) != 0) {
		fault_hint(&follower->failed_turn, "cannot roll back to release %u: %.200s",
			name.sequence, f.status ? f.message : "its folder is gone");
		return;
	}
	follower->failed_turn.hint[0] = '\0';
	console_warn(&follower->session->console,
		"release %u has failed in its turn: rolling back to release %u", c.current.sequence,
		name.sequence);
	if (follower->step != STEP_FETCH) {
		job_stop(&follower->files.job, 0);
		follower->files = (struct attempt){0};
	}
	settle(follower, 0);
}

void follower_resume(struct follower *follower)
{
	const char *command = follower->conf->command;

	follower->current = store_current(&follower->store, &follower->folder);
	follower->awaits_lookup = true;
	follower->has_changed_files = command && store_is_command_barred(&follower->store, command,
							 &follower->command.failure);
	follower->failed_turn = (struct fault){0};
	fault_set(&follower->failed_turn, EXIT_FAILED, "command", NULL, "%s",
		follower->store.probation.phase == PROBATION_RUNNING
			? "the machine or its follower has crashed while the command was running"
			: "the release has failed here before the follower restarted: see its log");
	follower_note(follower, COURSE_NEW_RECORDS);
	follower_note(follower, COURSE_START);
	follower_roll_back_if_due(follower);
}
