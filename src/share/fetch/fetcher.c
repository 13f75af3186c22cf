/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/fetcher.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>

#include "base/exitcode.h"
#include "cli/text.h"
#include "list/sums.h"
#include "session/session.h"
#include "sys/clock.h"

#define LOCK_POLL_MS 100

/* ---- Progress and messages ---- */

void fetcher_wipe(struct fetcher *f)
{
	progress_bar_show(&f->bar, NULL);
	progress_end(&f->reading);
}

void fetcher_note(struct fetcher *f, const char *format, ...)
{
	char line[2 * PATH_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	fetcher_wipe(f);
	console_note(f->console, "%s", line);
}

static void on_reading(void *arg, uint64_t done, uint64_t total)
{
	struct fetcher *f = arg;
	char label[40];

	if (!progress_is_due(&f->reading))
		return;
	progress_bar_show(&f->bar, NULL);
	snprintf(label, sizeof(label), "reading %s", dest_last_name(f->read_name));
	text_clean(label, true);
	f->reading.label = label;
	progress_bytes(&f->reading, done, total);
	f->reading.label = "";
}

struct file_reading fetcher_reading(struct fetcher *f, const char *path)
{
	f->read_name = path;
	return (struct file_reading){on_reading, f};
}

void fetcher_report(struct fetcher *f, uint64_t more, const char *from)
{
	uint64_t had = f->size > f->total ? f->size - f->total : 0;

	reporter_count(f->fetch.reporter, had + f->bytes + more, f->size, from);
}

/* Shows the progress of the whole list if the list has sizes, and otherwise of the current file. */
static void on_progress(void *arg, const struct fetch_progress *p)
{
	struct fetcher *f = arg;
	struct fetch_progress all;

	if (!p) {
		fetcher_wipe(f);
		return;
	}
	if (f->loading)
		fetcher_report(f, p->bytes, p->from);
	all = *p;
	all.name = f->loading ? f->loading : SUMS_NAME;
	if (f->total > 0) {
		all.bytes += f->bytes;
		all.total = f->total;
	}
	progress_bar_show(&f->bar, &all);
}

/* ---- The fetch ---- */

int fetcher_init(struct fetcher *f, struct session *s, const struct fetcher_conf *conf,
	const uint8_t list[static 32])
{
	*f = (struct fetcher){.conf = *conf, .console = &s->console, .fault = &s->console.fault};
	f->fetch = (struct fetch){.session = s,
		.progress = on_progress,
		.arg = f,
		.rate = conf->rate,
		.connections = conf->connections,
		.cache.is_distrusted = conf->verifies};
	f->fetch.passing.list = list;
	f->await = (struct fetch_wait){.fetch = &f->fetch, .left_ms = conf->wait_ms};
	progress_start(&f->reading, "");
	int status = fetch_init(&f->fetch, conf->near);
	reporter_flag_stalls(f->fetch.reporter, conf->is_stalled);
	return status;
}

void fetcher_fini(struct fetcher *f)
{
	fetcher_wipe(f);
	fetch_fini(&f->fetch);
}

int fetcher_hash(struct fetcher *f, const char *path, int fd, const struct stat *st,
	uint8_t sha256[static 32], struct stamp *stamp)
{
	const struct file_reading reading = fetcher_reading(f, path);

	return file_hash(&f->fetch.cache, fd, st, &reading, sha256, stamp);
}

void fetcher_save_hashes(struct fetcher *f)
{
	user_cache_fini(&f->fetch.cache);
	f->fetch.cache.is_distrusted = f->conf.verifies;
}

int fetcher_lock(struct fetcher *f, struct dest_folder *d, bool takes)
{
	uint64_t end_ms = clock_ms() + f->await.left_ms;
	char holder[DEST_HOLDER_MAX];
	int error;

	for (bool was_told = false; (error = dest_folder_lock(d, takes, holder)) == EWOULDBLOCK;
		was_told = true) {
		text_clean(holder, true);
		if (f->conf.wait_ms > 0 && clock_left_ms(end_ms) == 0)
			return fault_set(f->fault, EXIT_FAILED, "busy", NULL,
				"%s is still in use by another dht fetch (%s)", d->path, holder);
		if (!was_told) {
			fetcher_note(f, "%s is in use by another dht fetch (%s): waiting", d->path,
				holder);
			reporter_wait(f->fetch.reporter, "another dht fetch has the folder");
		}
		poll(NULL, 0, LOCK_POLL_MS);
		uint64_t now_ms = clock_ms();
		f->await.left_ms = end_ms > now_ms ? end_ms - now_ms : 0;
	}
	reporter_wait(f->fetch.reporter, "");
	return error ? fetcher_folder_fault(f, d, error) : 0;
}

int fetcher_folder_fault(struct fetcher *f, const struct dest_folder *d, int error)
{
	return fault_file(fault_because(f->fault, error), error, "write to", d->path);
}

int fetcher_memory_fault(struct fetcher *f)
{
	fault_set(f->fault, EXIT_FAILED, "memory", NULL, "out of memory for the list");
	return EXIT_FAILED;
}
