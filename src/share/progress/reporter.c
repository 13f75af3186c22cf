/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/reporter.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/checksum.h"
#include "share/line/client.h"
#include "share/local/local_service.h"
#include "share/progress/report.h"
#include "sys/clock.h"
#include "sys/thread.h"
#include "cli/text.h"
#include "list/sums.h"

#define STUCK_MS       3000  /* without a byte from a source */
#define STALLED_MS     10000 /* longer than a change of provider takes */
#define RENEW_MS       20000 /* of the record for dht share; a server may have lost it */
#define UNSERVED_MS    3000  /* least time between two records of a fetch without dht share */
#define UNSERVED_TTL_S 15    /* such a record cannot tell that the fetch was killed */

/* What the fetch has said about a topic. */
struct topic {
	bool is_on;
	uint8_t sha256[32];
	uint64_t begun_ms, bytes, total;
	uint64_t sample_ms, sample_bytes, rate; /* the last measurement of its speed */
};

/* What was sent about a topic. */
struct sent {
	char path[PATH_MAX];
	struct addr service; /* port 0: none is known */
	bool was_served;     /* a dht share has been found, although it may be restarting now */
	bool is_refused; /* it takes no report from this user, so the fetch reports as without it */
	bool is_any;
	uint16_t port; /* of the record under REPORT_UNSERVED; 0: none */
	uint64_t announced_ms;
	bool is_asked_for; /* by the user, and not as a file of a list */
	bool is_begun;     /* it is announced under REPORT_BEGUN, for this address or our own */
	struct addr begun_at;
};

struct reporter {
	pthread_t thread;
	pthread_mutex_t sending; /* held during a report; guards these three; taken before `lock` */
	struct lookup *lookup;
	struct line_client call;
	struct sent sent[REPORTER_TOPICS];

	pthread_mutex_t lock; /* guards the rest; never held during I/O */
	pthread_cond_t stop;
	bool is_stopping;
	_Atomic(bool) *is_stalled; /* may be NULL */
	bool has_lost_file;        /* a file has failed, and no byte has arrived since */
	struct topic topics[REPORTER_TOPICS];
	uint64_t grown_ms; /* when bytes last arrived, or the last download began */
	char source[REPORT_SOURCE_MAX];
	char waits[REPORT_REASON_MAX];   /* what it waits for; "": nothing */
	bool is_refused;                 /* what it waits for is access to a private file */
	char failure[REPORT_REASON_MAX]; /* why the last source has failed, since `grown_ms` */
	char why[REPORT_REASON_MAX];     /* why it passes nothing on, or was skipped */
};

/* ---- Making a report ---- */

static void measure(struct topic *t, uint64_t now)
{
	uint64_t got = t->bytes > t->sample_bytes ? t->bytes - t->sample_bytes : 0;

	if (now > t->sample_ms)
		t->rate = (uint64_t)((double)got * 1000 / (double)(now - t->sample_ms));
	t->sample_ms = now;
	t->sample_bytes = t->bytes;
}

static struct report describe(struct reporter *r, enum reporter_topic which, uint64_t now)
{
	struct topic *t = &r->topics[which];
	bool is_idle = now >= r->grown_ms + STUCK_MS;
	char span[TEXT_DURATION_MAX];

	measure(t, now);
	struct report out = {
		REPORT_FETCHING, which == REPORTER_LIST, t->bytes, t->total, .rate = t->rate};
	strcpy(out.source, r->source);
	strcpy(out.reason, r->waits[0] ? r->waits : r->why);
	text_duration((now - r->grown_ms) / 1000, span);
	if (r->waits[0]) {
		out.state = REPORT_WAITING;
		out.is_hindered = r->is_refused;
	} else if (is_idle && (t->bytes < t->total || t->total == 0) &&
		   (r->source[0] || r->failure[0])) {
		out.state = REPORT_STUCK;
		snprintf(out.reason, sizeof(out.reason), "no byte for %s%s%.*s", span,
			r->failure[0] ? ": " : " from ", REPORT_REASON_MAX - 20 - TEXT_DURATION_MAX,
			r->failure[0] ? r->failure : r->source);
	}
	return out;
}

