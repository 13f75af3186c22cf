/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/log/log.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "base/utf8.h"
#include "daemon/log/log_out.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/nowait.h"

#define GATE_MS  1000
#define FLUSH_MS 5000

/* The longest formatted log line. In JSON each character of the message and the fields may need a
 * backslash before it. */
#define LOG_FORMED_MAX (2 * (LOG_LINE_MAX + LOG_RING_FIELD_MAX) + 1024)

#define NO_EVENT (-1)

const char *const log_level_names[] = {"error", "warning", "notice", "info", "debug", NULL};

const char *const log_form_names[] = {"text", "json", NULL};

static const int priorities[] = {LOG_ERR, LOG_WARNING, LOG_NOTICE, LOG_INFO, LOG_DEBUG};

static const struct {
	const char *name;
	const char *message_id;
	enum log_level level;
} events[] = {
#define X(id, name, message_id, level) [LOG_EVENT_##id] = {name, message_id, LOG_LEVEL_##level},
	LOG_EVENTS(X)
#undef X
};

/* A log message with its level, event and journal fields. */
struct line {
	enum log_level level;
	int event;
	const char *prefix; /* put before the message on standard error */
	const char *message;
	const char *fields; /* the journal fields, each as "NAME=value\n" */
};

static _Atomic(int) max_level = LOG_LEVEL_INFO;

static struct {
	pthread_mutex_t lock; /* guards all below; its holder never blocks */
	int journal_fd;       /* -1: lines go to standard error */
	int stderr_fd;        /* standard error, or a non-blocking descriptor for the same file */
	uint64_t lost;        /* lines that were dropped since the last one that was written */
	bool is_cut;          /* the last line on standard error was written in part */
	enum log_form form;
	char text[1 + LOG_FORMED_MAX]; /* a newline, then the line for standard error */
} out = {.lock = PTHREAD_MUTEX_INITIALIZER, .journal_fd = -1, .stderr_fd = STDERR_FILENO};

/* JOURNAL_STREAM is "device:inode" of the stream that systemd gave us. Standard error may have been
 * redirected since, so compare the two. */
static bool stderr_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	unsigned long long device, inode;
	struct stat st;

	if (!stream || sscanf(stream, "%llu:%llu", &device, &inode) != 2)
		return false;
	return fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

void log_open(void)
{
	pthread_mutex_lock(&out.lock);
	fd_close(out.journal_fd);
	out.journal_fd = stderr_is_journal() ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
	if (out.stderr_fd != STDERR_FILENO)
		close(out.stderr_fd);
	out.stderr_fd = nowait_open(STDERR_FILENO);
	pthread_mutex_unlock(&out.lock);
}

void log_flush(void)
{
	if (out.journal_fd >= 0)
		log_out_wait(out.journal_fd, LOG_OUT_JOURNAL, FLUSH_MS);
}

void log_set_form(enum log_form form)
{
	pthread_mutex_lock(&out.lock);
	out.form = form;
	pthread_mutex_unlock(&out.lock);
}

void log_set_level(enum log_level level)
{
	atomic_store_explicit(&max_level, (int)level, memory_order_relaxed);
}

enum log_level log_get_level(void)
{
	return (enum log_level)atomic_load_explicit(&max_level, memory_order_relaxed);
}

int log_level_parse(const char *name)
{
	for (int i = 0; log_level_names[i]; i++)
		if (strcmp(name, log_level_names[i]) == 0)
			return i;
	return -1;
}

void log_text_copy(char *to, size_t size, const char *from)
{
	size_t len = strnlen(from, size);

	if (len == size)
		len--;
	/* Back up to the start of a UTF-8 character. from[len] is readable: at worst it is the
	 * NUL. */
	while (len > 0 && ((unsigned char)from[len] & 0xc0) == 0x80)
		len--;
	bool is_utf8 = utf8_valid((const uint8_t *)from, len);
	for (size_t i = 0; i < len; i++) {
		unsigned char c = (unsigned char)from[i];
		to[i] = from[i];
		if (c < ' ' || c == 0x7f)
			to[i] = ' ';
		else if (!is_utf8 && c >= 0x80)
			to[i] = '?';
	}
	to[len] = '\0';
}

void log_text_more(char *text, size_t size, size_t more)
{
	size_t len = strlen(text);

	if (more > 0)
		snprintf(text + len, size - len, " (and %zu more)", more);
}

static struct iovec piece(const char *text)
{
	return (struct iovec){(void *)(uintptr_t)text, strlen(text)};
}

