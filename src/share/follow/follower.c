/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/follower.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/follow/assemble.h"
#include "share/follow/finder.h"
#include "share/follow/job.h"
#include "share/follow/presence.h"
#include "sys/clock.h"
#include "sys/notify.h"
#include "tools/common/interrupt.h"
#include "tools/session/connect.h"

#define LOOK_MS        1000 /* between two looks at the folder and the clock */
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

	struct record target;      /* the release that the steps are for */
	struct store_name current; /* as of the last look at the disk */
	enum step step;            /* the one that runs, or is to be tried again */
	struct attempt files;      /* at that step */
	struct attempt command;    /* for the current release */
	uint64_t stop_ms;          /* when a command that holds up a switch is stopped */
	uint64_t check_ms;
	bool is_clean, is_damaged;
	char logged[REPORT_REASON_MAX];
};

/* ---- The jobs ---- */

static bool owes_command(const struct follower *follower)
{
	return follower->conf->command && follower->current.text[0] &&
	       store_is_command_due(&follower->store);
}

static void clean_up(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;

	assemble_clean(&follower->store, follower->conf->keep, f);
}

/* A full disk gets the room of the release that the switch would push out. */
static void fetch_release(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;

	assemble_release(&follower->store, &follower->target, follower->conf->fetch_options, f);
	if (strstr(f->message, strerror(ENOSPC)) && follower->current.text[0] &&
		!owes_command(follower))
		assemble_clean(&follower->store, follower->conf->keep - 1, &(struct fault){0});
}

static void check_release(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;

	assemble_check(&follower->store, &follower->current, f);
}

static void repair_release(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;

	assemble_repair(&follower->store, &follower->current, follower->conf->fetch_options, f);
}

/* The current release need not be that of the newest record. */
static void run_command(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;
	char text[PATH_MAX + 64] = "";
	struct dht_hash list;
	int fd = openat(follower->store.releases, store_mark(&follower->current, STORE_WHOLE).text,
		O_RDONLY | O_CLOEXEC);

	if (fd >= 0 && dht_hash_fd(fd, &list) == 0)
		dht_hash_format(&list, text);
	setenv("DHT_LIST", text, 1);
	snprintf(text, sizeof(text), "%u", follower->own.follower.current);
	setenv("DHT_SEQUENCE", text, 1);
	snprintf(text, sizeof(text), "%s/" STORE_RELEASES "/%s", follower->store.path,
		follower->current.text);
	setenv("DHT_RELEASE", text, 1);
	setenv("DHT_CHANNEL", follower->conf->channel.text, 1);
	int status = job_exec("/bin/sh",
		(const char *[]){"sh", "-c", follower->conf->command, NULL}, STDERR_FILENO);
	if (status != 0)
		fault_set(f, EXIT_FAILED, "command", NULL, "the command ended with status %d",
			status);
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

	follower->own.follower.current = store_current(&follower->store, &follower->current);
	if (follower->target.sequence == 0)
		return STEP_NONE;
	if (strcmp(follower->current.text, name.text) != 0)
		return store_is_whole(&follower->store, &name) ? STEP_SWITCH : STEP_FETCH;
	if (follower->is_damaged)
		return STEP_REPAIR;
	if (!follower->is_clean && !owes_command(follower))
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

	(void)fstatat(follower->store.releases, store_mark(&follower->current, STORE_WHOLE).text,
		&list, 0);
	follower->check_ms = clock_ms() + CHECK_MS + (uint64_t)list.st_size / CHECK_BYTES_MS;
}

/* What cleaning and checking have found is told, and is no reason to try them again. */
static void end_step(struct follower *follower)
{
	struct fault *f = &follower->files.failure;

	if (follower->step == STEP_CHECK || follower->step == STEP_REPAIR) {
		follower->is_damaged = f->status != 0;
		plan_check(follower);
	}
	if (follower->step == STEP_CLEAN)
		follower->is_clean = true;
	if (f->status != 0 && (follower->step == STEP_CLEAN || follower->step == STEP_CHECK)) {
		console_warn(&follower->session->console, "%s%s%s", f->message,
			f->hint[0] ? ": " : "", f->hint);
		*f = (struct fault){0};
	}
	end_attempt(follower, &follower->files);
}

/* A command that hangs must not hold up the release that would fix it. Returns false while the
 * switch waits for one. */
static bool switch_over(struct follower *follower)
{
	struct fault *f = &follower->files.failure;

	follower->stop_ms = sooner(follower->stop_ms, clock_ms() + FOLLOWER_PATIENCE_MS);
	if (follower->command.job.pid != 0 && clock_ms() < follower->stop_ms)
		return false;
	job_stop(&follower->command.job, GRACE_MS);
	*f = (struct fault){0};
	store_switch(&follower->store, &follower->target, f);
	if (!end_attempt(follower, &follower->files))
		return true;
	follower->command = (struct attempt){0};
	follower->is_clean = follower->is_damaged = false;
	tell_switch(follower);
	if (!follower->conf->command)
		store_command_done(&follower->store);
	return true;
}

/* Returns whether another step may follow at once. */
static bool start_step(struct follower *follower)
{
	static job_work *const works[] = {[STEP_FETCH] = fetch_release,
		[STEP_CLEAN] = clean_up,
		[STEP_CHECK] = check_release,
		[STEP_REPAIR] = repair_release};
	enum step step = next_step(follower);

	if (step != follower->step)
		follower->files = (struct attempt){0};
	follower->step = step;
	if (step == STEP_NONE)
		return false;
	if (step == STEP_SWITCH)
		return switch_over(follower);
	if (!start_attempt(follower, &follower->files, works[step]))
		end_step(follower);
	return true;
}

static void advance(struct follower *follower)
{
	if (!record_equal(&follower->target, &follower->own.record)) {
		/* On a full disk this fails. The switch tries again, and depends on it. */
		(void)store_save(&follower->store, &follower->own.record, &(struct fault){0});
		drop_attempt(&follower->files, 0);
		follower->target = follower->own.record;
	}
	while (may_try(&follower->files) && start_step(follower))
		continue;
	if (!may_try(&follower->command) || !owes_command(follower))
		return;
	follower->stop_ms = CLOCK_NEVER;
	if (!start_attempt(follower, &follower->command, run_command))
		end_attempt(follower, &follower->command);
}

/* Opens the folder, or the one that has taken its place. Returns 0 or the exit status. */
static int open_store(struct follower *follower)
{
	int status = store_open(&follower->store, follower->conf->folder, &follower->conf->channel,
		&follower->session->console.fault);

	record_take(&follower->own.record, &follower->store.saved);
	follower->target = (struct record){0};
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
	} else if (is_fetching) {
		r.state = REPORT_FETCHING;
	} else if (is_behind(follower) || owes_command(follower)) {
		strcpy(r.reason, "the command is running");
	} else if (follower->target.sequence != 0 && !follower->is_clean) {
		strcpy(r.reason, "old releases are being deleted");
	} else if (follower->target.sequence != 0) {
		r.state = REPORT_COMPLETE;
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
	poll(fds, sizeof(fds) / sizeof(fds[0]), clock_left_ms(due_ms));
	if (fds[1].revents) {
		job_finish(&files->job, &files->failure);
		end_step(follower);
	}
	if (fds[2].revents) {
		job_finish(&command->job, &command->failure);
		if (end_attempt(follower, command))
			store_command_done(&follower->store);
	}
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

int follower_run(struct session *s, const struct follower_conf *conf)
{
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