/* ---- Sending it ---- */

static void announce(struct lookup *lookup, struct sent *s, const uint8_t sha256[static 32],
	const struct report *report)
{
	const struct dht_hash key = report_key(
		sha256, s->was_served ? REPORT_SERVED : REPORT_UNSERVED);
	uint64_t now = clock_ms();
	bool is_last = !report_is_running(report);
	uint16_t port = report_to_port(report);

	if (s->announced_ms != 0 && (s->was_served || !is_last) &&
		now < s->announced_ms + (s->was_served ? RENEW_MS : UNSERVED_MS))
		return;
	s->announced_ms = now;
	if (s->was_served) {
		lookup_put_one(lookup, false, &key,
			&(struct dht_put_options){s->service.ip.b, s->service.port, REPORT_TTL_S},
			is_last);
		return;
	}
	if (s->port != 0 && s->port != port)
		lookup_put_one(
			lookup, true, &key, &(struct dht_put_options){.port = s->port}, false);
	lookup_put_one(lookup, false, &key,
		&(struct dht_put_options){NULL, port, is_last ? REPORT_TTL_S : UNSERVED_TTL_S},
		is_last);
	s->port = port;
}

static void announce_begun(
	struct lookup *lookup, struct sent *s, const uint8_t sha256[static 32], bool runs)
{
	const struct dht_hash key = report_key(sha256, REPORT_BEGUN);

	if (s->is_begun && (!runs || (s->service.port != 0 && s->begun_at.port == 0))) {
		lookup_put_one(lookup, true, &key,
			&(struct dht_put_options){.ip = s->begun_at.port ? s->begun_at.ip.b : NULL},
			true);
		s->is_begun = false;
	}
	if (s->is_begun || !runs)
		return;
	s->is_begun = true;
	s->begun_at = s->service;
	lookup_put_one(lookup, false, &key,
		&(struct dht_put_options){
			s->service.port ? s->service.ip.b : NULL, 0, REPORT_TTL_S},
		false);
}

static bool post(struct reporter *r, const struct addr *service, const uint8_t sha256[static 32],
	const struct report *report)
{
	json_t *value = report_json(report);
	char *text = value ? json_dumps(value, JSON_COMPACT) : NULL;

	json_decref(value);
	if (!text)
		return false;
	long status = line_client_call(&r->call, service, sha256, text);
	free(text);
	return status == 200;
}

/* The caller holds r->sending. */
static void send_report(struct reporter *r, struct sent *s, const uint8_t sha256[static 32],
	const struct report *report, bool may_announce)
{
	if (s->service.port == 0 && !s->is_refused)
		s->service = local_service_find(s->path).at;
	if (s->service.port != 0) {
		bool is_taken = post(r, &s->service, sha256, report);
		s->is_refused = r->call.status == 403;
		if (s->was_served == s->is_refused)
			s->announced_ms = 0;
		s->was_served = !s->is_refused;
		if (!is_taken)
			s->service.port = 0;
	}
	s->is_any = true;
	if (r->lookup && may_announce && (s->service.port != 0 || !s->was_served))
		announce(r->lookup, s, sha256, report);
	if (r->lookup && may_announce && s->is_asked_for)
		announce_begun(r->lookup, s, sha256, report_is_running(report));
}

static void report_if_due(struct reporter *r, enum reporter_topic which)
{
	struct report report;

	pthread_mutex_lock(&r->sending);
	pthread_mutex_lock(&r->lock);
	const struct topic t = r->topics[which];
	bool is_due = t.is_on && clock_ms() >= t.begun_ms + REPORT_MS / 2;
	if (is_due)
		report = describe(r, which, clock_ms());
	if (is_due && r->is_stalled && r->sent[which].is_asked_for)
		*r->is_stalled = r->has_lost_file ||
		                 (report.state != REPORT_FETCHING &&
					 clock_ms() >= r->grown_ms + STALLED_MS);
	pthread_mutex_unlock(&r->lock);
	if (is_due)
		send_report(r, &r->sent[which], t.sha256, &report, true);
	pthread_mutex_unlock(&r->sending);
}

