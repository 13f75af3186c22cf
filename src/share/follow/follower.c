/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/follower.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/follow/assemble.h"
#include "share/follow/command.h"
#include "share/follow/finder.h"
#include "share/follow/presence.h"
#include "sys/clock.h"
#include "sys/notify.h"
#include "tools/common/interrupt.h"
#include "tools/session/connect.h"

#define LOOK_MS        1000   /* between two looks at the folder and the clock */
#define GUARD_MS       100    /* the same while a download may use up --min-free */
#define WAIT_MS        600000 /* for a machine to have the files, in one try */
#define WAIT_ONCE_MS   30000
#define CHECK_MS       2000 /* between two checks of a release, */
#define CHECK_BYTES_MS 100  /* and 1 ms more for so much of its list */
#define RETRY_MS       1000
#define RETRY_MAX_MS   30000
#define GRACE_MS       5000 /* between SIGTERM and SIGKILL for the command */

enum step { STEP_NONE, STEP_FETCH, STEP_SWITCH, STEP_CLEAN, STEP_CHECK, STEP_REPAIR };

/* Work that is tried again until it succeeds. */
struct attempt {
	struct job job;
	struct fault failure; /* of the last try */
	uint64_t retry_ms, pause_ms;
};

struct follower {
	struct session *session;
	const struct follower_conf *conf;
	struct store store;
	struct finder finder;
	struct presence presence;
	struct message own; /* with the newest record, and the status */
	int signals;

	struct record target;       /* the release that the steps are for */
	struct store_name current;  /* as of the last look at the disk, */
	struct store_name folder;   /* with its folder, */
	uint64_t fingerprint;       /* and that as it was last verified; 0: not known */
	uint64_t ready_fingerprint; /* of the target's folder, once that is whole and verified */
	enum step step;             /* the one that runs, or is to be tried again */
	struct attempt files;       /* at that step */
	struct attempt command;     /* for the current release */
	uint64_t stop_ms;           /* when a command that holds up a switch is stopped */
	uint64_t check_ms;
	bool is_clean, is_damaged;
	char left_over[REPORT_REASON_MAX]; /* what stays in old releases; or "" */
	char logged[REPORT_REASON_MAX];
};

/* ---- The jobs ---- */

static bool owes_command(const struct follower *follower)
{
	return follower->current.sequence != 0 && store_is_command_due(&follower->store);
}

/* A job makes connections of its own, and prints only warnings. Nobody else may write to a release
 * from which a command may run something. */
static struct assemble_conf enter_job(const struct follower *follower)
{
	const struct follower_conf *conf = follower->conf;

	follower->session->dht = NULL;
	follower->session->console.output = OUTPUT_JSON;
	if (conf->command)
		umask(umask(0077) | S_IWGRP | S_IWOTH);
	return (struct assemble_conf){&follower->store, follower->session,
		{.near = &conf->near,
			.wait_ms = conf->is_once ? WAIT_ONCE_MS : WAIT_MS,
			.rate = conf->rate,
			.connections = conf->connections},
		conf->keep, .min_free = conf->min_free};
}

static void work_at_step(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;
	const struct assemble_conf conf = enter_job(follower);
	bool has_current_list = store_name_of(&follower->target).list == follower->current.list;

	if (follower->step == STEP_FETCH)
		assemble_release(
			&conf, &follower->target, has_current_list ? follower->fingerprint : 0, r);
	else if (follower->step == STEP_CHECK)
		assemble_check(&conf, &follower->folder, follower->fingerprint, r);
	else if (follower->step == STEP_REPAIR)
		assemble_repair(&conf, &follower->folder, r);
	else
		assemble_clean(&conf, &r->fault);
}

static void run_command(const void *arg, struct job_result *r)
{
	const struct follower *follower = arg;

	command_run(follower->conf->command, &follower->store, &r->fault);
}

/* ---- Attempts ---- */

