/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dht/put_dirs.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "folder/hasher.h"
#include "cli/text.h"
#include "session/connect.h"

#define SLEEP_MS    60000 /* the longest poll() timeout, as poll() does not count time in suspend */
#define FAULT_MS    1000  /* the pause after a failed system call */
#define SHOW_MS     200   /* how often the progress bar is updated */
#define LINKS_MAX   20    /* warn of at most this many symbolic links */
#define WITHDRAW_MS 10000

/* ---- What cannot be read ---- */

static void tell_first(struct put_dirs *d)
{
	if (!d->first[0])
		return;
	progress_end(&d->progress);
	console_warn(&d->session->console, "%s", d->first);
	d->first[0] = '\0';
}

/* Warns of a path that cannot be shared. The first warning is held back until there is a second
 * one, or a file is hashed. If neither happens, it becomes the command's error message. */
static void complain(struct put_dirs *d, const char *path, const char *why, bool unreadable)
{
	char line[sizeof(d->first)];

	snprintf(line, sizeof(line), unreadable ? "%.400s cannot be read: %s" : "%.400s: %s", path,
		why);
	text_clean(line, true);
	progress_end(&d->progress);
	if (!d->started && d->unreadable++ == 0) {
		memcpy(d->first, line, sizeof(line));
		return;
	}
	tell_first(d);
	console_warn(&d->session->console, "%s", line);
}

/* Prints a notice, which does not change the exit status. Notices of symbolic links are limited,
 * because a folder may have thousands. */
static void note(struct put_dirs *d, const struct folders_event *e)
{
	struct console *c = &d->session->console;
	bool is_link = e->reason == FOLDERS_LINK || e->reason == FOLDERS_INNER_LINK;

	if (is_link && d->links++ >= LINKS_MAX) {
		if (d->links == LINKS_MAX + 1)
			console_warn(
				c, "more symbolic links are left out, without a warning for each");
		return;
	}
	progress_end(&d->progress);
	console_warn(c, "%s%s%s", e->path ? e->path : "", e->path ? ": " : "", e->text);
}

static void on_event(void *dirs, const struct folders_event *e)
{
	if (e->kind == FOLDERS_TROUBLE)
		complain(dirs, e->path, e->text, e->error != 0);
	else if (e->kind == FOLDERS_NOTE)
		note(dirs, e);
}

static int set_fault(struct put_dirs *d, struct fault *f)
{
	int status = fault_set(f, EXIT_FAILED, "unreadable", NULL, "%s",
		d->first[0] ? d->first : "no file could be read");

	d->first[0] = '\0';
	return status;
}

/* ---- Starting ---- */

/* Keeps the given paths that are folders: writes them to `paths`, and returns their number. Warns
 * about the others. */
static size_t choose(struct put_dirs *d, const struct opt_texts *given, const char **paths)
{
	struct stat st;
	size_t count = 0;

	for (size_t i = 0; i < given->count; i++)
		if (stat(given->items[i], &st) != 0)
			complain(d, given->items[i], strerror(errno), true);
		else if (!S_ISDIR(st.st_mode))
			complain(d, given->items[i], strerror(ENOTDIR), true);
		else
			paths[count++] = given->items[i];
	return count;
}

int put_dirs_start(struct put_dirs *d, const struct announce *a, const struct announce_args *args,
	struct session *s)
{
	const char *paths[OPTS_TEXTS_MAX];
	struct dht_put_options places[OPTS_TEXTS_MAX];
	char cache[PATH_MAX];
	struct folders_conf conf = {
		.paths = paths,
		.dht = s->dht,
		.places = places,
		.place_count = announce_places(a, places),
		.event = on_event,
		.arg = d,
		.once = !args->keep,
		.threads = args->keep ? 0 : hasher_cpus(),
		.cache_file = args->keep && profile_cache_file(cache) ? cache : NULL,
	};

