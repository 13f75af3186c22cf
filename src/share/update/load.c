/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads the missing files of a list: the small ones side by side, then the large ones in order.
 * All go through one line (download/release.h). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "session/connect.h"
#include "share/fetch/agent_client.h"
#include "share/fetch/growing.h"
#include "share/local/local_service.h"
#include "share/peers/peer_tls.h"
#include "share/update/old_files.h"
#include "share/update/update_impl.h"
#include "sys/clock.h"
#include "sys/fd.h"

/* After so many small files in a row have each taken this long to fail, the remaining small files
 * are given up. */
#define SLOW_FAILURES   5
#define SLOW_FAILURE_MS 1000

/* One attempt to download all missing files. */
struct loader {
	struct update *update;
	struct release_line line;
	struct agent_client agent; /* reports the line's status */
	char token[PATH_MAX];      /* see make_token(); "": there is none */
	struct old_files old;
	struct growing growing;
	const struct item *growing_item; /* for which that was begun; or NULL */
	/* If it is for a sample (wait.h): that has the missing files in this range of items. */
	const struct item *from, *to;
};

/* Whether this attempt tries to get the item's group. */
static bool is_due(const struct loader *l, struct item *it)
{
	return item_first_wanted(it) && (!l->to || (it >= l->from && it < l->to)) &&
	       !update_lacks_privacy(l->update, it);
}

static void on_note(void *arg, const char *line)
{
	const struct loader *l = arg;

	fetcher_note(l->update->fetcher, "%s", line);
}

static void give_up_all(struct item *first, const struct fault *f)
{
	for (struct item *it = first; it; it = it->twin)
		if (item_is_wanted(it))
			item_give_up(it, f);
}

/* ---- The line ---- */

/* A file's turn in the line. The small files come first, then the large ones, and then those that
 * have failed as small ones. */
static uint64_t step_of(const struct update *u, const struct item *it, unsigned round)
{
	return 1 + round * u->sums->count + (size_t)(it - u->items);
}

/* dht share takes a release as it takes a file, by a partial file that is named after its key. */
static bool make_token(struct loader *l)
{
	struct update *u = l->update;
	char path[DEST_PATH_MAX];

	part_name_format(path, sizeof(path), HIDDEN_STAGE "/", PART_DOWNLOAD, l->line.key, 0);
	if (snprintf(l->token, PATH_MAX, "%s/%s", u->target->path, path) >= PATH_MAX) {
		l->token[0] = '\0';
		return false;
	}
	int fd = dest_folder_create(u->target, path, &(struct dest_access){});
	fd_close(fd);
	return true;
}

static void leave_line(struct loader *l, bool is_whole)
{
	struct update *u = l->update;

	release_end(&u->fetcher->fetch.download, is_whole);
	agent_client_close(&l->agent);
	if (l->token[0])
		(void)dest_folder_remove(u->target, l->token + strlen(u->target->path) + 1);
	l->token[0] = '\0';
}

static void join_line(struct loader *l)
{
	struct update *u = l->update;
	struct release_line *line = &l->line;
	struct download *d = &u->fetcher->fetch.download;
	const struct item *last = NULL;
	bool has_sizes = true, is_guest = peer_tls_is_guest(); /* a guest gets no private file */

	*line = (struct release_line){.outlet = agent_client_outlet(&l->agent), .step = 1};
	l->agent = (struct agent_client){
		.part = l->token, .sha256 = line->key, .fd = -1, .is_public = true};
	for (struct item *it = u->items; it < u->items + u->count; it++) {
		uint64_t size = it->entry->size == SUMS_NO_SIZE ? 0 : it->entry->size;
		if (!sums_is_file(it->entry) || it->ordinal > 0)
			continue;
		has_sizes = has_sizes && it->entry->size != SUMS_NO_SIZE;
		line->total += size;
		if (item_first_wanted(it) && !update_is_public(u, it))
			l->agent.is_public = is_guest;
		if (!item_first_wanted(it))
			line->had += size;
		else if (!last || it->batched == SMALL_LARGE || last->batched != SMALL_LARGE)
			last = it;
	}
	line_release_key(u->sha256, line->key);
	if (!last || !d->lookup || u->fetcher->fetch.unanswered || u->fault->status != 0 ||
		(has_sizes && line->total - line->had < LINE_BYTES_MIN) || !make_token(l))
		return;
	line->total = has_sizes ? line->total : 0;
	/* A machine that has the list, or the file that comes last, probably has all. */
	release_begin(d, line, u->sha256);
	if (!d->release && d->error == 0 && d->answer.count == 0) {
		agent_client_close(&l->agent);
		release_begin(d, line, last->entry->sha256);
	}
	u->fetcher->fetch.unanswered = d->error;
	d->was_answered = d->was_answered || d->error == 0;
	if (!d->release)
		agent_client_close(&l->agent);
}

