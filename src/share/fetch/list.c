/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/list.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/sha256.h"
#include "share/fetch/wait.h"
#include "share/fetch/progress.h"
#include "share/fetch/small_files.h"
#include "share/fetch/target.h"
#include "sys/clock.h"
#include "sys/text_json.h"
#include "tools/common/text.h"
#include "tools/common/waiting.h"
#include "tools/dht/connect.h"

/* After so many small files in a row have each taken this long to fail, the remaining small files
 * are given up. */
#define SLOW_FAILURES   5
#define SLOW_FAILURE_MS 1000

/* An entry of the list. */
struct item {
	const struct sums_entry *entry;
	struct item *twin; /* the next file with the same hash */
	bool is_first;     /* the first of the files with this hash */
	bool is_there;
	enum small_files_result batched;
	const char *code; /* the error code if it could not be fetched, or NULL */
	char *why;
	bool may_come; /* --wait may still bring it */
};

struct release {
	const struct list_conf *conf;
	struct session *session;
	struct fault *fault; /* the session's error; if it stays set, the whole fetch ends */
	struct fetch fetch;
	struct fetch_wait await;
	struct progress_bar bar;
	struct progress reading;
	struct target target;
	struct sums sums;
	struct sums_entry own;   /* the entry for the list itself, if it was fetched by its hash */
	char own_path[PATH_MAX]; /* its temporary path until the final rename; "": none */
	struct item *items;
	size_t count;
	const struct item *current; /* the file that the fetch is downloading */
	size_t files, fetched;
	uint64_t bytes, total; /* bytes downloaded, and to download in all (0: not known) */
};

/* ---- Progress and messages ---- */

static void wipe(struct release *r)
{
	progress_bar_show(&r->bar, NULL);
	progress_end(&r->reading);
}

static void on_note(void *arg, const char *line)
{
	struct release *r = arg;

	wipe(r);
	console_note(&r->session->console, "%s", line);
}

static void on_reading(void *arg, const char *name, uint64_t done, uint64_t total)
{
	struct release *r = arg;
	const char *slash = strrchr(name, '/');
	char label[40];

	if (!progress_is_due(&r->reading))
		return;
	progress_bar_show(&r->bar, NULL);
	snprintf(label, sizeof(label), "reading %s", slash ? slash + 1 : name);
	text_clean(label, true);
	r->reading.label = label;
	progress_bytes(&r->reading, done, total);
	r->reading.label = "";
}

/* Shows the progress of the whole list if the list has sizes, and otherwise of the current file. */
static void on_progress(void *arg, const struct fetch_progress *p)
{
	struct release *r = arg;
	struct fetch_progress all;

	if (!p) {
		wipe(r);
		return;
	}
	all = *p;
	all.name = r->current ? r->current->entry->name : SUMS_NAME;
	if (r->total > 0) {
		all.bytes += r->bytes;
		all.total = r->total;
	}
	progress_bar_show(&r->bar, &all);
}

/* ---- Failures ---- */

static void give_up(struct item *it, const struct fault *f)
{
	free(it->why);
	if (asprintf(&it->why, "%s%s%s", f->message, f->hint[0] ? ": " : "", f->hint) < 0)
		it->why = NULL;
	it->code = f->code;
	it->may_come = wait_may_help(f);
}

static bool is_wanted(const struct item *it)
{
	return sums_is_file(it->entry) && !it->is_there && (!it->code || it->may_come);
}

static void give_up_all(struct item *first, const struct fault *f)
{
	for (struct item *it = first; it; it = it->twin)
		if (is_wanted(it))
			give_up(it, f);
}

/* Records the result of writing an entry. A full disk ends the whole fetch. */
static void settle(struct release *r, struct item *it, int error)
{
	struct fault f = {0};

	it->is_there = error == 0;
	r->fetched += it->is_there && sums_is_file(it->entry);
	if (error == 0)
		return;
	fault_set(error == ENOSPC || error == EDQUOT ? r->fault : &f, EXIT_FAILED, "file", NULL,
		"cannot write %s/%s: %s", r->target.path, it->entry->name,
		error == ELOOP ? "a symbolic link is in the way" : strerror(error));
	give_up(it, f.status ? &f : r->fault);
}