static bool put_journal(const struct line *l)
{
	char about[160] = "";

	snprintf(about, sizeof(about), "\nPRIORITY=%d\nSYSLOG_IDENTIFIER=dhtd\n",
		priorities[l->level]);
	if (l->event != NO_EVENT) {
		size_t used = strlen(about);
		snprintf(about + used, sizeof(about) - used, "MESSAGE_ID=%s\nDHT_EVENT=%s\n",
			events[l->event].message_id, events[l->event].name);
	}
	struct iovec pieces[] = {
		piece("MESSAGE="), piece(l->message), piece(about), piece(l->fields)};
	return log_out_journal(out.journal_fd, LOG_OUT_JOURNAL, pieces, 4);
}

/* After a line that was written only in part, the next one begins with a newline. */
static bool put_stderr(const struct line *l)
{
	const struct log_said said = {
		.wall_us = clock_wall_us(),
		.priority = priorities[l->level],
		.level = log_level_names[l->level],
		.prefix = l->prefix,
		.message = l->message,
		.message_id = l->event == NO_EVENT ? NULL : events[l->event].message_id,
		.event = l->event == NO_EVENT ? NULL : events[l->event].name,
		.fields = l->fields,
	};
	char *start = out.is_cut ? out.text : out.text + 1;

	out.text[0] = '\n';
	char *end = out.text + 1 + log_form_write(out.text + 1, LOG_FORMED_MAX, out.form, &said);
	size_t taken = nowait_write(out.stderr_fd, start, (size_t)(end - start));
	if (taken > 0)
		out.is_cut = start + taken < end;
	return start + taken == end;
}

/* If the journal's socket does not accept the line, fall back to standard error, which under
 * systemd also leads to the journal. */
static bool put_log_line(const struct line *l)
{
	return (out.journal_fd >= 0 && put_journal(l)) || put_stderr(l);
}

static bool tell_lost(void)
{
	char message[100];
	struct line l = {LOG_LEVEL_WARNING, NO_EVENT, "dhtd: ", message, ""};

	snprintf(message, sizeof(message),
		"%" PRIu64 " log line%s lost: the log's reader was too slow", out.lost,
		out.lost == 1 ? "" : "s");
	return put_log_line(&l);
}

static void send_out(const struct line *l)
{
	pthread_mutex_lock(&out.lock);
	if (out.lost > 0 && tell_lost())
		out.lost = 0;
	if (out.lost > 0 || !put_log_line(l))
		out.lost++;
	pthread_mutex_unlock(&out.lock);
}

/* ---- The ring buffer of recent lines ---- */

/* Line n is in lines[n % LOG_RING]. */
static struct {
	pthread_mutex_t lock; /* guards all below */
	uint64_t newest;
	int wake_fd;
	struct log_line lines[LOG_RING];
} ring = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake_fd = -1};

/* Stores a line in the ring buffer. The eventfd is written under the lock, so that its owner can
 * safely close it after log_set_wake(-1). */
static void keep_line(const struct line *from)
{
	pthread_mutex_lock(&ring.lock);
	struct log_line *l = &ring.lines[++ring.newest % LOG_RING];
	l->sequence = ring.newest;
	l->wall_us = clock_wall_us();
	l->level = from->level;
	l->event = from->event;
	log_text_copy(l->message, sizeof(l->message), from->message);
	snprintf(l->fields, sizeof(l->fields), "%s", from->fields);
	/* This fails only when the counter is full, after 2^64 lines. */
	if (ring.wake_fd >= 0)
		(void)eventfd_write(ring.wake_fd, 1);
	pthread_mutex_unlock(&ring.lock);
}

/* log_read() with the lock held. */
static bool find_next_line(
	uint64_t *sequence, enum log_level level, struct log_line *line, uint64_t *lost)
{
	uint64_t oldest = ring.newest < LOG_RING ? 1 : ring.newest - LOG_RING + 1;

	if (*sequence > ring.newest)
		*sequence = ring.newest;
	*lost = *sequence + 1 < oldest ? oldest - *sequence - 1 : 0;
	for (uint64_t n = *sequence + 1 + *lost; n <= ring.newest; n++) {
		const struct log_line *l = &ring.lines[n % LOG_RING];
		if (l->level > level)
			continue;
		*line = *l;
		*sequence = n;
		return true;
	}
	*sequence = ring.newest;
	return false;
}

bool log_read(uint64_t *sequence, enum log_level level, struct log_line *line, uint64_t *lost)
{
	pthread_mutex_lock(&ring.lock);
	bool found = find_next_line(sequence, level, line, lost);
	pthread_mutex_unlock(&ring.lock);
	return found;
}

