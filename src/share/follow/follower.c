/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/follower.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/follow/assemble.h"
#include "share/follow/finder.h"
#include "share/follow/job.h"
#include "share/follow/presence.h"
#include "sys/clock.h"
#include "sys/notify.h"
#include "tools/common/interrupt.h"
#include "tools/dht/connect.h"

#define RETRY_MS     1000
#define RETRY_MAX_MS 30000
#define GRACE_MS     5000 /* between SIGTERM and SIGKILL for the command */

enum step { STEP_NONE, STEP_FETCH, STEP_SWITCH, STEP_COMMAND, STEP_CLEAN };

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
	struct job job;
	struct fault failure; /* of that step's last attempt */
	bool has_run_command, is_clean;
	uint64_t retry_ms, pause_ms;
	uint64_t stop_ms; /* when an overtaken command is stopped */
	char logged[REPORT_REASON_MAX];
};

/* ---- The jobs ---- */

static void fetch_release(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;

	assemble_release(&follower->store, &follower->target, follower->conf->fetch_options, f);
}

static void clean_up(const void *arg, struct fault *f)
{
	const struct follower *follower = arg;

	assemble_clean(&follower->store, follower->conf->keep, f);
}

/* After a restart the current release need not be that of the newest record. */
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

/* ---- The steps ---- */

static enum step next_step(struct follower *follower)
{
	const struct store_name name = store_name_of(&follower->target);

	follower->own.follower.current = store_current(&follower->store, &follower->current);
	bool is_current = strcmp(follower->current.text, name.text) == 0;
	bool owes_command = follower->conf->command && follower->current.text[0] &&
	                    store_is_command_due(&follower->store);
	if (owes_command && (is_current || !follower->has_run_command))
		return STEP_COMMAND;
	if (follower->target.sequence == 0)
		return STEP_NONE;
	if (!is_current)
		return store_is_whole(&follower->store, &name) ? STEP_SWITCH : STEP_FETCH;
	return follower->is_clean ? STEP_NONE : STEP_CLEAN;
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

static void end_step(struct follower *follower, const struct fault *result)
{
	follower->failure = *result;
	if (follower->step == STEP_CLEAN) {
		if (result->status != 0)
			console_warn(&follower->session->console, "%s", result->message);
		follower->failure = (struct fault){0};
		follower->is_clean = true;
	}
	if (follower->failure.status != 0) {
		follower->pause_ms = follower->pause_ms ? 2 * follower->pause_ms : RETRY_MS;
		follower->pause_ms = follower->pause_ms < RETRY_MAX_MS ? follower->pause_ms
		                                                       : RETRY_MAX_MS;
		follower->retry_ms = clock_ms() + follower->pause_ms;
		return;
	}
	follower->pause_ms = 0;
	if (follower->step == STEP_SWITCH) {
		follower->has_run_command = follower->is_clean = false;
		tell_switch(follower);
	}
	if (follower->step == STEP_COMMAND ||
		(follower->step == STEP_SWITCH && !follower->conf->command))
		store_command_done(&follower->store);
}

static void start_step(struct follower *follower)
{
	static job_work *const works[] = {[STEP_FETCH] = fetch_release,
		[STEP_COMMAND] = run_command,
		[STEP_CLEAN] = clean_up};
	struct fault f = {0};

	follower->has_run_command = follower->has_run_command || follower->step == STEP_COMMAND;
	if (follower->step == STEP_SWITCH)
		store_switch(&follower->store, &follower->target, &f);
	else if (job_start(&follower->job, works[follower->step], follower, &f) == 0)
		return;
	end_step(follower, &f);
}

static bool is_overtaken(const struct follower *follower)
{
	return memcmp(follower->target.bytes, follower->own.record.bytes, RECORD_LEN) != 0;
}

/* A command that hangs must not hold up the release that would fix it. */
static void take_newest(struct follower *follower)
{
	bool runs_command = follower->job.pid != 0 && follower->step == STEP_COMMAND;

	/* On a full disk this fails. The switch tries again, and does not go on without it. */
	(void)store_save(&follower->store, &follower->own.record, &(struct fault){0});
	if (runs_command && follower->stop_ms == CLOCK_NEVER)
		follower->stop_ms = clock_ms() + FOLLOWER_PATIENCE_MS;
	if (runs_command && clock_ms() < follower->stop_ms)
		return;
	job_stop(&follower->job, runs_command ? GRACE_MS : 0);
	follower->target = follower->own.record;
	follower->failure = (struct fault){0};
	follower->retry_ms = follower->pause_ms = 0;
	follower->stop_ms = CLOCK_NEVER;
}

/* Returns when it has more to do, unless a job ends first. */
static uint64_t advance(struct follower *follower)
{
	if (is_overtaken(follower))
		take_newest(follower);
	while (follower->job.pid == 0 && clock_ms() >= follower->retry_ms) {
		enum step step = next_step(follower);
		if (step != follower->step)
			follower->failure = (struct fault){0};
		follower->step = step;
		if (step == STEP_NONE)
			return CLOCK_NEVER;
		start_step(follower);
	}
	return follower->job.pid != 0 ? follower->stop_ms : follower->retry_ms;
}

/* ---- The status ---- */

static struct report describe(const struct follower *follower)
{
	const struct fault *f = &follower->failure;
	struct report r = {.state = REPORT_WAITING};