static bool may_try(const struct attempt *a)
{
	return a->job.pid == 0 && clock_ms() >= a->retry_ms;
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Takes the result in a->failure. Returns whether that is a success. */
static bool end_attempt(const struct follower *follower, struct attempt *a)
{
	if (a->failure.status == 0) {
		a->pause_ms = 0;
		return true;
	}
	a->pause_ms = sooner(a->pause_ms ? 2 * a->pause_ms : RETRY_MS, RETRY_MAX_MS);
	a->retry_ms = follower->conf->is_once ? CLOCK_NEVER : clock_ms() + a->pause_ms;
	return false;
}

/* Returns false if the attempt has ended already. */
static bool start_attempt(struct follower *follower, struct attempt *a, job_work *work)
{
	struct fault f = {0};

	if (job_start(&a->job, work, follower, &f) != 0)
		a->failure = f;
	return f.status == 0;
}

static void drop_attempt(struct attempt *a, int grace_ms)
{
	job_stop(&a->job, grace_ms);
	*a = (struct attempt){0};
}

/* ---- The steps ---- */

static enum step next_step(struct follower *follower)
{
	const struct store_name name = store_name_of(&follower->target);

	follower->current = store_current(&follower->store, &follower->folder);
	if (follower->target.sequence == 0)
		return STEP_NONE;
	if (strcmp(follower->current.text, name.text) != 0)
		return follower->ready_fingerprint != 0 ? STEP_SWITCH : STEP_FETCH;
	if (follower->is_damaged)
		return STEP_REPAIR;
	/* Until the command has had its try, the program may still run in the release before. */
	bool awaits_command = owes_command(follower) && follower->command.failure.status == 0;
	if (!follower->is_clean && !awaits_command)
		return STEP_CLEAN;
	return clock_ms() >= follower->check_ms ? STEP_CHECK : STEP_NONE;
}

static void tell_switch(const struct follower *follower)
{
	struct console *c = &follower->session->console;
	char list[65];

	hex_encode(follower->target.list, sizeof(follower->target.list), list);
	if (console_json(c))
		render_event(c, NULL,
			json_pack("{s:s, s:i, s:s}", "channel", follower->conf->channel.text,
				"sequence", (int)follower->target.sequence, "list", list));
	else
		console_line(c, "%s/current is release %u", follower->store.path,
			follower->target.sequence);
	fflush(c->out);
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

/* What cleaning and checking have found is told, and is no reason to try them again. */
static void end_step(struct follower *follower, uint64_t fingerprint)
{
	struct fault *f = &follower->files.failure;
	bool only_tells = follower->step == STEP_CLEAN || follower->step == STEP_CHECK;

	if (follower->step == STEP_FETCH && f->status == 0)
		follower->ready_fingerprint = fingerprint | (fingerprint == 0);
	if (follower->step == STEP_CHECK || follower->step == STEP_REPAIR) {
		follower->is_damaged = f->status != 0;
		follower->fingerprint = fingerprint;
		plan_check(follower);
	}
	if (only_tells)
		find_left_over(follower);
	if (only_tells && f->status != 0) {
		console_warn(&follower->session->console, "%s%s%s", f->message,
			f->hint[0] ? ": " : "", f->hint);
		*f = (struct fault){0};
	}
	end_attempt(follower, &follower->files);
}

static void end_command(struct follower *follower)
{
	if (!end_attempt(follower, &follower->command))
		return;
	store_command_done(&follower->store);
	follower->is_clean = false;
}

/* A command that hangs must not hold up the release that would fix it. Returns false while the
 * switch waits for one. */
static bool switch_over(struct follower *follower)
{
	const struct store_name name = store_name_of(&follower->target);
	const struct store_name folder = store_find(&follower->store, &name);
	struct fault *f = &follower->files.failure;

	if (folder.sequence == 0) { /* somebody has deleted it meanwhile */
		follower->ready_fingerprint = 0;
		return true;
	}
	follower->stop_ms = sooner(follower->stop_ms, clock_ms() + FOLLOWER_PATIENCE_MS);
	if (follower->command.job.pid != 0 && clock_ms() < follower->stop_ms)
		return false;
	job_stop(&follower->command.job, GRACE_MS);
	*f = (struct fault){0};
	if (store_save(&follower->store, &follower->target, f) == 0)
		store_switch(&follower->store, &name, &folder, f);
	if (!end_attempt(follower, &follower->files))
		return true;
	follower->command = (struct attempt){0};
	follower->is_clean = follower->is_damaged = false;
	follower->fingerprint = follower->ready_fingerprint;
	follower->ready_fingerprint = 0;
	tell_switch(follower);
	if (!follower->conf->command)
		end_command(follower);
	return true;
}

/* Returns whether another step may follow at once. */
static bool start_step(struct follower *follower)
{
	enum step step = next_step(follower);

	if (step != follower->step)
		follower->files = (struct attempt){0};
	follower->step = step;
	if (step == STEP_NONE)
		return false;
	if (step == STEP_SWITCH)
		return switch_over(follower);
	follower->is_clean = follower->is_clean || step == STEP_CLEAN;
	if (!start_attempt(follower, &follower->files, work_at_step))
		end_step(follower, 0);
	return true;
}

static bool guards_reserve(const struct follower *follower)
{
	return follower->conf->min_free != 0 && follower->step == STEP_FETCH &&
	       follower->files.job.pid != 0;
}

/* The release did fit when its download began, but other programs write to the disk too. */
static void guard_reserve(struct follower *follower)
{
	struct attempt *a = &follower->files;

	if (!guards_reserve(follower) || !a->job.result->is_loading ||
		!assemble_lacks_reserve(&follower->store, follower->conf->min_free))
		return;
	job_stop(&a->job, 0);
	a->failure = (struct fault){0};
	fault_set(&a->failure, EXIT_FAILED, "noRoom", NULL,
		"%s has less free space than --min-free", follower->store.path);
	end_attempt(follower, a);
}

static void advance(struct follower *follower)
{
	if (!record_equal(&follower->target, &follower->own.record)) {
		/* If this fails, the switch tries again, and depends on it. */
		(void)store_save(&follower->store, &follower->own.record, &(struct fault){0});
		drop_attempt(&follower->files, 0);
		follower->target = follower->own.record;
		follower->ready_fingerprint = 0;
	}
	guard_reserve(follower);
	while (may_try(&follower->files) && start_step(follower))
		continue;
	if (!may_try(&follower->command) || !owes_command(follower))
		return;
	follower->stop_ms = CLOCK_NEVER;
	if (!follower->conf->command || !start_attempt(follower, &follower->command, run_command))
		end_command(follower);
}

/* Opens the folder, or the one that has taken its place. Returns 0 or the exit status. */
static int open_store(struct follower *follower)
{
	const struct follower_conf *conf = follower->conf;
	int status = store_open(&follower->store, conf->folder, &conf->channel,
		(struct store_use){conf->command != NULL, conf->is_once},
		&follower->session->console.fault);

	record_take(&follower->own.record, &follower->store.saved);
	follower->target = (struct record){0};
	follower->fingerprint = follower->ready_fingerprint = 0;
	return status;
}

static void close_store(struct follower *follower)
{
	drop_attempt(&follower->files, 0);
	drop_attempt(&follower->command, GRACE_MS);
	store_close(&follower->store);
}

/* ---- The status ---- */

/* Whether `current` is not the newest release, or not all of it. */
static bool is_behind(const struct follower *follower)
{
	return follower->step == STEP_FETCH || follower->step == STEP_SWITCH ||
	       follower->step == STEP_REPAIR;
}

/* What stands in the way of the newest release. Its status is 0 if nothing does. */
static const struct fault *failure_of(const struct follower *follower)
{
	return !is_behind(follower) && owes_command(follower) ? &follower->command.failure
	                                                      : &follower->files.failure;
}

static struct report describe(const struct follower *follower)
{
	const struct fault *f = failure_of(follower);
	bool is_fetching = is_behind(follower) && follower->files.job.pid != 0;
	struct report r = {.state = REPORT_WAITING};

	if (f->status != 0) {
		r.state = is_fetching ? REPORT_FETCHING : REPORT_FAILED;
		snprintf(r.reason, sizeof(r.reason), "%.350s%s%.140s", f->message,
			f->hint[0] ? ": " : "", f->hint);
		if (!f->hint[0] && follower->left_over[0] && is_behind(follower))
			snprintf(r.reason, sizeof(r.reason), "%.250s; %.240s", f->message,
				follower->left_over);
	} else if (is_fetching) {
		r.state = REPORT_FETCHING;
	} else if (is_behind(follower) || owes_command(follower)) {
		strcpy(r.reason, "the command is running");
	} else if (follower->target.sequence != 0 &&
		   (!follower->is_clean || follower->step == STEP_CLEAN)) {
		strcpy(r.reason, "old releases are being deleted");
	} else if (follower->target.sequence != 0) {
		r.state = REPORT_COMPLETE;
		strcpy(r.reason, follower->left_over);
	} else {
		snprintf(r.reason, sizeof(r.reason), "no release is known yet%s%s",
			follower->finder.error || follower->finder.silence[0] ? ": " : "",
			follower->finder.error ? dht_strerror(follower->finder.error)
					       : follower->finder.silence);
	}
	return r;
}

static void update_status(struct follower *follower)
{
	struct follower_status *s = &follower->own.follower;
	const struct report *r = &s->report;
	bool has_failed = failure_of(follower)->status != 0;
	bool is_trouble = has_failed || follower->finder.error != 0;
	char trouble[REPORT_REASON_MAX] = "", current[40] = "no release yet";

	s->report = describe(follower);
	s->current = follower->current.sequence;
	s->sequence = follower->target.sequence;
	memcpy(s->list, follower->target.list, sizeof(s->list));
	if (has_failed)
		snprintf(trouble, sizeof(trouble), "release %u: %.470s", s->sequence, r->reason);
	else if (follower->finder.error != 0)
		snprintf(trouble, sizeof(trouble), "cannot look for new releases: %s",
			dht_strerror(follower->finder.error));
	if (is_trouble && !follower->conf->is_once && strcmp(trouble, follower->logged) != 0)
		console_warn(&follower->session->console, "%s: trying again", trouble);
	if (follower->finder.pending == 0 || is_trouble)
		strcpy(follower->logged, trouble);
	if (s->current != 0)
		snprintf(current, sizeof(current), "at release %u", s->current);
	if (is_trouble)
		notify_passing("STATUS=%s; %s", current, trouble);
	else if (r->state == REPORT_FETCHING)
		notify_passing("STATUS=%s; fetching release %u", current, s->sequence);
	else
		notify_passing("STATUS=%s%s%s", current, r->reason[0] ? "; " : "", r->reason);
}

/* ---- The loop ---- */

/* For --once: whether nothing more will happen. */
static bool is_over(const struct follower *follower)
{
	if (follower->files.job.pid != 0 || follower->command.job.pid != 0)
		return false;
	return follower->finder.error != 0 ||
	       (finder_is_done(&follower->finder) && follower->presence.pending == 0);
}

static int once_result(struct follower *follower)
{
	struct console *c = &follower->session->console;

	if (failure_of(follower)->status != 0)
		c->fault = *failure_of(follower);
	else if (follower->finder.error != 0)
		connect_fault(follower->session, follower->finder.error);
	else if (follower->target.sequence == 0 && follower->finder.silence[0])
		fault_set(&c->fault, EXIT_NO_ANSWER, "noAnswer", follower->finder.silence,
			"no machine with a release of %s can be asked",
			follower->conf->channel.text);
	else if (follower->target.sequence == 0)
		fault_set(&c->fault, EXIT_NOT_FOUND, "nobody", NULL, "nobody has a release of %s",
			follower->conf->channel.text);
	else if (follower->finder.silence[0])
		console_warn(c, "a machine that may have a newer release cannot be asked: %s",
			follower->finder.silence);
	return c->fault.status;
}

/* Returns false after a signal. */
static bool await_event(struct follower *follower, uint64_t due_ms)
{
	struct dht *dht = follower->session->dht;
	struct attempt *files = &follower->files, *command = &follower->command;
	struct pollfd fds[] = {{.fd = follower->signals, .events = POLLIN},
		{.fd = files->job.pid != 0 ? files->job.fd : -1, .events = POLLIN},
		{.fd = command->job.pid != 0 ? command->job.fd : -1, .events = POLLIN},
		{.fd = follower->presence.fd, .events = POLLIN},
		{.fd = dht_fd(dht), .events = POLLIN}};
	int dht_ms = dht_timeout_ms(dht);

	if (dht_ms >= 0)
		due_ms = sooner(due_ms, clock_ms() + (uint64_t)dht_ms);
	if (guards_reserve(follower))
		due_ms = sooner(due_ms, clock_ms() + GUARD_MS);
	poll(fds, sizeof(fds) / sizeof(fds[0]), clock_left_ms(due_ms));
	if (fds[1].revents)
		end_step(follower, job_finish(&files->job, &files->failure));
	if (fds[2].revents) {
		job_finish(&command->job, &command->failure);
		end_command(follower);
	}
	job_reap_orphans((const struct job *[]){&files->job, &command->job}, 2);
	if (dht_process(dht) != 0)
		poll(NULL, 0, RETRY_MS);
	return fds[0].revents == 0;
}

static int follow(struct follower *follower)
{
	/* dht share may know a newer record than the folder, which saves a needless start. */
	follower->own.follower.report.state = REPORT_WAITING;
	presence_step(&follower->presence, &follower->own);
	notify_state("READY=1");
	for (;;) {
		uint64_t due_ms = sooner(finder_step(&follower->finder), clock_ms() + LOOK_MS);
		if (store_has_moved(&follower->store)) {
			close_store(follower);
			if (open_store(follower) != 0)
				return follower->session->console.fault.status;
		}
		advance(follower);
		update_status(follower);
		due_ms = sooner(due_ms, presence_step(&follower->presence, &follower->own));
		if (!record_equal(&follower->target, &follower->own.record))
			continue;
		if (follower->conf->is_once && is_over(follower))
			return once_result(follower);
		if (!await_event(follower, due_ms))
			break;
	}
	notify_state("STOPPING=1");
	return follower->conf->is_once ? fault_set(&follower->session->console.fault, EXIT_FAILED,
						 "interrupted", NULL, "interrupted")
	                               : EXIT_DONE;
}

/* For --once beside a follower that stays. It does not wait for the command, which may be starting
 * the very program that waits here. Returns false if there is no such follower, or it ends. */
static bool await_first_release(const struct console *c, const struct follower_conf *conf)
{
	bool has_release = false, was_told = false;

	while (store_is_followed(conf->folder, &conf->channel, &has_release)) {
		if (has_release)
			return true;
		if (!was_told)
			console_note(c,
				"another dht follow keeps %s: waiting for its first release",
				conf->folder);
		was_told = true;
		poll(NULL, 0, GUARD_MS);
	}
	return false;
}

int follower_run(struct session *s, const struct follower_conf *conf)
{
	if (conf->is_once && await_first_release(&s->console, conf))
		return EXIT_DONE;
	struct follower *follower = calloc(1, sizeof(*follower));
	if (!follower)
		return connect_fault(s, DHT_ERR_MEMORY);
	follower->session = s;
	follower->conf = conf;
	follower->own = (struct message){
		conf->channel, .has_follower = true, .follower.is_once = conf->is_once};
	int status = open_store(follower);
	if (status == 0 && (status = connect_open(s)) == 0) {
		connect_learn(s);
		follower->finder = (struct finder){
			s->dht, &conf->channel, &conf->near, .newest = &follower->own.record};
		follower->presence = (struct presence){s->dht, follower->store.path, .fd = -1};
		follower->signals = interrupt_open();
		status = follow(follower);
		dht_close(s->dht);
		s->dht = NULL;
		if (follower->presence.fd >= 0)
			close(follower->presence.fd);
		close(follower->signals);
	}
	close_store(follower);
	free(follower);
	return status;
}