/* ---- The files ---- */

static void on_grow(
	void *arg, const struct small_file *job, const uint8_t *data, size_t len, size_t total)
{
	struct loader *l = arg;
	const struct item *it = item_first_wanted(job->arg);
	char staged[DEST_PATH_MAX];

	if (it && !l->growing_item && l->agent.fd >= 0) {
		const struct dest_access access = update_access(l->update, it);
		item_staged_path(it, staged);
		growing_begin(&l->growing, l->update->target, staged, &access, total,
			update_is_public(l->update, it));
		l->growing_item = it;
	}
	growing_extend(&l->growing, data, len);
}

static void on_growth_end(void *arg)
{
	struct loader *l = arg;

	growing_cancel(&l->growing);
	l->growing_item = NULL;
}

/* Makes the item's file of its verified bytes. Another program may have opened or linked the file
 * that has grown. It then fails its check, and is made anew. */
static void write_small(struct loader *l, struct item *it, const void *data, size_t len)
{
	struct stamp stamp;

	if (it == l->growing_item && growing_finish(&l->growing, data, len, &stamp))
		(void)update_arrived(l->update, it, stamp);
	if (it->state == ITEM_STAGED && !it->code)
		(void)update_check_staged(l->update, it);
	if (item_is_wanted(it))
		update_write(l->update, it, data, len);
}

static bool on_small(void *arg, const struct small_file *job, const void *data, size_t len,
	const struct addr *from)
{
	struct loader *l = arg;
	struct update *u = l->update;
	struct item *first = job->arg;
	char at[ADDR_TEXT_MAX], path[DEST_PATH_MAX], whole[PATH_MAX];

	assert(first);
	for (struct item *it = first; it && u->fault->status == 0; it = it->twin) {
		if (!item_is_wanted(it))
			continue;
		write_small(l, it, data, len);
		if (it->state == ITEM_MISSING)
			continue;
		const char *name = item_path(it, path);
		/* A guest's line is public, and the guest may have been admitted since it began. */
		if (!l->agent.is_public || update_is_public(u, first))
			agent_client_arrived(&l->agent, job->sha256, name, &it->seen);
		if (snprintf(whole, sizeof(whole), "%s/%s", u->target->path, name) < PATH_MAX)
			fetch_observe(&u->fetcher->fetch, NULL, whole);
	}
	u->fetcher->bytes += len;
	addr_format(from, at);
	fetcher_report(u->fetcher, 0, at);
	progress_bar_show(&u->fetcher->bar, &(struct fetch_progress){first->entry->name,
						    u->fetcher->bytes, u->fetcher->total, at});
	return u->fault->status == 0;
}

static void on_progress(void *arg, uint64_t bytes, const struct addr *from)
{
	const struct loader *l = arg;
	char at[ADDR_TEXT_MAX];

	addr_format(from, at);
	fetcher_report(l->update->fetcher, bytes, at);
}

static void give_up_unannounced(struct item *first)
{
	struct fault f = {};

	fetch_nobody_fault(&(struct lookup_answer){}, first->entry->sha256, &f);
	give_up_all(first, &f);
}

static struct small_file job_for(struct loader *l, struct item *first)
{
	const struct item *it = item_first_wanted(first);

	return (struct small_file){.sha256 = first->entry->sha256,
		.arg = first,
		.size = first->entry->size,
		.step = step_of(l->update, first, 0),
		.old = old_files_find(&l->old, it),
		.privacy = old_files_privacy(&l->old, it) + (first->privacy == COPIES_PRIVATE)};
}

