/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads the missing files of a list: the small ones side by side, then the large ones in order.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/fetch/list_impl.h"
#include "sys/clock.h"
#include "tools/dht/connect.h"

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

static bool on_small(void *arg, const struct small_file *job, const void *data, size_t len,
	const struct addr *from)
{
	struct release *r = arg;
	struct item *first = job->arg;
	char at[ADDR_TEXT_MAX];

	for (struct item *it = first; it && r->fault->status == 0; it = it->twin)
		if (list_is_wanted(it))
			list_write(r, it, data, len);
	r->bytes += len;
	addr_format(from, at);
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
	struct dht_hash hash = hash_of(first->entry);
	char text[HASH_TEXT_MAX];
	struct fault f = {0};

	first->batched = result;
	if (result != SMALL_NOBODY)
		return;
	dht_hash_format(&hash, text);
	fault_set(&f, EXIT_NOT_FOUND, "nobody", NULL, "nobody has %s", text);
	give_up_all(first, &f);
}

static void fetch_small(struct release *r)
{
	struct small_files_conf conf = {
		NULL, r->fetch.download.lookup, &r->fetch.download.limit, on_small, on_note, r};
	struct small_file *jobs = calloc(r->count + 1, sizeof(*jobs));
	size_t start = (size_t)(clock_ms() * 2654435761U + (uint64_t)getpid() * 40503U), count = 0;
	int err = jobs ? 0 : DHT_ERR_MEMORY;

	for (size_t i = 0; jobs && i < r->count; i++) {
		struct item *it = &r->items[(start % r->count + i) % r->count];
		if (list_first_wanted(it) && it->batched != SMALL_LARGE)
			jobs[count++] = (struct small_file){it->entry->sha256, it, SMALL_LEFT};
	}
	if (count > 0 && !conf.lookup) {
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

/* Downloads one file with the fetch, which retries and fails over. On failure, *f has the
 * error. */
static void fetch_one(struct release *r, struct item *first, struct fault *f)
{
	struct dht_hash hash = hash_of(first->entry);
	struct dest_access access;
	char path[PATH_MAX];
	struct stat st;
	struct item *it;

	while (r->fault->status == 0 && (it = list_first_wanted(first))) {
		int error = list_prepare(r, it, path, &access);
		if (error != 0) {
			list_write_failed(r, it, error);
			continue;
		}
		r->current = it;
		r->fetch.dest.access = &access;
		int status = fetch_file(&r->fetch, &hash, path, NULL);
		r->fetch.dest.access = NULL;
		if (status != 0) {
			if (!r->fetch.unanswered) {
				*f = *r->fault;
				*r->fault = (struct fault){0};
				give_up_all(first, f);
			}
			return;
		}
		if (stat(path, &st) == 0)
			*(r->fetch.is_reused ? &r->reused : &r->bytes) += (uint64_t)st.st_size;
		list_arrived(r, it);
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
			give_up_all(it, &(struct fault){EXIT_FAILED, "undelivered", false,
						"its providers have failed too often", ""});
			continue;
		}
		uint64_t begun_ms = clock_ms();
		f.status = 0;
		fetch_one(r, it, &f);
		failures = f.status ? failures + (clock_ms() - begun_ms >= SLOW_FAILURE_MS) : 0;
	}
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

		fetch_small(r);
		fetch_rest(r, SMALL_LARGE);
		fetch_rest(r, SMALL_LEFT);
		list_wipe(r);
		missing = 0;
		for (size_t i = 0; i < r->count; i++)
			if (list_first_wanted(&r->items[i]) && missing++ < WAIT_HASHES)
				hashes[missing - 1] = hash_of(r->items[i].entry);
		idle_ms = r->arrived > before ? 0 : clock_ms() - begun_ms + 1;
		/* Other fetches of this list must not have to wait as long as this one may. */
		if (missing > 0)
			reuse_release(&r->reuse, r->target.path);
	} while (
		missing > 0 && (r->fault->status ? wait_for_servers(&r->await)
						 : wait_more(&r->await, hashes, missing, idle_ms)));
}
