/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/service_log.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>

#include "cli/backlog.h"
#include "cli/interrupt.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/nowait.h"

/* How long the reader may take no byte before text is dropped. */
#define OWN_PATIENCE_MS  200
#define PASS_PATIENCE_MS 5000
/* poll() calls a socket writable only when it is nearly empty, so writes are retried this often. */
#define RETRY_MS 20

#define LINE_BYTES 8192 /* more than the console puts into a line */

/* In memory that child processes share. */
struct losses {
	_Atomic(uint64_t) lines; /* that were dropped, and not reported yet */
	_Atomic(bool) is_cut;    /* the last byte that was written does not end a line */
};

/* The lock of `stream` guards stalled_ms. */
static struct {
	const char *program;
	FILE *stream;
	int fd;
	uint64_t stalled_ms; /* how long this process has waited since the reader took a byte */
	struct losses *losses;
	struct backlog backlog; /* for standard output */
} out;

/* Returns how many bytes the reader has taken. A reader that is known to have stalled is not waited
 * for again. */
static size_t write_patiently(const char *bytes, size_t len, uint64_t patience_ms)
{
	size_t done = 0;

	for (;;) {
		size_t taken = nowait_write(out.fd, bytes + done, len - done);
		done += taken;
		if (taken > 0) {
			out.stalled_ms = 0;
			out.losses->is_cut = bytes[done - 1] != '\n';
		}
		if (done == len || errno != EAGAIN || out.stalled_ms >= patience_ms)
			return done;
		uint64_t since_ms = clock_ms();
		poll(&(struct pollfd){.fd = out.fd, .events = POLLOUT}, 1, RETRY_MS);
		out.stalled_ms += clock_ms() - since_ms;
	}
}

/* Returns false if dropped lines remain to be reported. */
static bool tell_lost(uint64_t patience_ms)
{
	uint64_t lines = atomic_exchange(&out.losses->lines, 0);
	char text[200];

	if (lines == 0)
		return true;
	snprintf(text, sizeof(text), "%s%s: %llu log line%s lost: the log's reader was too slow\n",
		out.losses->is_cut ? "\n" : "", out.program, (unsigned long long)lines,
		lines == 1 ? "" : "s");
	if (write_patiently(text, strlen(text), patience_ms) == strlen(text))
		return true;
	out.losses->lines += lines;
	return false;
}

static void put_text(const char *bytes, size_t len, uint64_t patience_ms)
{
	size_t done = tell_lost(patience_ms) ? write_patiently(bytes, len, patience_ms) : 0;
	uint64_t lines = 0;

	for (size_t i = done; i < len; i++)
		lines += bytes[i] == '\n';
	out.losses->lines += lines;
}

static ssize_t put_own(void *, const char *bytes, size_t len)
{
	put_text(bytes, len, OWN_PATIENCE_MS);
	return (ssize_t)len;
}

int service_log_start(struct console *c)
{
	static char line[LINE_BYTES];

	out.losses = mmap(NULL, sizeof(*out.losses), PROT_READ | PROT_WRITE,
		MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (out.losses != MAP_FAILED)
		out.stream = fopencookie(NULL, "w", (cookie_io_functions_t){.write = put_own});
	if (!out.stream)
		return fault_no_memory(&c->fault);
	setvbuf(out.stream, line, _IOLBF, sizeof(line));
	signal(SIGPIPE, SIG_IGN);
	out.program = c->program;
	out.fd = nowait_open(fileno(c->err));
	c->err = out.stream;
	return backlog_start_output(&out.backlog, c);
}

static void await_room(void)
{
	int signals = interrupt_open();
	struct pollfd fds[BACKLOG_FDS + 1] = {[BACKLOG_FDS] = {.fd = signals, .events = POLLIN}};

	while (backlog_is_full(&out.backlog) && !fds[BACKLOG_FDS].revents) {
		backlog_fds(&out.backlog, fds);
		poll(fds, BACKLOG_FDS + 1, -1);
		backlog_write(&out.backlog);
	}
	fd_close(signals);
}

void service_log_run(void)
{
	backlog_write(&out.backlog);
	if (backlog_is_full(&out.backlog))
		await_room();
	flockfile(out.stream);
	(void)tell_lost(0);
	funlockfile(out.stream);
}

void service_log_pass(const char *bytes, size_t len)
{
	flockfile(out.stream);
	put_text(bytes, len, PASS_PATIENCE_MS);
	funlockfile(out.stream);
}

FILE *service_log_stream(void)
{
	return out.stream ? out.stream : stderr;
}

/* A signal that has ended the command is still pending, so a second descriptor shows it too. */
int service_log_end(int status)
{
	int signals = interrupt_open();

	status = backlog_end(&out.backlog, signals, status);
	fd_close(signals);
	(void)tell_lost(OWN_PATIENCE_MS);
	return status;
}
