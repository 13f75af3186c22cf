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
	const struct follower *w = arg;

	assemble_release(&w->store, &w->target, w->conf->fetch_options, f);
}

static void clean_up(const void *arg, struct fault *f)
{
	const struct follower *w = arg;

	assemble_clean(&w->store, w->conf->keep, f);
}

/* After a restart the current release need not be that of the newest record. */
static void run_command(const void *arg, struct fault *f)
{
	const struct follower *w = arg;
	char text[PATH_MAX + 64] = "";
	struct dht_hash list;
	int fd = openat(
		w->store.releases, store_mark(&w->current, STORE_WHOLE).text, O_RDONLY | O_CLOEXEC);

	if (fd >= 0 && dht_hash_fd(fd, &list) == 0)
		dht_hash_format(&list, text);
	setenv("DHT_LIST", text, 1);
	snprintf(text, sizeof(text), "%u", w->own.follower.current);
	setenv("DHT_SEQUENCE", text, 1);
	snprintf(text, sizeof(text), "%s/" STORE_RELEASES "/%s", w->store.path, w->current.text);
	setenv("DHT_RELEASE", text, 1);
	setenv("DHT_CHANNEL", w->conf->channel.text, 1);
	int status = job_exec(
		"/bin/sh", (const char *[]){"sh", "-c", w->conf->command, NULL}, STDERR_FILENO);
	if (status != 0)
		fault_set(f, EXIT_FAILED, "command", NULL, "the command ended with status %d",
			status);
}

/* ---- The steps ---- */

static enum step next_step(struct follower *w)
{
	const struct store_name name = store_name_of(&w->target);

	w->own.follower.current = store_current(&w->store, &w->current);
	bool is_current = strcmp(w->current.text, name.text) == 0;
	bool owes_command = w->conf->command && w->current.text[0] &&
	                    store_is_command_due(&w->store);
	if (owes_command && (is_current || !w->has_run_command))
		return STEP_COMMAND;
	if (w->target.sequence == 0)
		return STEP_NONE;
	if (!is_current)
		return store_is_whole(&w->store, &name) ? STEP_SWITCH : STEP_FETCH;
	return w->is_clean ? STEP_NONE : STEP_CLEAN;
}

static void tell_switch(const struct follower *w)
{
	struct console *c = &w->session->console;
	char list[65];

	hex_encode(w->target.list, sizeof(w->target.list), list);
	if (console_json(c))
		render_event(c, NULL,
			json_pack("{s:s, s:i, s:s}", "channel", w->conf->channel.text, "sequence",
				(int)w->target.sequence, "list", list));
	else
		console_line(c, "%s/current is release %u", w->store.path, w->target.sequence);
	fflush(c->out);
}

static void end_step(struct follower *w, const struct fault *result)
{
	w->failure = *result;
	if (w->step == STEP_CLEAN) {
		if (result->status != 0)
			console_warn(&w->session->console, "%s", result->message);
		w->failure = (struct fault){0};
		w->is_clean = true;
	}
	if (w->failure.status != 0) {
		w->pause_ms = w->pause_ms ? 2 * w->pause_ms : RETRY_MS;
		w->pause_ms = w->pause_ms < RETRY_MAX_MS ? w->pause_ms : RETRY_MAX_MS;
		w->retry_ms = clock_ms() + w->pause_ms;
		return;
	}
	w->pause_ms = 0;
	if (w->step == STEP_SWITCH) {
		w->has_run_command = w->is_clean = false;
		tell_switch(w);
	}
	if (w->step == STEP_COMMAND || (w->step == STEP_SWITCH && !w->conf->command))
		store_command_done(&w->store);
}

static void start_step(struct follower *w)
{
	static job_work *const works[] = {[STEP_FETCH] = fetch_release,
		[STEP_COMMAND] = run_command,
		[STEP_CLEAN] = clean_up};
	struct fault f = {0};

	w->has_run_command = w->has_run_command || w->step == STEP_COMMAND;
	if (w->step == STEP_SWITCH)
		store_switch(&w->store, &w->target, &f);
	else if (job_start(&w->job, works[w->step], w, &f) == 0)
		return;
	end_step(w, &f);
}