	*d = (struct put_dirs){.session = s};
	if (args->input.dirs.count == 0)
		return 0;
	progress_start(&d->progress, "hashing");
	conf.path_count = choose(d, &args->input.dirs, paths);
	if (conf.path_count == 0 && a->input.count == 0)
		return set_fault(d, &s->console.fault);
	int err = folders_new(&d->folders, &conf);
	return err ? connect_fault(s, err) : 0;
}

void put_dirs_free(struct put_dirs *d)
{
	tell_first(d); /* a signal may have left the warning unprinted */
	folders_free(d->folders);
	d->folders = NULL;
}

/* ---- Working ---- */

static void tell_failing(struct put_dirs *d)
{
	struct folders_status now;

	folders_status(d->folders, &now);
	if (d->started && now.error && !d->failing)
		console_note(&d->session->console, "not announced: %s: trying again",
			dht_strerror(now.error));
	if (d->started && !now.error && d->failing)
		console_note(&d->session->console, "announcing works again");
	d->failing = now.error;
}

bool put_dirs_work(struct put_dirs *d, int signals, int lines, uint64_t ms)
{
	struct dht *dht = d->session->dht;
	struct pollfd fds[3 + BACKLOG_FDS] = {
		{.fd = signals, .events = POLLIN},
		{.fd = d->folders ? folders_fd(d->folders) : dht_fd(dht), .events = POLLIN},
		{.fd = lines, .events = POLLIN},
	};
	int wait = d->folders ? folders_timeout_ms(d->folders) : dht_timeout_ms(dht), err;

	if (d->backlog.out.error && !d->told_broken) {
		d->told_broken = true;
		return true;
	}
	if (ms > SLEEP_MS)
		ms = SLEEP_MS;
	if (wait < 0 || (uint64_t)wait > ms)
		wait = (int)ms;
	backlog_fds(&d->backlog, fds + 3);
	if (poll(fds, 3 + BACKLOG_FDS, wait) > 0 && fds[0].revents)
		return true;
	backlog_write(&d->backlog);
	if (d->folders)
		folders_interrupt_by(d->folders, signals);
	err = d->folders ? folders_process(d->folders) : dht_process(dht);
	if (d->folders)
		tell_failing(d);
	return err && poll(fds, 1, FAULT_MS) > 0;
}

struct rows {
	struct announce *announce;
	struct fault *fault;
};

static void add_row(void *rows, const char *path, const uint8_t sha256[32], uint8_t status)
{
	const struct rows *r = rows;
	struct dht_hash hash = {.len = 32};

	memcpy(hash.bytes, sha256, hash.len);
	if (r->fault->status == 0)
		announce_add(r->announce, &hash, path, status, r->fault);
}

bool put_dirs_settle(struct put_dirs *d, struct announce *a, int signals)
{
	struct fault *fault = &d->session->console.fault;
	struct rows rows = {.announce = a, .fault = fault};
	struct folders_status now = {};

	if (!d->folders)
		return false;
	/* Stop early if no server answers: hashing the remaining files would be of no use. */
	while (!now.settled && !(now.error && now.announced == 0 && !now.asking)) {
		if (put_dirs_work(d, signals, -1, SHOW_MS))
			return true;
		folders_status(d->folders, &now);
		if (now.hashed > 0)
			tell_first(d);
		progress_bytes(&d->progress, now.hashed_bytes, now.bytes);
	}
	progress_end(&d->progress);
	if (folders_list(d->folders, add_row, &rows) != 0)
		fault_no_memory(fault);
	if (a->error == 0)
		a->error = now.error;
	if (now.ttl_s && (a->granted_ttl_s == 0 || now.ttl_s < a->granted_ttl_s))
		a->granted_ttl_s = now.ttl_s;
	if (d->unreadable > 0 && a->input.count == 0)
		set_fault(d, fault);
	tell_first(d);
	a->input.unreadable += d->unreadable;
	d->started = true;
	return false;
}

bool put_dirs_withdraw(struct put_dirs *d)
{
	struct folders_status now = {};

	if (d->folders) {
		folders_withdraw(d->folders, WITHDRAW_MS);
		folders_status(d->folders, &now);
	}
	return now.announced == 0;
}