/* ---- Files ---- */

/* If `it` is the first of a group of identical files, returns the group's file to download.
 * Otherwise returns NULL. */
static struct item *first_wanted(struct item *it)
{
	struct item *first = it->is_first ? it : NULL;

	while (first && !is_wanted(first))
		first = first->twin;
	return first;
}

/* If one of a group of identical files exists, copies it to the missing ones. */
static void copy_twins(struct release *r, struct item *first)
{
	const struct item *source = first;

	while (source && !source->is_there)
		source = source->twin;
	for (struct item *it = first; source && it && r->fault->status == 0; it = it->twin)
		if (is_wanted(it))
			settle(r, it, target_copy(&r->target, it->entry, source->entry));
}

static void write_twins(struct release *r, struct item *first, const void *data, size_t len)
{
	for (struct item *it = first; it && r->fault->status == 0; it = it->twin)
		if (is_wanted(it))
			settle(r, it, target_write(&r->target, it->entry, data, len));
}

static bool on_small(void *arg, const struct small_file *job, const void *data, size_t len,
	const struct addr *from)
{
	struct release *r = arg;
	struct item *first = job->arg;
	char at[ADDR_TEXT_MAX];

	write_twins(r, first, data, len);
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
	struct small_files_conf conf = {NULL, r->conf->near, r->fetch.download.lookup,
		&r->fetch.download.limit, on_small, on_note, r};
	struct small_file *jobs = calloc(r->count + 1, sizeof(*jobs));
	size_t start = (size_t)(clock_ms() * 2654435761U + (uint64_t)getpid() * 40503U), count = 0;
	int err = jobs ? 0 : DHT_ERR_MEMORY;

	for (size_t i = 0; jobs && i < r->count; i++) {
		struct item *it = &r->items[(start % r->count + i) % r->count];
		if (first_wanted(it) && it->batched != SMALL_LARGE)
			jobs[count++] = (struct small_file){it->entry->sha256, it, SMALL_LEFT};
	}
	if (count > 0 && !conf.lookup)
		err = r->fetch.unanswered;
	else if (count > 0 && (r->session->dht || connect_open(r->session) == 0)) {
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
	char path[PATH_MAX];
	struct stat st;
	struct item *it;

	while (r->fault->status == 0 && (it = first_wanted(first))) {
		int error = target_stage(&r->target, it->entry, path);
		r->current = it;
		if (error == 0 && fetch_file(&r->fetch, &hash, path, NULL) != 0) {
			if (!r->fetch.unanswered) {
				*f = *r->fault;
				*r->fault = (struct fault){0};
				give_up_all(first, f);
			}
			return;
		}
		if (error == 0) {
			r->bytes += stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
			error = target_commit(&r->target, it->entry);
		}
		settle(r, it, error);
		copy_twins(r, first);
	}
}

static void fetch_rest(struct release *r, enum small_files_result which)
{
	unsigned failures = 0;
	struct fault f = {0};

	for (struct item *it = r->items; it < r->items + r->count && r->fault->status == 0; it++) {
		if (!first_wanted(it) || it->batched != which)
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

/* Fetches all files, and retries the missing ones while --wait allows. */
static void fetch_files(struct release *r)
{
	struct dht_hash hashes[WAIT_HASHES];
	uint64_t idle_ms;
	size_t missing;

	do {
		uint64_t begun_ms = clock_ms();
		size_t before = r->fetched;

		fetch_small(r);
		fetch_rest(r, SMALL_LARGE);
		fetch_rest(r, SMALL_LEFT);
		wipe(r);
		missing = 0;
		for (size_t i = 0; i < r->count; i++)
			if (first_wanted(&r->items[i]) && missing++ < WAIT_HASHES)
				hashes[missing - 1] = hash_of(r->items[i].entry);
		idle_ms = r->fetched > before ? 0 : clock_ms() - begun_ms + 1;
	} while (
		missing > 0 && (r->fault->status ? wait_for_servers(&r->await)
						 : wait_more(&r->await, hashes, missing, idle_ms)));
}

/* ---- Before the downloads ---- */

static int by_hash(const void *a, const void *b)
{
	const struct item *x = *(struct item *const *)a, *y = *(struct item *const *)b;
	int order = memcmp(x->entry->sha256, y->entry->sha256, sizeof(x->entry->sha256));

	return order ? order : (x > y) - (x < y);
}

/* Makes the items, and links those with equal hashes. */
static int make_items(struct release *r)
{
	struct item **files = calloc(r->sums.count + 1, sizeof(struct item *));

	r->items = calloc(r->sums.count + 1, sizeof(*r->items));
	if (!files || !r->items) {
		free(files);
		fault_set(r->fault, EXIT_FAILED, "memory", NULL, "out of memory for the list");
		return EXIT_FAILED;
	}
	for (size_t i = 0; i < r->sums.count; i++) {
		const struct sums_entry *e = &r->sums.entries[i];
		bool is_large = e->size >= SMALL_FILE_MAX && e->size != SUMS_NO_SIZE;
		if (r->conf->hash && strcmp(e->name, SUMS_NAME) == 0)
			continue; /* a list cannot contain its own hash */
		r->items[r->count] = (struct item){
			e, .batched = is_large ? SMALL_LARGE : SMALL_LEFT};
		if (sums_is_file(e))
			files[r->files++] = &r->items[r->count];
		r->count++;
	}
	qsort(files, r->files, sizeof(struct item *), by_hash);
	for (size_t i = 0; i < r->files; i++) {
		files[i]->is_first = i == 0 || memcmp(files[i - 1]->entry->sha256,
						       files[i]->entry->sha256, 32) != 0;
		if (!files[i]->is_first)
			files[i - 1]->twin = files[i];
	}
	free(files);
	return 0;
}

/* Finds the files that need no download, and adds up the sizes of the others. */
static void use_what_is_here(struct release *r)
{
	struct sha256_ctx state;
	uint8_t empty[32];
	bool has_sizes = true;

	sha256_init(&state);
	sha256_result(&state, empty);
	for (struct item *it = r->items; it < r->items + r->count; it++)
		it->is_there = sums_is_file(it->entry) && target_has(&r->target, it->entry);
	for (struct item *it = r->items; it < r->items + r->count; it++) {
		if (it->is_first && memcmp(it->entry->sha256, empty, sizeof(empty)) == 0)
			write_twins(r, it, "", 0);
		else if (it->is_first)
			copy_twins(r, it);
		if (first_wanted(it)) {
			has_sizes = has_sizes && it->entry->size != SUMS_NO_SIZE;
			r->total += it->entry->size;
		}
	}
	r->total = has_sizes ? r->total : 0;
	wipe(r);
}

static int read_list(struct release *r, const char *path, const char *source)
{
	int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return fault_set(r->fault, fault_file_status(errno), "unreadable", NULL,
			"%s cannot be read: %s", source, strerror(errno));
	waiting_for_input(fd, "a list");
	int status = sums_read(&r->sums, fd, source, r->fault);
	waiting_end();
	close(fd);
	return status;
}

static int folder_fault(struct release *r, int error)
{
	return fault_set(r->fault, fault_file_status(error), "file", NULL, "cannot write to %s: %s",
		r->conf->folder, strerror(error));
}

static int fetch_list(struct release *r)
{
	static char name[] = SUMS_NAME;
	char path[PATH_MAX];

	r->own = (struct sums_entry){.name = name, .size = SUMS_NO_SIZE};
	memcpy(r->own.sha256, r->conf->hash->bytes, sizeof(r->own.sha256));
	int error = target_stage(&r->target, &r->own, path);
	if (error != 0)
		return folder_fault(r, error);
	if (target_has(&r->target, &r->own)) {
		snprintf(path, sizeof(path), "%s/" SUMS_NAME, r->target.path);
	} else {
		if (wait_fetch(&r->await, r->conf->hash, path, r->conf->url) != 0)
			return r->fault->status;
		strcpy(r->own_path, path);
	}
	return read_list(r, path, "the list");
}

static int open_folder(struct release *r)
{
	int error = target_open(&r->target, r->conf->folder);

	if (error != 0)
		return folder_fault(r, error);
	r->target.reading = on_reading;
	r->target.arg = r;
	if (!target_lock(&r->target, false)) {
		console_note(&r->session->console, "%s is in use by another dht fetch: waiting",
			r->conf->folder);
		target_lock(&r->target, true);
	}
	return 0;
}

/* ---- After the downloads ---- */

/* Prints a message for each missing entry, and returns them as an array for the JSON output. */
static json_t *tell_missing(const struct release *r, size_t *count)
{
	const struct console *c = &r->session->console;
	json_t *list = json_array();

	for (const struct item *it = r->items; it < r->items + r->count; it++) {
		const char *why = it->why ? it->why : "out of memory";
		if (it->is_there)
			continue;
		++*count;
		console_note(c, "%s is missing: %s", it->entry->name, why);
		if (console_json(c))
			json_array_append_new(
				list, json_pack("{s:o, s:{s:s?, s:o}}", "file",
					      text_json(it->entry->name), "error", "code", it->code,
					      "message", text_json(why)));
	}
	return list;
}

static int finish(struct release *r)
{
	struct console *c = &r->session->console;
	char bytes[TEXT_DURATION_MAX];
	size_t missing = 0, there = 0;

	for (struct item *it = r->items; it < r->items + r->count; it++) {
		if (!sums_is_file(it->entry))
			settle(r, it, target_make(&r->target, it->entry));
		there += it->is_there && sums_is_file(it->entry);
	}
	int error = r->fetched > 0 || r->own_path[0] ? target_sync(&r->target) : 0;
	json_t *list = tell_missing(r, &missing);
	if (error == 0 && missing == 0 && r->own_path[0]) {
		error = target_commit(&r->target, &r->own);
		(void)fsync(r->target.top); /* not every file system can sync a folder */
	}
	if (error != 0 || r->fault->status != 0) {
		json_decref(list);
		return error ? folder_fault(r, error) : r->fault->status;
	}
	text_bytes(r->bytes, bytes);
	if (!console_json(c))
		console_line(c, "%s has %zu of %zu files: %zu new, %s downloaded", r->conf->folder,
			there, r->files, r->fetched, bytes);
	return render_document(c,
		json_pack("{s:I, s:I, s:I, s:o}", "files", (json_int_t)r->files, "new",
			(json_int_t)r->fetched, "bytes", (json_int_t)r->bytes, "missing", list),
		missing > 0 ? EXIT_PARTIAL : EXIT_DONE);
}

static int run_release(struct release *r)
{
	const char *list = r->conf->list;

	if (!r->conf->hash && read_list(r, list, strcmp(list, "-") ? list : "standard input") != 0)
		return r->fault->status;
	if (fetch_init(&r->fetch, r->conf->near) != 0 || open_folder(r) != 0 ||
		(r->conf->hash && fetch_list(r) != 0) || make_items(r) != 0)
		return r->fault->status;
	use_what_is_here(r);
	if (r->fault->status == 0)
		fetch_files(r);
	return r->fault->status ? r->fault->status : finish(r);
}

int list_fetch(struct session *s, const struct list_conf *conf)
{
	struct release *r = calloc(1, sizeof(*r));

	if (!r)
		return fault_set(&s->console.fault, EXIT_FAILED, "memory", NULL, "out of memory");
	r->conf = conf;
	r->session = s;
	r->fault = &s->console.fault;
	r->fetch = (struct fetch){
		.session = s, .progress = on_progress, .arg = r, .rate = conf->rate};
	r->await = (struct fetch_wait){.fetch = &r->fetch, .left_ms = conf->wait_ms};
	r->target.top = r->target.inner = -1;
	progress_start(&r->reading, "");
	int status = run_release(r);
	wipe(r);
	if (r->own_path[0])
		unlink(r->own_path);
	for (size_t i = 0; i < r->count; i++)
		free(r->items[i].why);
	free(r->items);
	sums_free(&r->sums);
	target_close(&r->target);
	fetch_fini(&r->fetch);
	free(r);
	return status;
}