static void *run_reporter(void *arg)
{
	struct reporter *r = arg;

	thread_name("reporter");
	for (;;) {
		const struct timespec end = clock_deadline(CLOCK_MONOTONIC, REPORT_MS);
		pthread_mutex_lock(&r->lock);
		while (!r->is_stopping && pthread_cond_timedwait(&r->stop, &r->lock, &end) == 0)
			;
		bool is_stopping = r->is_stopping;
		pthread_mutex_unlock(&r->lock);
		if (is_stopping)
			return NULL;
		report_if_due(r, REPORTER_LIST);
		report_if_due(r, REPORTER_FILE);
	}
}

static void discard(struct reporter *r)
{
	line_client_fini(&r->call);
	pthread_cond_destroy(&r->stop);
	pthread_mutex_destroy(&r->lock);
	pthread_mutex_destroy(&r->sending);
	free(r);
}

struct reporter *reporter_new(void)
{
	struct reporter *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->call.route = REPORT_ROUTE;
	pthread_mutex_init(&r->sending, NULL);
	pthread_mutex_init(&r->lock, NULL);
	thread_cond_init(&r->stop);
	if (thread_start(&r->thread, run_reporter, r) == 0)
		return r;
	discard(r);
	return NULL;
}

void reporter_free(struct reporter *r)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	r->is_stopping = true;
	pthread_cond_signal(&r->stop);
	pthread_mutex_unlock(&r->lock);
	pthread_join(r->thread, NULL);
	discard(r);
}

/* ---- What the fetch says ---- */

void reporter_connect(struct reporter *r, struct lookup *lookup)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->sending);
	r->lookup = lookup;
	pthread_mutex_unlock(&r->sending);
}

void reporter_flag_stalls(struct reporter *r, _Atomic(bool) *flag)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	r->is_stalled = flag;
	pthread_mutex_unlock(&r->lock);
}

void reporter_begin(struct reporter *r, enum reporter_topic topic, const uint8_t sha256[static 32],
	const char *path)
{
	/* While the list itself is fetched, its hash stands for the whole release. */
	if (!r || (r->topics[REPORTER_LIST].is_on &&
			  memcmp(r->topics[REPORTER_LIST].sha256, sha256, 32) == 0))
		return;
	/* The thread does not use sent[topic] while the topic is off. */
	r->sent[topic] = (struct sent){
		.is_asked_for = topic == REPORTER_LIST || !r->topics[REPORTER_LIST].is_on};
	snprintf(r->sent[topic].path, PATH_MAX, "%s", path);
	pthread_mutex_lock(&r->lock);
	r->grown_ms = clock_ms();
	r->topics[topic] = (struct topic){true, .begun_ms = r->grown_ms, .sample_ms = r->grown_ms};
	memcpy(r->topics[topic].sha256, sha256, 32);
	pthread_mutex_unlock(&r->lock);
}

/* Says where the result is, so that dht share can tell when it has gone. */
static void add_target(struct report *report, const char *given)
{
	char path[PATH_MAX], list[PATH_MAX + sizeof(SUMS_NAME)];
	struct stat st;

	/* A follower keeps its list under such a name until it has the files. After that, dht
	 * share sees the release for itself. */
	if (part_name_parse(given, NULL))
		*report = (struct report){.state = REPORT_NONE};
	/* A folder holds any number of single files. */
	if (!realpath(given, path) || stat(path, &st) != 0 ||
		S_ISDIR(st.st_mode) != report->is_list)
		return;
	report->target = (uint32_t)checksum64(path, strlen(path));
	snprintf(list, sizeof(list), "%s%s", path, report->is_list ? "/" SUMS_NAME : "");
	report->is_shared = !report->reason[0] && stat(list, &st) == 0 && (st.st_mode & S_IROTH) &&
	                    local_service_find(path).top.inode != 0;
}