static bool is_overtaken(const struct follower *w)
{
	return memcmp(w->target.bytes, w->own.record.bytes, RECORD_LEN) != 0;
}

/* A command that hangs must not hold up the release that would fix it. */
static void take_newest(struct follower *w)
{
	bool runs_command = w->job.pid != 0 && w->step == STEP_COMMAND;

	/* On a full disk this fails. The switch tries again, and does not go on without it. */
	(void)store_save(&w->store, &w->own.record, &(struct fault){0});
	if (runs_command && w->stop_ms == CLOCK_NEVER)
		w->stop_ms = clock_ms() + FOLLOWER_PATIENCE_MS;
	if (runs_command && clock_ms() < w->stop_ms)
		return;
	job_stop(&w->job, runs_command ? GRACE_MS : 0);
	w->target = w->own.record;
	w->failure = (struct fault){0};
	w->retry_ms = w->pause_ms = 0;
	w->stop_ms = CLOCK_NEVER;
}

/* Returns when it has more to do, unless a job ends first. */
static uint64_t advance(struct follower *w)
{
	if (is_overtaken(w))
		take_newest(w);
	while (w->job.pid == 0 && clock_ms() >= w->retry_ms) {
		enum step step = next_step(w);
		if (step != w->step)
			w->failure = (struct fault){0};
		w->step = step;
		if (step == STEP_NONE)
			return CLOCK_NEVER;
		start_step(w);
	}
	return w->job.pid != 0 ? w->stop_ms : w->retry_ms;
}

/* ---- The status ---- */

static struct report describe(const struct follower *w)
{
	const struct fault *f = &w->failure;
	struct report r = {.state = REPORT_WAITING};

	if (f->status != 0) {
		r.state = w->step == STEP_FETCH && w->job.pid != 0 ? REPORT_FETCHING
		                                                   : REPORT_FAILED;
		snprintf(r.reason, sizeof(r.reason), "%.350s%s%.140s", f->message,
			f->hint[0] ? ": " : "", f->hint);
	} else if (w->step == STEP_FETCH) {
		r.state = REPORT_FETCHING;
	} else if (w->step != STEP_NONE) {
		strcpy(r.reason, w->step == STEP_COMMAND ? "the command is running"
							 : "old releases are being deleted");
	} else if (w->target.sequence != 0) {
		r.state = REPORT_COMPLETE;
	} else {
		snprintf(r.reason, sizeof(r.reason), "no release is known yet%s%s",
			w->finder.error || w->finder.silence[0] ? ": " : "",
			w->finder.error ? dht_strerror(w->finder.error) : w->finder.silence);
	}
	return r;
}

