/* SPDX-License-Identifier: BSD-2-Clause */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/fetch/list_impl.h"
#include "sys/clock.h"
#include "sys/text_json.h"
#include "cli/text.h"
#include "session/session.h"

#define LOCK_POLL_MS 100

/* ---- Progress and messages ---- */

void list_wipe(struct release *r)
{
	progress_bar_show(&r->bar, NULL);
	progress_end(&r->reading);
}

void list_note(struct release *r, const char *format, ...)
{
	char line[2 * PATH_MAX];
	va_list arguments;

	r->has_work = true;
	if (r->is_looking)
		return;
	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	list_wipe(r);
	console_note(&r->session->console, "%s", line);
}

static void on_reading(void *arg, uint64_t done, uint64_t total)
{
	struct release *r = arg;
	char label[40];

	if (!progress_is_due(&r->reading))
		return;
	progress_bar_show(&r->bar, NULL);
	snprintf(label, sizeof(label), "reading %s", dest_last_name(r->read_name));
	text_clean(label, true);
	r->reading.label = label;
	progress_bytes(&r->reading, done, total);
	r->reading.label = "";
}

struct file_reading list_reading(struct release *r, const char *path)
{
	r->read_name = path;
	return (struct file_reading){on_reading, r};
}

void list_report(struct release *r, uint64_t more, const char *from)
{
	uint64_t had = r->size > r->total ? r->size - r->total : 0;

	reporter_count(r->fetch.reporter, had + r->bytes + more, r->size, from);
}

/* Shows the progress of the whole list if the list has sizes, and otherwise of the current file. */
static void on_progress(void *arg, const struct fetch_progress *p)
{
	struct release *r = arg;
	struct fetch_progress all;

	if (!p) {
		list_wipe(r);
		return;
	}
	if (r->current)
		list_report(r, p->bytes, p->from);
	all = *p;
	all.name = r->current ? r->current->entry->name : SUMS_NAME;
	if (r->total > 0) {
		all.bytes += r->bytes;
		all.total = r->total;
	}
	progress_bar_show(&r->bar, &all);
}

/* ---- Items ---- */

bool list_is_wanted(const struct item *it)
{
	return sums_is_file(it->entry) && it->state == ITEM_MISSING && (!it->code || it->may_come);
}

bool list_has_changes(const struct release *r)
{
	for (const struct item *it = r->items; it < r->items + r->count; it++)
		if (it->change != ITEM_SAME)
			return true;
	return false;
}

struct item *list_first_wanted(struct item *it)
{
	struct item *first = it->ordinal == 0 ? it : NULL;

	while (first && !list_is_wanted(first))
		first = first->twin;
	return first;
}