static void fetch_small(struct loader *l)
{
	struct update *u = l->update;
	struct fetch *fetch = &u->fetcher->fetch;
	struct small_files_conf conf = {
		NULL, &fetch->download, on_small, on_progress, on_note, on_grow, on_growth_end, l};
	struct small_file *jobs = calloc(u->count + 1, sizeof(*jobs));
	size_t start = (size_t)(clock_ms() * 2654435761U + (uint64_t)getpid() * 40503U), count = 0;
	int err = jobs ? 0 : DHT_ERR_MEMORY;

	/* Outside a line, machines start at different files, and so can help each other. */
	start = conf.download->release ? 0 : start;
	for (size_t i = 0; jobs && i < u->count; i++) {
		struct item *it = &u->items[(start % u->count + i) % u->count];
		if (is_due(l, it) && it->batched != SMALL_LARGE)
			jobs[count++] = job_for(l, it);
	}
	if (count > 0 && (!conf.download->lookup || fetch->unanswered)) {
		err = fetch->unanswered;
	} else if (count > 0 && (fetch->session->dht || connect_open(fetch->session) == 0)) {
		conf.dht = fetch->session->dht;
		progress_bar_show(&u->fetcher->bar, &(struct fetch_progress){.name = ""});
		err = small_files_fetch(&conf, jobs, count);
		fetch->download.was_answered |= err == 0 || u->fetcher->bytes > 0;
	}
	for (size_t i = 0; i < count; i++) {
		struct item *first = jobs[i].arg;
		if ((first->batched = jobs[i].result) == SMALL_NOBODY)
			give_up_unannounced(first);
	}
	free(jobs);
	if (err != 0)
		connect_fault(fetch->session, err);
}

/* Downloads one file with fetch_file(), which retries and fails over. On failure, *f has the
 * error. */
static void fetch_one(struct loader *l, struct item *first, struct fault *f)
{
	struct update *u = l->update;
	struct fetch *fetch = &u->fetcher->fetch;
	struct dht_hash hash = item_hash(first);
	struct dest_access access;
	const char *path = fetch->dest.name;
	struct item *it;

	while (u->fault->status == 0 && (it = item_first_wanted(first))) {
		int error = update_prepare(u, it, &access);
		if (error != 0) {
			update_write_failed(u, it, error);
			continue;
		}
		u->fetcher->loading = it->entry->name;
		const struct fetch_order order = {&hash, path, .access = &access, .has_mode = true,
			.is_public = update_is_public(u, it),
			.listed_size = it->entry->size == SUMS_NO_SIZE ? 0 : it->entry->size,
			.old = old_files_find(&l->old, it)};
		reporter_begin(fetch->reporter, REPORTER_FILE, hash.bytes, path);
		int status = fetch_file(fetch, &order);
		reporter_end(fetch->reporter, REPORTER_FILE, u->fault, !fetch->unanswered);
		dest_close(&fetch->dest);
		if (status != 0) {
			if (!fetch->unanswered) {
				*f = *u->fault;
				*u->fault = (struct fault){};
				give_up_all(first, f);
			}
			return;
		}
		uint64_t size = update_arrived(u, it, fetch->stamp);
		*(fetch->is_reused ? &u->reused : &u->fetcher->bytes) += size;
		l->line.had += size;
		update_reuse_one(u, first);
	}
}

static void fetch_rest(struct loader *l, enum small_files_result which)
{
	struct update *u = l->update;
	unsigned failures = 0;
	struct fault f = {};

	for (struct item *it = u->items; it < u->items + u->count && u->fault->status == 0; it++) {
		if (!is_due(l, it) || it->batched != which)
			continue;
		if (which == SMALL_LEFT && failures >= SLOW_FAILURES) {
			give_up_all(it, &(struct fault){EXIT_FAILED, "undelivered",
						.message = "its providers have failed too often"});
			continue;
		}
		uint64_t begun_ms = clock_ms();
		f.status = 0;
		l->line.step = step_of(u, it, which == SMALL_LARGE ? 1 : 2);
		fetch_one(l, it, &f);
		failures = f.status ? failures + (clock_ms() - begun_ms >= SLOW_FAILURE_MS) : 0;
	}
}

/* Gives the group up unless a machine proves that it has the file. own: this machine's dht share,
 * which may have it only under a name that the update replaces. */
static bool find_provider(struct update *u, struct item *first, const struct addr *own)
{
	struct fetch *fetch = &u->fetcher->fetch;
	const struct lookup_wish wish = {first->entry->sha256, .patient = true, .except = own,
		.except_count = own->port != 0, .proof_ms = sources_patient.late_ms};
	struct lookup_answer answer = {};
	struct fault f = {};

	if (!fetch->unanswered)
		fetch->unanswered = lookup_wait(fetch->download.lookup, &wish, &answer);
	if (fetch->unanswered)
		connect_fault(fetch->session, fetch->unanswered);
	if (answer.count > 0 && update_lacks_privacy(u, first))
		first->privacy = !answer.is_private || fetch_has_public_copy(fetch, wish.sha256)
		                         ? COPIES_PUBLIC
		                         : COPIES_PRIVATE;
	if (fetch->unanswered || answer.count > 0)
		return answer.count > 0;
	fetch_nobody_fault(&answer, first->entry->sha256, &f);
	give_up_all(first, &f);
	return false;
}