static void update_status(struct follower *w)
{
	struct follower_status *s = &w->own.follower;
	const struct report *r = &s->report;
	bool is_trouble = w->failure.status != 0 || w->finder.error != 0;
	char trouble[REPORT_REASON_MAX] = "", current[40] = "no release yet";

	s->report = describe(w);
	s->sequence = w->target.sequence;
	memcpy(s->list, w->target.list, sizeof(s->list));
	if (w->failure.status != 0)
		snprintf(trouble, sizeof(trouble), "release %u: %.470s", s->sequence, r->reason);
	else if (w->finder.error != 0)
		snprintf(trouble, sizeof(trouble), "cannot look for new releases: %s",
			dht_strerror(w->finder.error));
	if (is_trouble && !w->conf->is_once && strcmp(trouble, w->logged) != 0)
		console_warn(&w->session->console, "%s: trying again", trouble);
	if (w->finder.pending == 0 || is_trouble)
		strcpy(w->logged, trouble);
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
static bool is_over(const struct follower *w)
{
	/* The newer release may be the one that lets the command succeed. */
	bool is_old_command = w->step == STEP_COMMAND &&
	                      w->own.follower.current < w->target.sequence;

	return w->job.pid == 0 && !is_overtaken(w) && finder_is_done(&w->finder) &&
	       w->presence.pending == 0 && !is_old_command;
}

static int once_result(struct follower *w)
{
	struct console *c = &w->session->console;

	if (w->failure.status != 0)
		c->fault = w->failure;
	else if (w->finder.error != 0)
		connect_fault(w->session, w->finder.error);
	else if (w->target.sequence == 0)
		fault_set(&c->fault, w->finder.silence[0] ? EXIT_NO_ANSWER : EXIT_NOT_FOUND,
			"nobody", w->finder.silence, "nobody has a release of %s",
			w->conf->channel.text);
	else if (w->finder.silence[0])
		console_warn(c, "a machine that may have a newer release cannot be asked: %s",
			w->finder.silence);
	return c->fault.status;
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns false after a signal. */
static bool await_event(struct follower *w, uint64_t due_ms)
{
	struct dht *dht = w->session->dht;
	struct pollfd fds[] = {{.fd = w->signals, .events = POLLIN},
		{.fd = w->job.pid != 0 ? w->job.fd : -1, .events = POLLIN},
		{.fd = w->presence.fd, .events = POLLIN}, {.fd = dht_fd(dht), .events = POLLIN}};
	int dht_ms = dht_timeout_ms(dht);
	struct fault result;

	if (dht_ms >= 0)
		due_ms = sooner(due_ms, clock_ms() + (uint64_t)dht_ms);
	poll(fds, sizeof(fds) / sizeof(fds[0]), clock_left_ms(due_ms));
	if (fds[1].revents) {
		job_finish(&w->job, &result);
		end_step(w, &result);
	}
	if (dht_process(dht) != 0)
		poll(NULL, 0, RETRY_MS);
	return fds[0].revents == 0;
}

static int follow(struct follower *w)
{
	/* dht share may know a newer record than the folder, which saves a needless start. */
	w->own.follower.report.state = REPORT_WAITING;
	presence_step(&w->presence, &w->own);
	notify_state("READY=1");
	for (;;) {
		uint64_t due_ms = finder_step(&w->finder);
		due_ms = sooner(due_ms, advance(w));
		update_status(w);
		const struct record before = w->own.record;
		due_ms = sooner(due_ms, presence_step(&w->presence, &w->own));
		if (memcmp(before.bytes, w->own.record.bytes, RECORD_LEN) != 0)
			continue;
		if (w->conf->is_once && is_over(w))
			return once_result(w);
		if (!await_event(w, due_ms))
			break;
	}
	notify_state("STOPPING=1");
	return w->conf->is_once ? fault_set(&w->session->console.fault, EXIT_FAILED, "interrupted",
					  NULL, "interrupted")
	                        : EXIT_DONE;
}

int follower_run(struct session *s, const struct follower_conf *conf)
{
	struct follower *w = calloc(1, sizeof(*w));

	if (!w)
		return connect_fault(s, DHT_ERR_MEMORY);
	w->session = s;
	w->conf = conf;
	w->stop_ms = CLOCK_NEVER;
	int status = store_open(&w->store, conf->folder, &conf->channel, &s->console.fault);
	if (status == 0 && (status = connect_open(s)) == 0) {
		connect_learn(s);
		w->own = (struct message){conf->channel, w->store.saved, .has_follower = true,
			.follower.is_once = conf->is_once};
		w->finder = (struct finder){
			s->dht, &conf->channel, &conf->near, .newest = &w->own.record};
		w->presence = (struct presence){s->dht, w->store.path, .fd = -1};
		w->signals = interrupt_open();
		status = follow(w);
		job_stop(&w->job, w->step == STEP_COMMAND ? GRACE_MS : 0);
		dht_close(s->dht);
		s->dht = NULL;
		if (w->presence.fd >= 0)
			close(w->presence.fd);
		close(w->signals);
	}
	store_close(&w->store);
	free(w);
	return status;
}