void reporter_end(
	struct reporter *r, enum reporter_topic topic, const struct fault *f, bool may_announce)
{
	if (!r || !r->topics[topic].is_on)
		return;
	pthread_mutex_lock(&r->sending);
	pthread_mutex_lock(&r->lock);
	struct report report = describe(r, topic, clock_ms());
	bool is_asked_for = r->sent[topic].is_asked_for;
	r->topics[topic].is_on = false;
	r->has_lost_file = f->status != 0;
	r->failure[0] = r->waits[0] = '\0';
	if (is_asked_for)
		r->source[0] = '\0';
	if (is_asked_for && r->is_stalled)
		*r->is_stalled = false;
	report.state = f->status != 0 ? REPORT_FAILED : REPORT_COMPLETE;
	snprintf(report.reason, sizeof(report.reason), "%.*s", REPORT_REASON_MAX - 1,
		f->status != 0 ? f->message : r->why);
	pthread_mutex_unlock(&r->lock);
	if (f->status == 0)
		report.bytes = report.total = report.total ? report.total : report.bytes;
	if (f->status == 0 && is_asked_for)
		add_target(&report, r->sent[topic].path);
	/* Even a quick success replaces the service's report of an earlier failure. */
	bool is_news = r->sent[topic].is_any || (is_asked_for && f->status != 0);
	/* A follower's job fetches a list and then its files: one TLS handshake serves both. */
	r->call.pool.shares_connections = !r->sent[topic].is_any;
	if (is_news || is_asked_for)
		send_report(r, &r->sent[topic], r->topics[topic].sha256, &report,
			is_news && may_announce);
	r->call.pool.shares_connections = false;
	pthread_mutex_unlock(&r->sending);
}

/* The caller holds r->lock. is_loaded: the bytes have been downloaded, and not found on the disk.
 */
static void set_bytes(struct reporter *r, struct topic *t, uint64_t bytes, bool is_loaded)
{
	if (!is_loaded && bytes > t->bytes)
		t->sample_bytes += bytes - t->bytes;
	if (is_loaded && bytes > t->bytes) {
		r->grown_ms = clock_ms();
		r->waits[0] = r->failure[0] = '\0';
		r->has_lost_file = false;
	}
	t->bytes = bytes;
}

void reporter_count(struct reporter *r, uint64_t bytes, uint64_t total, const char *from)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	set_bytes(r, &r->topics[REPORTER_LIST], bytes, from != NULL);
	r->topics[REPORTER_LIST].total = total;
	if (from)
		snprintf(r->source, sizeof(r->source), "%s", from);
	pthread_mutex_unlock(&r->lock);
}

static const char *why_skipped(const struct line_status *status)
{
	if (status->is_slow)
		return "moved to the end of the line: its own link or its rate limit is slower";
	return status->was_passed ? "skipped: the machine behind it found it slow or unreachable"
	                          : "";
}

void reporter_step(struct reporter *r, const struct snapshot *now, const char *why)
{
	if (!r)
		return;
	struct topic *file = &r->topics[REPORTER_FILE];
	pthread_mutex_lock(&r->lock);
	set_bytes(r, file, now->bytes, now->is_loading);
	if (now->source && !now->line->status.is_waiting)
		r->waits[0] = '\0';
	if (now->total != 0)
		file->total = now->total;
	if (now->source)
		snprintf(r->source, sizeof(r->source), "%s", now->source);
	if (!now->source && now->failure[0])
		snprintf(r->failure, sizeof(r->failure), "%s", now->failure);
	if (now->line->status.is_waiting)
		snprintf(r->waits, sizeof(r->waits), "%s",
			now->line->status.role == LINE_HEAD
				? now->failure
				: "for a machine ahead in its line, or a web server");
	if (*why)
		snprintf(r->why, sizeof(r->why), "passes nothing on: %s", why);
	else if (*why_skipped(&now->line->status))
		strcpy(r->why, why_skipped(&now->line->status));
	pthread_mutex_unlock(&r->lock);
}

static void set_wait(struct reporter *r, const char *reason, bool is_refused)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	snprintf(r->waits, sizeof(r->waits), "%s", reason);
	r->is_refused = is_refused;
	r->source[0] = '\0';
	pthread_mutex_unlock(&r->lock);
}

void reporter_wait(struct reporter *r, const char *reason)
{
	set_wait(r, reason, false);
}

void reporter_wait_for_access(struct reporter *r, const char *reason)
{
	set_wait(r, reason, true);
}