struct item *list_find_hash(const struct release *r, const uint8_t sha256[static 32])
{
	size_t low = 0, high = r->files;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (memcmp(r->by_hash[middle]->entry->sha256, sha256, 32) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < r->files && memcmp(r->by_hash[low]->entry->sha256, sha256, 32) == 0
	               ? r->by_hash[low]
	               : NULL;
}

/* ---- Failures ---- */

void list_give_up(struct item *it, const struct fault *f)
{
	free(it->why);
	if (asprintf(&it->why, "%s%s%s", f->message, f->hint[0] ? ": " : "", f->hint) < 0)
		it->why = NULL;
	it->code = f->code;
	it->cause = f->cause;
	it->may_come = wait_may_help(f);
}

void list_write_failed(struct release *r, struct item *it, int error)
{
	struct fault f = {0};
	bool is_in_the_way = error == ELOOP || error == ENOTDIR || error == ENOTEMPTY;

	fault_set(fault_because(error == ENOSPC || error == EDQUOT ? r->fault : &f, error),
		EXIT_FAILED, "file",
		is_in_the_way ? "move away what dht has not written, or what was changed since"
		: it->change == ITEM_MODE && error == EPERM
			? "the list has it private: fetch into a folder of your own"
			: NULL,
		"cannot write %s/%s: %s", r->target.path, it->entry->name,
		error == ELOOP       ? "a symbolic link is in the way"
		: error == ENOTDIR   ? "a file is in the way"
		: error == ENOTEMPTY ? "a folder is in the way"
				     : strerror(error));
	list_give_up(it, f.status ? &f : r->fault);
}

int list_folder_fault(struct release *r, int error)
{
	return fault_file(fault_because(r->fault, error), error, "write to", r->conf->folder);
}

int list_memory_fault(struct release *r)
{
	fault_set(r->fault, EXIT_FAILED, "memory", NULL, "out of memory for the list");
	return EXIT_FAILED;
}

static bool is_missing(const struct item *it)
{
	return it->code && (!it->may_come || it->state == ITEM_MISSING);
}

static size_t count_missing(const struct release *r)
{
	size_t count = 0;

	for (const struct item *it = r->items; it < r->items + r->count; it++)
		count += is_missing(it);
	return count;
}

/* ---- The result ---- */

/* Prints a message for each missing entry, and returns them as an array for the JSON output. */
static json_t *tell_missing(const struct release *r)
{
	const struct console *c = &r->session->console;
	json_t *list = json_array();

	for (const struct item *it = r->items; it < r->items + r->count; it++) {
		const char *why = it->why ? it->why : "out of memory";
		if (!is_missing(it))
			continue;
		console_note(c, "%s is missing: %s", it->entry->name, why);
		if (console_json(c))
			json_array_append_new(
				list, json_pack("{s:o, s:{s:s?, s:o}}", "file",
					      text_json(it->entry->name), "error", "code", it->code,
					      "message", text_json(why)));
	}
	return list;
}

/* Sets *f if files are missing, and returns its exit status. */
static int missing_fault(const struct release *r, struct fault *f)
{
	const struct item *named = NULL;

	for (size_t i = 0; i < r->count; i++) {
		const struct item *it = &r->items[i];
		if (is_missing(it) && (!named || (it->cause != 0 && named->cause == 0)))
			named = it;
	}
	if (!named)
		return f->status;
	return fault_set(fault_because(f, named->cause), EXIT_PARTIAL, "missing", NULL,
		"%zu missing, such as %s: %s", count_missing(r), named->entry->name,
		named->why ? named->why : "out of memory");
}

static int show_result(struct release *r)
{
	struct console *c = &r->session->console;
	char bytes[TEXT_DURATION_MAX], reused[TEXT_DURATION_MAX], more[160] = "";
	size_t there = 0, fetched = 0, changed = r->deleted, missing = count_missing(r);

	if (r->conf->is_bare)
		return missing_fault(r, r->fault);
	for (const struct item *it = r->items; it < r->items + r->count; it++) {
		bool is_there = sums_is_file(it->entry) && it->state == ITEM_PLACED;
		there += is_there;
		fetched += is_there && it->is_changed && it->change != ITEM_MODE;
		changed += it->is_changed;
	}
	json_t *list = tell_missing(r);
	if (missing > 0 && r->is_staging && changed == 0)
		console_note(c, "%s stays as it was: the next fetch goes on with what has arrived",
			r->conf->folder);
	size_t leftovers = missing == 0 && !r->conf->deletes ? list_tell_leftovers(r) : 0;
	text_bytes(r->bytes, bytes);
	text_bytes(r->reused, reused);
	int len = r->reused > 0 ? snprintf(more, sizeof(more), ", %s from this machine", reused)
	                        : 0;
	if (r->deleted > 0)
		len += snprintf(
			more + len, sizeof(more) - (size_t)len, ", %zu deleted", r->deleted);
	if (r->modes_changed > 0)
		snprintf(more + len, sizeof(more) - (size_t)len, ", %zu mode%s changed",
			r->modes_changed, r->modes_changed > 1 ? "s" : "");
	if (!console_json(c))
		console_line(c, "%s has %zu of %zu files: %zu new, %s downloaded%s",
			r->conf->folder, there, r->files, fetched, bytes, more);
	return render_document(c,
		json_pack("{s:I, s:I, s:I, s:o, s:b, s:I, s:I, s:I, s:I}", "files",
			(json_int_t)r->files, "new", (json_int_t)fetched, "bytes",
			(json_int_t)r->bytes, "missing", list, "changed", changed > 0,
			"reusedBytes", (json_int_t)r->reused, "deleted", (json_int_t)r->deleted,
			"leftOver", (json_int_t)leftovers, "modesChanged",
			(json_int_t)r->modes_changed),
		missing > 0 ? EXIT_PARTIAL : EXIT_DONE);
}

/* ---- A dry run ---- */

void list_differs(struct release *r, const char *change, const char *path)
{
	const struct console *c = &r->session->console;

	list_wipe(r);
	r->difference_count++;
	if (console_json(c))
		json_array_append_new(r->differences,
			json_pack("{s:o, s:s}", "file", text_json(path), "change", change));
	else
		console_line(c, "%-7s %s", change, path);
}

static int show_differences(struct release *r)
{
	static const char *const words[] = {[ITEM_NEW] = "new",
		[ITEM_KIND] = "replace",
		[ITEM_REPLACED] = "replace",
		[ITEM_MODE] = "mode"};
	struct console *c = &r->session->console;
	char bytes[TEXT_DURATION_MAX], space[TEXT_DURATION_MAX];
	size_t files = 0, unknown = 0, leftovers = 0;
	uint64_t total = 0;

	for (struct item *it = r->items; it < r->items + r->count; it++) {
		if (it->change != ITEM_SAME)
			list_differs(r, it->code ? "blocked" : words[it->change], it->entry->name);
		files += sums_is_file(it->entry) && it->state != ITEM_PLACED;
		if (list_first_wanted(it) && it->entry->size == SUMS_NO_SIZE)
			unknown++;
		else if (list_first_wanted(it))
			total += it->entry->size;
	}
	if (r->conf->deletes) {
		list_delete(r, true);
		list_delete_partial(r, false);
	} else {
		leftovers = list_tell_leftovers(r);
	}
	if (r->conf->verifies)
		list_tell_extras(r);
	json_t *missing = tell_missing(r);
	text_bytes(total, bytes);
	text_bytes(r->space, space);
	if (!console_json(c) && r->difference_count == 0)
		console_line(c, "%s has all %zu files: no difference", r->conf->folder, r->files);
	else if (!console_json(c))
		console_line(c, "%s has %zu difference%s: %s to download, %s of space needed%s",
			r->conf->folder, r->difference_count, r->difference_count > 1 ? "s" : "",
			bytes, space, unknown > 0 ? ", and more for files without a size" : "");
	return render_document(c,
		json_pack("{s:I, s:I, s:I, s:o, s:b, s:I, s:I, s:I, s:O}", "files",
			(json_int_t)r->files, "new", (json_int_t)files, "bytes", (json_int_t)total,
			"missing", missing, "changed", r->difference_count > 0, "leftOver",
			(json_int_t)leftovers, "spaceBytes", (json_int_t)r->space, "withoutSize",
			(json_int_t)unknown, "differences", r->differences),
		r->difference_count > 0 ? EXIT_PARTIAL : EXIT_DONE);
}

/* ---- The steps ---- */

/* Waits for the lock; with --wait, no longer than that allows. */
static int lock_folder(struct release *r)
{
	uint64_t end_ms = clock_ms() + r->await.left_ms;
	char holder[DEST_HOLDER_MAX];
	int error;

	for (bool was_told = false;
		(error = dest_folder_lock(&r->target, !r->conf->is_dry, holder)) == EWOULDBLOCK;
		was_told = true) {
		text_clean(holder, true);
		if (r->conf->wait_ms > 0 && clock_left_ms(end_ms) == 0)
			return fault_set(r->fault, EXIT_FAILED, "busy", NULL,
				"%s is still in use by another dht fetch (%s)", r->conf->folder,
				holder);
		if (!was_told) {
			list_note(r, "%s is in use by another dht fetch (%s): waiting",
				r->conf->folder, holder);
			reporter_wait(r->fetch.reporter, "another dht fetch has the folder");
		}
		poll(NULL, 0, LOCK_POLL_MS);
		uint64_t now_ms = clock_ms();
		r->await.left_ms = end_ms > now_ms ? end_ms - now_ms : 0;
	}
	reporter_wait(r->fetch.reporter, "");
	list_note_stage(r, HIDDEN_STAGE "/");
	return error ? list_folder_fault(r, error) : 0;
}

static int open_folder(struct release *r)
{
	int error = dest_folder_open(&r->target, r->conf->folder, !r->conf->is_dry);

	return error == 0 || (error == ENOENT && r->conf->is_dry) ? 0 : list_folder_fault(r, error);
}

static void forget_plan(struct release *r)
{
	for (size_t i = 0; i < r->disk_count; i++)
		close(r->disks[i].folder);
	if (r->utf8)
		freelocale(r->utf8);
	for (size_t i = 0; i < r->count; i++) {
		free(r->items[i].why);
		free(r->items[i].source);
	}
	free(r->items);
	free(r->by_hash);
	free(r->verdicts);
	free(r->folded);
	sums_free(&r->former);
	sums_free(&r->opened);
	sums_free(&r->partial);
	sums_free(&r->stages);
	r->items = NULL;
	r->by_hash = NULL;
	r->verdicts = NULL;
	r->folded = NULL;
	r->own_name = NULL;
	r->utf8 = (locale_t)0;
	r->count = r->files = r->disk_count = 0;
}

/* Whether another fetch is running, or one has left something to tidy up or to try again. */
static bool has_traces(struct release *r)
{
	struct stat st;
	bool has = r->partial.count > 0 || beneath_stat(r->target.top, HIDDEN_LOCK, &st) == 0;

	for (size_t i = 0; i < r->stages.count; i++)
		has = has || beneath_stat(r->target.top, r->stages.entries[i].name, &st) == 0;
	for (size_t i = 0; i < r->disk_count; i++)
		has = has || r->disks[i].modes != MODES_UNTRIED;
	for (size_t i = 0; r->conf->deletes && i < r->former.count; i++)
		has = has || list_is_leftover(r, &r->former.entries[i]);
	return has;
}

/* Whether the folder is the release already. Taking the lock would change the folder, and wake
 * what watches it. So this looks without, and stops at the first difference. */
static bool is_done_already(struct release *r)
{
	const struct list_conf *conf = r->conf;
	struct list_conf dry = *conf;

	dry.is_dry = r->is_looking = true;
	r->conf = &dry;
	r->has_work = false;
	bool is_done = !has_traces(r) && list_own_recall(r) == 0 && (r->own_name || !r->is_saved) &&
	               list_plan(r) == 0 && !list_has_changes(r);
	if (is_done)
		list_survey(r);
	is_done = is_done && !has_traces(r) && list_own_finish(r) == 0 && !r->has_work;
	r->conf = conf;
	r->is_looking = false;
	if (is_done)
		return true;
	forget_plan(r);
	dest_folder_forget(&r->target);
	user_cache_fini(
		&r->fetch.cache); /* what it has read so far can be found once it is saved */
	r->fetch.cache.is_distrusted = conf->verifies;
	return false;
}

static void add_up_sizes(struct release *r)
{
	bool has_sizes = true;

	for (struct item *it = r->items; it < r->items + r->count; it++)
		if (sums_is_file(it->entry) && it->ordinal == 0 && it->entry->size != SUMS_NO_SIZE)
			r->size += it->entry->size;
	for (struct item *it = r->items; it < r->items + r->count; it++)
		if (list_first_wanted(it)) {
			has_sizes = has_sizes && it->entry->size != SUMS_NO_SIZE;
			r->total += it->entry->size;
		}
	r->total = has_sizes ? r->total : 0;
	r->size = has_sizes ? r->size : 0;
	list_report(r, 0, NULL);
	list_wipe(r);
}

/* Stages or places every file that can be had. */
static void gather(struct release *r)
{
	if (!r->is_staging && list_own_begin(r) == 0)
		list_make_way(r);
	list_reuse_all(r);
	add_up_sizes(r);
	if (r->fault->status == 0)
		list_load(r);
}

static int sync_disks(struct release *r)
{
	if (r->disk_count == LIST_DISKS)
		sync();
	for (size_t i = 0; i < r->disk_count; i++)
		if (syncfs(r->disks[i].folder) != 0)
			return list_folder_fault(r, errno);
	return 0;
}

/* Whether an update has all its files, on the disk and unchanged. Gets those again that are not. */
static bool is_ready(struct release *r)
{
	while (r->fault->status == 0 && count_missing(r) == 0) {
		if (r->arrived == 0 || (sync_disks(r) == 0 && list_check_before(r)))
			return list_own_begin(r) == 0;
		list_reuse_all(r);
		if (r->fault->status == 0 && count_missing(r) == 0)
			list_load(r);
	}
	return false;
}

/* Turns the folder into the release. */
static void switch_over(struct release *r)
{
	bool is_changed = r->is_saved && !r->own_name;

	list_commit(r);
	bool is_whole = r->fault->status == 0 && count_missing(r) == 0;
	if (is_whole)
		list_delete_partial(r, true);
	if (is_whole && r->conf->deletes) {
		list_remove_stages(r);
		list_delete(r, true);
	}
	for (const struct item *it = r->items; it < r->items + r->count; it++)
		is_changed = is_changed || it->is_changed;
	if (is_changed || r->deleted > 0) {
		sync_disks(r);
		list_check_after(r);
	}
	if (r->fault->status == 0 && count_missing(r) == 0)
		list_own_finish(r);
}

static void leave_folder(struct release *r)
{
	list_own_fini(r);
	list_remove_stages(r);
	/* The next fetch may begin now, and has to find what this one has read in the cache. */
	user_cache_fini(&r->fetch.cache);
	dest_folder_close(&r->target);
}

/* The child shares the folder's lock, and learns of the fetch's death by the end of the pipe. */
static _Noreturn void stand_by(struct release *r, const int ends[static 2])
{
	char byte;

	close(ends[1]);
	if (read(ends[0], &byte, 1) == 0) {
		list_take_over(r);
		switch_over(r);
		leave_folder(r);
	}
	_exit(EXIT_DONE);
}

/* A signal would leave a mix of two releases, so all are blocked from now on. SIGKILL cannot be, so
 * a child in another process group stands by to finish an update. */
static void switch_guarded(struct release *r)
{
	sigset_t all;
	int ends[2];

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	bool has_pipe = r->is_staging && list_has_changes(r) && pipe2(ends, O_CLOEXEC) == 0;
	pid_t child = has_pipe ? fork() : -1;
	if (child == 0)
		stand_by(r, ends);
	if (child > 0)
		(void)setpgid(child, child);
	switch_over(r);
	if (child > 0 && kill(child, SIGKILL) == 0)
		(void)waitpid(child, NULL, 0);
	for (size_t i = 0; i < 2 && has_pipe; i++)
		close(ends[i]);
}

static int run_release(struct release *r)
{
	if ((!r->conf->hash && list_own_read(r) != 0) || fetch_init(&r->fetch, r->conf->near) != 0)
		return r->fault->status;
	if (!r->conf->is_dry && !r->conf->list_fd)
		reporter_begin(r->fetch.reporter, REPORTER_LIST,
			r->conf->hash ? r->conf->hash->bytes : r->own_sha256,
			r->conf->is_bare ? r->conf->list : r->conf->folder);
	if (open_folder(r) != 0)
		return r->fault->status;
	bool has_list = !r->conf->hash || list_own_is_there(r);
	if (has_list && r->conf->hash && list_own_fetch(r) != 0)
		return r->fault->status;
	if (has_list && !r->conf->is_dry && !r->conf->is_bare && is_done_already(r)) {
		add_up_sizes(r);
		return show_result(r);
	}
	if (r->fault->status != 0 || (r->target.top >= 0 && lock_folder(r) != 0) ||
		(!has_list && list_own_fetch(r) != 0) || r->conf->list_fd ||
		list_own_recall(r) != 0)
		return r->fault->status;
	reuse_init(&r->reuse, r->session, r->conf->folder, r->conf->rate);
	r->reuse.reporter = r->fetch.reporter;
	if (list_plan(r) != 0)
		return r->fault->status;
	list_survey(r);
	if (r->conf->is_dry) {
		list_plan_space(r);
		list_reuse_all(r);
		return r->fault->status ? r->fault->status : show_differences(r);
	}
	/* An update that cannot end is not begun. */
	if (r->is_staging && count_missing(r) > 0)
		return show_result(r);
	if (r->conf->deletes)
		list_delete_partial(r, false);
	list_plan_space(r);
	if (r->is_refused)
		return r->fault->status ? r->fault->status : show_result(r);
	if (r->fault->status == 0)
		gather(r);
	if (r->fault->status == 0 && (!r->is_staging || is_ready(r)))
		switch_guarded(r);
	reuse_release(&r->reuse, r->target.top, ".");
	list_remember(r);
	list_wipe(r);
	return r->fault->status ? r->fault->status : show_result(r);
}

/* Tells `dht progress` how the list has ended. */
static void report_end(struct release *r)
{
	struct fault f = *r->fault;

	missing_fault(r, &f);
	reporter_end(r->fetch.reporter, REPORTER_LIST, &f, !r->fetch.unanswered);
}

static void release_free(struct release *r)
{
	forget_plan(r);
	json_decref(r->differences);
	sums_free(&r->sums);
	reuse_fini(&r->reuse);
	fetch_fini(&r->fetch);
	free(r);
}

int list_fetch(struct session *s, const struct list_conf *conf)
{
	struct release *r = calloc(1, sizeof(*r));
	sigset_t blocked;

	if (!r)
		return fault_no_memory(&s->console.fault);
	r->conf = conf;
	r->session = s;
	r->fault = &s->console.fault;
	r->fetch = (struct fetch){.session = s,
		.progress = on_progress,
		.arg = r,
		.rate = conf->rate,
		.connections = conf->connections,
		.cache.is_distrusted = conf->verifies};
	r->fetch.passing.list = r->own_sha256;
	r->await = (struct fetch_wait){.fetch = &r->fetch, .left_ms = conf->wait_ms};
	r->target = r->temp = DEST_FOLDER_CLOSED;
	r->own_fd = r->reuse.share = r->reuse.claim = -1;
	r->differences = json_array();
	r->umask = umask(0077);
	umask(r->umask);
	progress_start(&r->reading, "");
	pthread_sigmask(SIG_BLOCK, NULL, &blocked);
	int status = run_release(r);
	list_wipe(r);
	leave_folder(r);
	pthread_sigmask(SIG_SETMASK, &blocked, NULL);
	report_end(r);
	release_free(r);
	return status;
}
