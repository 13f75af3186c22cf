/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads the missing files of a list: the small ones side by side, then the large ones in order.
 * All go through one line. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/fetch/list_impl.h"
#include "share/line/local_service.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "session/connect.h"

/* After so many small files in a row have each taken this long to fail, the remaining small files
 * are given up. */
#define SLOW_FAILURES   5
#define SLOW_FAILURE_MS 1000

static void on_note(void *arg, const char *line)
{
	list_note(arg, "%s", line);
}

static void give_up_all(struct item *first, const struct fault *f)
{
	for (struct item *it = first; it; it = it->twin)
		if (list_is_wanted(it))
			list_give_up(it, f);
}

/* ---- The line ---- */

/* A file's turn in the line. The small files come first, then the large ones, and then those that
 * have failed as small ones. */
static uint64_t step_of(const struct release *r, const struct item *it, unsigned round)
{
	return 1 + round * r->sums.count + (size_t)(it - r->items);
}

/* dht share takes a release as it takes a file, by a partial file that is named after its key. */
static bool make_token(struct release *r)
{
	char path[LIST_PATH_MAX];

	part_name_format(path, sizeof(path), HIDDEN_STAGE "/", PART_DOWNLOAD, r->line.key, 0);
	if (snprintf(r->agent_part, PATH_MAX, "%s/%s", r->target.path, path) >= PATH_MAX) {
		r->agent_part[0] = '\0';
		return false;
	}
	int fd = dest_folder_create(&r->target, path, &(struct dest_access){0});
	fd_close(fd);
	return true;
}

static void leave_line(struct release *r, bool is_whole)
{
	release_end(&r->fetch.download, is_whole);
	agent_client_close(&r->agent);
	if (r->agent_part[0])
		(void)dest_folder_remove(&r->target, r->agent_part + strlen(r->target.path) + 1);
	r->agent_part[0] = '\0';
}

static void join_line(struct release *r)
{
	struct release_line *line = &r->line;
	struct download *d = &r->fetch.download;
	const struct item *last = NULL;
	bool has_sizes = true;

	*line = (struct release_line){.outlet = agent_client_outlet(&r->agent), .step = 1};
	r->agent = (struct agent_client){.part = r->agent_part, .sha256 = line->key, .fd = -1};
	for (struct item *it = r->items; it < r->items + r->count; it++) {
		uint64_t size = it->entry->size == SUMS_NO_SIZE ? 0 : it->entry->size;
		if (!sums_is_file(it->entry) || it->ordinal > 0)
			continue;
		has_sizes = has_sizes && it->entry->size != SUMS_NO_SIZE;
		line->total += size;
		if (!list_first_wanted(it))
			line->had += size;
		else if (!last || it->batched == SMALL_LARGE || last->batched != SMALL_LARGE)
			last = it;
	}
	line_release_key(r->own_sha256, line->key);
	if (!last || !d->lookup || r->fetch.unanswered || r->fault->status != 0 ||
		(has_sizes && line->total - line->had < LINE_FILE_MIN) || !make_token(r))
		return;
	line->total = has_sizes ? line->total : 0;
	/* A machine that has the list, or the file that comes last, probably has all. */
	release_begin(d, line, r->own_sha256);
	if (!d->release && d->error == 0 && d->answer.count == 0) {
		agent_client_close(&r->agent);
		release_begin(d, line, last->entry->sha256);
	}
	r->fetch.unanswered = d->error;
	d->was_answered = d->was_answered || d->error == 0;
	if (!d->release)
		agent_client_close(&r->agent);
}

/* ---- The files ---- */