	if (f->status != 0) {
		r.state = follower->step == STEP_FETCH && follower->job.pid != 0 ? REPORT_FETCHING
		                                                                 : REPORT_FAILED;
		snprintf(r.reason, sizeof(r.reason), "%.350s%s%.140s", f->message,
			f->hint[0] ? ": " : "", f->hint);
	} else if (follower->step == STEP_FETCH) {
		r.state = REPORT_FETCHING;
	} else if (follower->step != STEP_NONE) {
		strcpy(r.reason, follower->step == STEP_COMMAND ? "the command is running"
								: "old releases are being deleted");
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
	bool is_trouble = follower->failure.status != 0 || follower->finder.error != 0;
	char trouble[REPORT_REASON_MAX] = "", current[40] = "no release yet";

	s->report = describe(follower);
	s->sequence = follower->target.sequence;
	memcpy(s->list, follower->target.list, sizeof(s->list));
	if (follower->failure.status != 0)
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

/* For --once: whether nothing more will happen, except for further attempts. */
static bool is_over(const struct follower *follower)
{
	/* The newer release may be the one that lets the command succeed. */
	bool is_old_command = follower->step == STEP_COMMAND &&
	                      follower->own.follower.current < follower->target.sequence;

	return follower->job.pid == 0 && !is_overtaken(follower) &&
	       finder_is_done(&follower->finder) && follower->presence.pending == 0 &&
	       !is_old_command;
}

static int once_result(struct follower *follower)
{
	struct console *c = &follower->session->console;

	if (follower->failure.status != 0)
		c->fault = follower->failure;
	else if (follower->finder.error != 0)
		connect_fault(follower->session, follower->finder.error);
	else if (follower->target.sequence == 0)
		fault_set(&c->fault, follower->finder.silence[0] ? EXIT_NO_ANSWER : EXIT_NOT_FOUND,
			"nobody", follower->finder.silence, "nobody has a release of %s",
			follower->conf->channel.text);
	else if (follower->finder.silence[0])
		console_warn(c, "a machine that may have a newer release cannot be asked: %s",
			follower->finder.silence);
	return c->fault.status;
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns false after a signal. */
static bool await_event(struct follower *follower, uint64_t due_ms)
{
	struct dht *dht = follower->session->dht;
	struct pollfd fds[] = {{.fd = follower->signals, .events = POLLIN},
		{.fd = follower->job.pid != 0 ? follower->job.fd : -1, .events = POLLIN},
		{.fd = follower->presence.fd, .events = POLLIN},
		{.fd = dht_fd(dht), .events = POLLIN}};
	int dht_ms = dht_timeout_ms(dht);
	struct fault result;

	if (dht_ms >= 0)
		due_ms = sooner(due_ms, clock_ms() + (uint64_t)dht_ms);
	poll(fds, sizeof(fds) / sizeof(fds[0]), clock_left_ms(due_ms));
	if (fds[1].revents) {
		job_finish(&follower->job, &result);
		end_step(follower, &result);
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
		uint64_t due_ms = finder_step(&follower->finder);
		due_ms = sooner(due_ms, advance(follower));
		update_status(follower);
		const struct record before = follower->own.record;
		due_ms = sooner(due_ms, presence_step(&follower->presence, &follower->own));
		if (memcmp(before.bytes, follower->own.record.bytes, RECORD_LEN) != 0)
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
	follower->stop_ms = CLOCK_NEVER;
	int status = store_open(&follower->store, conf->folder, &conf->channel, &s->console.fault);
	if (status == 0 && (status = connect_open(s)) == 0) {
		connect_learn(s);
		follower->own = (struct message){conf->channel, follower->store.saved,
			.has_follower = true, .follower.is_once = conf->is_once};
		follower->finder = (struct finder){
			s->dht, &conf->channel, &conf->near, .newest = &follower->own.record};
		follower->presence = (struct presence){s->dht, follower->store.path, .fd = -1};
		follower->signals = interrupt_open();
		status = follow(follower);
		job_stop(&follower->job, follower->step == STEP_COMMAND ? GRACE_MS : 0);
		dht_close(s->dht);
		s->dht = NULL;
		if (follower->presence.fd >= 0)
			close(follower->presence.fd);
		close(follower->signals);
	}
	store_close(&follower->store);
	free(follower);
	return status;
}