static void forget_failures(struct item *first)
{
	do
		first->code = first->may_come ? NULL : first->code;
	while ((first = first->twin));
}

/* Returns whether to try again. */
static bool await_files(struct update *u, const struct wait_files *missing, uint64_t idle_ms)
{
	struct fetch_wait *w = &u->fetcher->await;

	return u->fault->status ? wait_for_servers(w) : wait_more(w, missing, idle_ms);
}

bool update_await_providers(struct update *u)
{
	const struct addr own = local_service_find(u->target->path).at;
	struct dht_hash hashes[WAIT_SAMPLE];
	struct wait_files missing;
	uint64_t begun_ms;

	do {
		begun_ms = clock_ms();
		missing = (struct wait_files){.hashes = hashes};
		for (struct item *it = u->items; it < u->items + u->count; it++) {
			if (!item_first_wanted(it))
				continue;
			forget_failures(it);
			if (update_is_at_hand(u, it) || find_provider(u, it, &own))
				continue;
			missing.is_sample = missing.count == WAIT_SAMPLE;
			if (!missing.is_sample)
				hashes[missing.count++] = item_hash(it);
			else if (u->fetcher->await.left_ms > 0)
				break;
		}
	} while (missing.count > 0 && await_files(u, &missing, clock_ms() - begun_ms + 1));
	return missing.count == 0;
}

/* Lists the files to wait for. Each sample begins where the last one has ended. */
static struct wait_files find_missing(struct loader *l, struct dht_hash hashes[static WAIT_HASHES])
{
	struct update *u = l->update;
	struct item *it, *end = u->items + u->count;
	const struct item *next = NULL;
	size_t count = 0;

	for (it = u->items; it < end; it++) {
		if (!item_first_wanted(it))
			continue;
		count++;
		if (!next && l->to && it >= l->to)
			next = it;
	}
	struct wait_files missing = {hashes, .is_sample = count > WAIT_HASHES};
	l->from = missing.is_sample && next ? next : u->items;
	count = missing.is_sample ? WAIT_SAMPLE : count;
	for (it = u->items; it < end && missing.count < count; it++)
		if (it >= l->from && item_first_wanted(it))
			hashes[missing.count++] = item_hash(it);
	l->to = missing.is_sample ? it : NULL;
	return missing;
}

/* A file is not downloaded until it is known whether it is private. */
static void learn_privacy(const struct loader *l)
{
	struct update *u = l->update;
	const size_t from = l->to ? (size_t)(l->from - u->items) : 0;
	const size_t to = l->to ? (size_t)(l->to - u->items) : u->count;

	update_ask_privacy(u, from, to);
	for (struct item *it = u->items + from; it < u->items + to && u->fault->status == 0; it++)
		if (update_lacks_privacy(u, it) && it->privacy == COPIES_NOWHERE &&
			!u->fetcher->fetch.unanswered)
			give_up_unannounced(it);
		else if (update_lacks_privacy(u, it))
			(void)find_provider(u, it, &(struct addr){});
}

/* A sample needs no line: if a file of it arrives, an attempt for all files follows. */
static void load_files(struct loader *l)
{
	learn_privacy(l);
	if (!l->to)
		join_line(l);
	old_files_init(&l->old, l->update);
	fetch_small(l);
	fetch_rest(l, SMALL_LARGE);
	fetch_rest(l, SMALL_LEFT);
	old_files_fini(&l->old);
	fetcher_wipe(l->update->fetcher);
}

void update_load(struct update *u)
{
	struct loader l = {.update = u};
	struct dht_hash hashes[WAIT_HASHES];

	for (;;) {
		update_claim(u);
		uint64_t begun_ms = clock_ms();
		size_t before = u->arrived;

		load_files(&l);
		if (l.to && u->arrived > before) {
			l.to = NULL;
			load_files(&l);
		}
		const struct wait_files missing = find_missing(&l, hashes);
		leave_line(&l, missing.count == 0);
		if (missing.count == 0)
			return;
		/* Other fetches of this list must not have to wait as long as this one may. */
		reuse_release(&u->reuse, u->target->top, ".");
		bool was_cut_short = u->fault->status != 0;
		if (!await_files(u, &missing, u->arrived > before ? 0 : clock_ms() - begun_ms + 1))
			return;
		if (was_cut_short || u->fetcher->await.left_ms == 0)
			l.to = NULL;
	}
}