static bool on_small(void *arg, const struct small_file *job, const void *data, size_t len,
	const struct addr *from)
{
	struct release *r = arg;
	struct item *first = job->arg;
	char at[ADDR_TEXT_MAX], path[LIST_PATH_MAX], whole[PATH_MAX];

	assert(first);
	for (struct item *it = first; it && r->fault->status == 0; it = it->twin) {
		if (!list_is_wanted(it))
			continue;
		list_write(r, it, data, len);
		if (it->state == ITEM_MISSING)
			continue;
		const char *name = list_path(it, path);
		agent_client_arrived(&r->agent, job->sha256, name, &it->seen);
		if (snprintf(whole, sizeof(whole), "%s/%s", r->target.path, name) < PATH_MAX)
			fetch_observe(&r->fetch, NULL, whole);
	}
	r->bytes += len;
	addr_format(from, at);
	list_report(r, 0, at);
	progress_bar_show(
		&r->bar, &(struct fetch_progress){first->entry->name, r->bytes, r->total, at});
	return r->fault->status == 0;
}

static struct dht_hash hash_of(const struct sums_entry *e)
{
	struct dht_hash hash = {.len = sizeof(e->sha256)};

	memcpy(hash.bytes, e->sha256, sizeof(e->sha256));
	return hash;
}

static void note_batched(struct item *first, enum small_files_result result)
{
	struct fault f = {0};

	first->batched = result;
	if (result != SMALL_NOBODY)
		return;
	fetch_nobody_fault(&(struct lookup_answer){0}, first->entry->sha256, &f);
	give_up_all(first, &f);
}

static void fetch_small(struct release *r)
{
	struct small_files_conf conf = {NULL, &r->fetch.download, on_small, on_note, r};
	struct small_file *jobs = calloc(r->count + 1, sizeof(*jobs));
	size_t start = (size_t)(clock_ms() * 2654435761U + (uint64_t)getpid() * 40503U), count = 0;
	int err = jobs ? 0 : DHT_ERR_MEMORY;

	/* Outside a line, machines start at different files, and so can help each other. */
	start = conf.download->release ? 0 : start;
	for (size_t i = 0; jobs && i < r->count; i++) {
		struct item *it = &r->items[(start % r->count + i) % r->count];
		if (list_first_wanted(it) && it->batched != SMALL_LARGE)
			jobs[count++] = (struct small_file){it->entry->sha256, it, SMALL_LEFT,
				it->entry->size, step_of(r, it, 0)};
	}
	if (count > 0 && (!conf.download->lookup || r->fetch.unanswered)) {
		err = r->fetch.unanswered;
	} else if (count > 0 && (r->session->dht || connect_open(r->session) == 0)) {
		conf.dht = r->session->dht;
		progress_bar_show(&r->bar, &(struct fetch_progress){.name = ""});
		err = small_files_fetch(&conf, jobs, count);
		r->fetch.download.was_answered |= err == 0 || r->bytes > 0;
	}
	for (size_t i = 0; i < count; i++)
		note_batched(jobs[i].arg, jobs[i].result);
	free(jobs);
	if (err != 0)
		connect_fault(r->session, err);
}

/* Downloads one file with fetch_file(), which retries and fails over. On failure, *f has the
 * error. */
static void fetch_one(struct release *r, struct item *first, struct fault *f)
{
	struct dht_hash hash = hash_of(first->entry);
	struct dest_access access;
	const char *path = r->fetch.dest.name;
	struct item *it;

	while (r->fault->status == 0 && (it = list_first_wanted(first))) {
		int error = list_prepare(r, it, &access);
		if (error != 0) {
			list_write_failed(r, it, error);
			continue;
		}
		r->current = it;
		r->fetch.download.listed_size = it->entry->size == SUMS_NO_SIZE ? 0
		                                                                : it->entry->size;
		r->fetch.dest.access = &access;
		reporter_begin(r->fetch.reporter, REPORTER_FILE, hash.bytes, path);
		int status = fetch_file(&r->fetch, &hash, path, NULL);
		reporter_end(r->fetch.reporter, REPORTER_FILE, r->fault, !r->fetch.unanswered);
		r->fetch.dest.access = NULL;
		dest_close(&r->fetch.dest);
		r->fetch.download.listed_size = 0;
		if (status != 0) {
			if (!r->fetch.unanswered) {
				*f = *r->fault;
				*r->fault = (struct fault){0};
				give_up_all(first, f);
			}
			return;
		}
		uint64_t size = list_arrived(r, it, r->fetch.stamp);
		*(r->fetch.is_reused ? &r->reused : &r->bytes) += size;
		r->line.had += size;
		list_reuse_one(r, first);
	}
}

