/* SPDX-License-Identifier: BSD-2-Clause */
/* Switches a follower's link, forward or back, and runs the command there. */
#include <errno.h>
#include <poll.h>

#include "base/exitcode.h"
#include "cli/text.h"
#include "share/follow/command.h"
#include "share/follow/follower_impl.h"
#include "sys/fd.h"

/* ---- The command ---- */

static void run_command(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;
	struct assemble_snapshot before;
	struct fault f = {};

	assemble_snapshot_init(&before, &follower->store, &follower->folder, &r->modes);
	if (command_run(follower->conf->command, &follower->store, &f) != 0)
		job_outlast_shutdown();
	else /* If a signal has reached this job, a trap may have ended the command with 0. */
		r->has_succeeded = !fd_is_ready(follower->signals, POLLIN, 0);
	follower_narrow_umask(follower);
	const char *changed = assemble_find_change(&before, r->hidden);
	r->has_changed_files = changed != NULL;
	if (changed) {
		fault_set(&r->fault, EXIT_FAILED, "command", NULL,
			"its command changed or deleted a file of the release");
		/* The file's name may be as private as the command's output. */
		fault_add_private(
			&r->fault, ": %s%s%s", changed, f.status != 0 ? "; " : "", f.message);
	} else {
		r->fault = f;
	}
	assemble_snapshot_fini(&before);
	r->has_linked = true;
	assemble_link(&follower->store, &follower->folder, &follower->conf->linked, r->relinked,
		&r->unlinked);
}

/* The command's error is in command_failure. */
static struct steps_event command_result(struct follower *follower, bool has_changed_files)
{
	const char *text = follower->conf->command, *reason = follower->command_failure.message;
	bool is_first_try = follower->steps.command.attempt.pause_ms == 0;

	if (follower->command_failure.status == 0)
		return (struct steps_event){.kind = STEPS_COMMAND_ENDED};
	/* The text may hold a token, so it goes only to the log, and never into a struct fault. */
	if (is_first_try)
		console_warn(&follower->session->console, "release %u: %.*s; the command is: %s",
			follower->view.course.current.sequence,
			fault_public_len(&follower->command_failure), reason, text);
	if (has_changed_files)
		command_bar(&follower->store, text, reason);
	return (struct steps_event){
		STEPS_COMMAND_ENDED, .has_failed = true, .has_changed_files = has_changed_files};
}

struct steps_event follower_start_command(struct follower *follower)
{
	struct fault f = {};

	if (job_start(&follower->command_job, run_command, follower, &f) == 0)
		return (struct steps_event){.kind = STEPS_GO_ON};
	follower->command_failure = f;
	return command_result(follower, false);
}

/* A later try may find the change made already, so the warning outlasts it. */
static void warn_of_undoing(struct follower *follower, const char *what, const char *name)
{
	if (!name[0] || follower->undo_warning[0])
		return;
	snprintf(follower->undo_warning, sizeof(follower->undo_warning),
		"the follower takes back %s: %.*s", what, JOB_NAME_MAX - 1, name);
	console_warn(&follower->session->console, "release %u: %s",
		follower->view.course.current.sequence, follower->undo_warning);
}

struct steps_event follower_end_command(struct follower *follower)
{
	const struct job_result *r = follower->command_job.result;
	bool has_changed_files = r->has_changed_files, has_changed_modes = r->modes.name[0];

	warn_of_undoing(follower,
		"a mode that its command has changed, so set that mode before publishing",
		r->modes.name);
	warn_of_undoing(follower,
		"a link of --link that its command has changed, so leave that link alone",
		r->relinked);
	follower_note_findings(follower, r);
	job_finish(&follower->command_job, &follower->command_failure);
	struct steps_event event = command_result(follower, has_changed_files);
	event.has_changed_modes = has_changed_modes;
	return event;
}

/* ---- The switch ---- */

/* Sets one of the follower's warnings about this release, and logs it if it is new. */
static void set_warning(
	struct follower *follower, uint32_t sequence, char *warning, const char *text)
{
	if (*text && strcmp(text, warning) != 0)
		console_warn(&follower->session->console, "release %u: %s", sequence, text);
	strcpy(warning, text);
}

/* The file's name follows the colon, because it may be private. */
static void note_hidden(struct follower *follower, uint32_t sequence, const char *name)
{
	char text[REPORT_REASON_MAX] = "";

	if (*name)
		snprintf(text, sizeof(text),
			"this machine cannot pass on a file that a mount hides, so publish with "
			"--exclude for it: %.*s",
			JOB_NAME_MAX - 1, name);
	set_warning(follower, sequence, follower->mount_warning, text);
}

/* f: the result of assemble_link(). */
static void note_links(struct follower *follower, uint32_t sequence, const struct fault *f)
{
	char text[REPORT_REASON_MAX] = "";

	if (f->status != 0)
		snprintf(text, sizeof(text), "%.350s%s%.140s", f->message, f->hint[0] ? ": " : "",
			f->hint);
	set_warning(follower, sequence, follower->link_warning, text);
}

void follower_note_findings(struct follower *follower, const struct job_result *r)
{
	if (!r->has_linked)
		return;
	note_links(follower, follower->view.course.current.sequence, &r->unlinked);
	note_hidden(follower, follower->view.course.current.sequence, r->hidden);
}