uint64_t log_newest(void)
{
	pthread_mutex_lock(&ring.lock);
	uint64_t newest = ring.newest;
	pthread_mutex_unlock(&ring.lock);
	return newest;
}

void log_set_wake(int fd)
{
	pthread_mutex_lock(&ring.lock);
	ring.wake_fd = fd;
	pthread_mutex_unlock(&ring.lock);
}

/* ---- Lines ---- */

static bool is_shown(enum log_level level)
{
	return level <= log_get_level();
}

/* Stores the line in the ring buffer. If `shown` is true, also writes it to the journal or standard
 * error. */
static void emit(const struct line *l, bool shown)
{
	keep_line(l);
	if (shown)
		send_out(l);
}

[[gnu::format(printf, 2, 0)]] static void write_message(
	char message[static LOG_LINE_MAX], const char *format, va_list args)
{
	char whole[LOG_LINE_MAX + 1];

	vsnprintf(whole, sizeof(whole), format, args);
	log_text_copy(message, LOG_LINE_MAX, whole);
}

[[gnu::format(printf, 3, 0)]] static void emit_message(
	enum log_level level, bool shown, const char *format, va_list args)
{
	char message[LOG_LINE_MAX];
	struct line l = {level, NO_EVENT, "dhtd: ", message, ""};

	write_message(message, format, args);
	emit(&l, shown);
}

#define DEFINE_LEVEL(name, level)                                                                  \
	void name(const char *format, ...)                                                         \
	{                                                                                          \
		va_list args;                                                                      \
                                                                                                   \
		va_start(args, format);                                                            \
		emit_message(level, is_shown(level), format, args);                                \
		va_end(args);                                                                      \
	}

DEFINE_LEVEL(log_error, LOG_LEVEL_ERROR)
DEFINE_LEVEL(log_warning, LOG_LEVEL_WARNING)
DEFINE_LEVEL(log_notice, LOG_LEVEL_NOTICE)
DEFINE_LEVEL(log_info, LOG_LEVEL_INFO)
DEFINE_LEVEL(log_debug, LOG_LEVEL_DEBUG)

void log_asked(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	emit_message(LOG_LEVEL_NOTICE, true, format, args);
	va_end(args);
}

void log_fault(const char *line)
{
	char message[LOG_LINE_MAX];
	struct line l = {LOG_LEVEL_ERROR, LOG_EVENT_CONFIG_FAULT, "", message, ""};

	log_text_copy(message, sizeof(message), line);
	emit(&l, true);
}

/* Formats the fields as "NAME=value\n". A field that does not fit is left out, but later ones are
 * still tried. */
static void write_fields(char text[static LOG_RING_FIELD_MAX], const struct log_field *fields)
{
	size_t used = 0;

	text[0] = '\0';
	for (int i = 0; fields && i < LOG_FIELDS_MAX && fields[i].name; i++) {
		char value[LOG_RING_FIELD_MAX];
		if (!fields[i].value)
			continue;
		log_text_copy(value, sizeof(value), fields[i].value);
		size_t room = LOG_RING_FIELD_MAX - used;
		int n = snprintf(text + used, room, "%s=%s\n", fields[i].name, value);
		if (n > 0 && (size_t)n < room)
			used += (size_t)n;
		text[used] = '\0';
	}
}

void log_event(enum log_event event, const struct log_field *fields, const char *format, ...)
{
	char message[LOG_LINE_MAX], text[LOG_RING_FIELD_MAX];
	struct line l = {events[event].level, (int)event, "dhtd: ", message, text};
	va_list args;

	va_start(args, format);
	write_message(message, format, args);
	va_end(args);
	write_fields(text, fields);
	emit(&l, is_shown(l.level));
}

const char *log_event_name(enum log_event event)
{
	return events[event].name;
}

bool log_gate_pass(struct log_gate *g, uint64_t mono_ms, uint32_t *held)
{
	uint64_t open = atomic_load_explicit(&g->open_ms, memory_order_relaxed);

	if (mono_ms < open ||
		!atomic_compare_exchange_strong_explicit(&g->open_ms, &open, mono_ms + GATE_MS,
			memory_order_relaxed, memory_order_relaxed)) {
		atomic_fetch_add_explicit(&g->held, 1, memory_order_relaxed);
		return false;
	}
	*held = atomic_exchange_explicit(&g->held, 0, memory_order_relaxed);
	return true;
}