static void fetch_rest(struct release *r, enum small_files_result which)
{
	unsigned failures = 0;
	struct fault f = {0};

	for (struct item *it = r->items; it < r->items + r->count && r->fault->status == 0; it++) {
		if (!list_first_wanted(it) || it->batched != which)
			continue;
		if (which == SMALL_LEFT && failures >= SLOW_FAILURES) {
			give_up_all(it, &(struct fault){EXIT_FAILED, "undelivered",
						.message = "its providers have failed too often"});
			continue;
		}
		uint64_t begun_ms = clock_ms();
		f.status = 0;
		r->line.step = step_of(r, it, which == SMALL_LARGE ? 1 : 2);
		fetch_one(r, it, &f);
		failures = f.status ? failures + (clock_ms() - begun_ms >= SLOW_FAILURE_MS) : 0;
	}
}

/* Gives the group up unless a machine proves that it has the file. own: this machine's dht share,
 * which may have it only under a name that the update replaces. */
static bool find_provider(struct release *r, struct item *first, const struct addr *own)
{
	const struct lookup_wish wish = {
		first->entry->sha256, true, own, .except_count = own->port != 0};
	struct lookup_answer answer = {0};
	struct fault f = {0};

	if (!r->fetch.unanswered)
		r->fetch.unanswered = lookup_wait(r->fetch.download.lookup, &wish, &answer);
	if (r->fetch.unanswered)
		connect_fault(r->session, r->fetch.unanswered);
	if (r->fetch.unanswered || answer.count > 0)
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

bool list_await_providers(struct release *r)
{
	const struct addr own = local_service_find(r->target.path).at;
	struct dht_hash hashes[WAIT_HASHES];
	uint64_t begun_ms;
	size_t missing;

	do {
		begun_ms = clock_ms();
		missing = 0;
		for (struct item *it = r->items; it < r->items + r->count; it++) {
			if (!list_first_wanted(it))
				continue;
			forget_failures(it);
			if (!list_is_at_hand(r, it) && !find_provider(r, it, &own) &&
				missing++ < WAIT_HASHES)
				hashes[missing - 1] = hash_of(it->entry);
		}
	} while (missing > 0 && (r->fault->status ? wait_for_servers(&r->await)
						  : wait_more(&r->await, hashes, missing,
							    clock_ms() - begun_ms + 1)));
	return missing == 0;
}

void list_load(struct release *r)
{
	struct dht_hash hashes[WAIT_HASHES];
	uint64_t idle_ms;
	size_t missing;

	do {
		list_claim(r);
		uint64_t begun_ms = clock_ms();
		size_t before = r->arrived;

		join_line(r);
		fetch_small(r);
		fetch_rest(r, SMALL_LARGE);
		fetch_rest(r, SMALL_LEFT);
		list_wipe(r);
		missing = 0;
		for (size_t i = 0; i < r->count; i++)
			if (list_first_wanted(&r->items[i]) && missing++ < WAIT_HASHES)
				hashes[missing - 1] = hash_of(r->items[i].entry);
		leave_line(r, missing == 0);
		idle_ms = r->arrived > before ? 0 : clock_ms() - begun_ms + 1;
		/* Other fetches of this list must not have to wait as long as this one may. */
		if (missing > 0)
			reuse_release(&r->reuse, r->target.top, ".");
	} while (
		missing > 0 && (r->fault->status ? wait_for_servers(&r->await)
						 : wait_more(&r->await, hashes, missing, idle_ms)));
}