void follower_link_current(struct follower *follower)
{
	char made[JOB_NAME_MAX] = "";
	struct fault f = {};

	if (follower->folder.sequence != 0)
		assemble_link(
			&follower->store, &follower->folder, &follower->conf->linked, made, &f);
	if (*made)
		console_note(&follower->session->console,
			"the current release has a new link %s, so reload its program", made);
	note_links(follower, follower->view.course.current.sequence, &f);
}

static struct traffic take_traffic(struct follower *follower, uint64_t list)
{
	const struct traffic traffic = follower->traffic;

	if (traffic.list != list)
		return (struct traffic){};
	follower->traffic = (struct traffic){};
	return traffic;
}

/* signer: NULL for the owner, or if it is not known. */
static void tell_switch(struct follower *follower, const struct store_name *name,
	const struct store_name *folder, const char *signer)
{
	const struct traffic traffic = take_traffic(follower, name->list);
	struct console *c = &follower->session->console;
	char list[2 * DHT_HASH_MAX + 1], bytes[TEXT_DURATION_MAX], gain[PROGRESS_GAIN_MAX];

	text_bytes(traffic.bytes, bytes);
	progress_format_gain(traffic.bytes, traffic.transferred, gain);
	if (gain[0] && !console_json(c))
		console_note(c, "release %u: %s downloaded%s", name->sequence, bytes, gain);
	progress_tell_no_delta(c, &traffic.no_delta);
	if (console_json(c)) {
		store_hash_list(&follower->store, folder, list);
		render_event(c, NULL,
			json_pack("{s:s, s:i, s:s, s:I, s:I, s:s*, s:s*}", "channel",
				follower->conf->channel.text, "sequence", (int)name->sequence,
				"list", list, "bytes", (json_int_t)traffic.bytes,
				"transferredBytes", (json_int_t)traffic.transferred,
				"noDeltaReason", no_delta_text(&traffic.no_delta), "by", signer));
	} else {
		console_line(c, "%s/current is release %u%s%s", follower->store.path,
			name->sequence, signer ? ", signed by " : "", signer ? signer : "");
	}
	fflush(c->out);
}

/* A program may use the release from the moment of the switch, so its links come first. If a new
 * release could not have them, its fetch would have failed. Returns 0 or the exit status. */
static int switch_current(struct follower *follower, const struct store_name *name,
	const struct store_name *folder, struct fault *f)
{
	struct fault unlinked = {};

	assemble_link(&follower->store, folder, &follower->conf->linked, NULL, &unlinked);
	if (store_switch(&follower->store, name, folder, f) != 0)
		return f->status;
	follower->undo_warning[0] = follower->link_warning[0] = follower->mount_warning[0] = '\0';
	note_links(follower, name->sequence, &unlinked);
	return 0;
}

struct steps_event follower_switch(struct follower *follower)
{
	const struct record *target = &follower->steps.target;
	const struct store_name name = store_name_of(target);
	struct store *store = &follower->store;
	const struct store_name folder = store_find(store, &name);
	struct fault *f = &follower->step_failure;

	job_stop(&follower->command_job, GRACE_MS);
	*f = (struct fault){};
	if (folder.sequence == 0) /* somebody has just deleted it */
		fault_file(f, ENOENT, "switch to", name.text);
	else if (store_save(store, &follower->own.state, f) == 0 &&
		 store_note(store, course_before_switch(&follower->view.course, target), f) == 0 &&
		 switch_current(follower, &name, &folder, f) == 0)
		tell_switch(follower, &name, &folder,
			grant_exists(&target->grant) ? target->grant.name : NULL);
	if (f->status == 0)
		note_hidden(follower, name.sequence, follower->hidden_in_target);
	return (struct steps_event){STEPS_STEP_ENDED, .has_failed = f->status != 0};
}

struct steps_event follower_go_back(struct follower *follower)
{
	const struct course *c = &follower->view.course;
	const struct store_name name = store_name_for(
		c->probation.former.sequence, c->probation.former.list);
	const struct store_name folder = store_find(&follower->store, &name);
	struct fault f = {};

	if (folder.sequence == 0 || switch_current(follower, &name, &folder, &f) != 0) {
		fault_hint(&follower->turn_failure, "cannot roll back to release %u: %.200s",
			name.sequence, f.status ? f.message : "its folder is gone");
		return (struct steps_event){.kind = STEPS_GO_ON};
	}
	follower->turn_failure.hint[0] = '\0';
	console_warn(&follower->session->console,
		"release %u has failed in its turn: rolling back to release %u",
		c->current.sequence, name.sequence);
	tell_switch(follower, &name, &folder, NULL);
	return (struct steps_event){.kind = STEPS_WENT_BACK};
}

struct steps_event follower_resume(struct follower *follower)
{
	const struct store *store = &follower->store;
	const char *command = follower->conf->command;

	follower->command_failure = follower->turn_failure = (struct fault){};
	bool is_barred = command && command_is_barred(store, command, &follower->command_failure);
	fault_set(&follower->turn_failure, EXIT_FAILED, "command", NULL, "%s",
		store->probation.phase == PROBATION_RUNNING
			? "the machine or its follower has crashed while the command was running"
			: "the release has failed here before the follower restarted: see its log");
	return (struct steps_event){STEPS_START, .has_changed_files = is_barred,
		.saved = store->saved.record.sequence, .refusals = store->refusals};
}
