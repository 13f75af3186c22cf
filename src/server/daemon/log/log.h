/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * log: the daemon's log.
 *
 * Lines go to the journal if systemd has connected standard error to it (JOURNAL_STREAM names that
 * stream), and otherwise to standard error, in one of the formats of log_form.h. Any thread may
 * log; a lock keeps lines from interleaving.
 *
 * In the journal each line has its priority, SYSLOG_IDENTIFIER=dhtd and, for an event
 * (log_events.h), MESSAGE_ID, DHT_EVENT and the event's own DHT_* fields.
 *
 * A ring buffer keeps the newest LOG_RING lines for clients of the control socket, including lines
 * below the log level. Each reader has its own cursor, so a slow reader costs nothing. It learns
 * how many lines were overwritten before it read them.
 *
 * Messages that anybody's datagram can trigger are rate-limited by a log_gate to one per second, so
 * that an outsider cannot fill the disk. Logging never blocks on a full pipe: the line is dropped,
 * and a later line reports how many were.
 */
#ifndef DHT_DAEMON_LOG_LOG_H
#define DHT_DAEMON_LOG_LOG_H

#include <stdatomic.h>
#include <stdint.h>

#include "daemon/log/log_events.h"
#include "daemon/log/log_form.h"

enum log_level {
	LOG_LEVEL_ERROR,
	LOG_LEVEL_WARNING,
	LOG_LEVEL_NOTICE,
	LOG_LEVEL_INFO,
	LOG_LEVEL_DEBUG,
};

/* Longer lines are cut. The longest is the one with all counters as JSON. */
#define LOG_LINE_MAX 8192

/* The levels' names, NULL at the end; index: enum log_level. */
extern const char *const log_level_names[];

/* The values of log.format, NULL-terminated, in the order of enum log_form from LOG_FORM_TEXT
 * on. */
extern const char *const log_form_names[];

/* Chooses between the journal and standard error. Until it is called, lines go to standard
 * error. */
void log_open(void);

/* Call it before an exit with an error, when no other thread logs. The journal looks up a line's
 * unit in /proc, so `journalctl -u` would miss the lines that it reads after the exit. */
void log_flush(void);

/* Sets the format of lines on standard error. The default is LOG_FORM_PLAIN. */
void log_set_form(enum log_form form);
void log_set_level(enum log_level level);
enum log_level log_get_level(void);

/* The index of name in log_level_names, or -1. */
[[nodiscard]] int log_level_parse(const char *name);

[[gnu::format(printf, 1, 2)]] void log_error(const char *format, ...);
[[gnu::format(printf, 1, 2)]] void log_warning(const char *format, ...);
[[gnu::format(printf, 1, 2)]] void log_notice(const char *format, ...);
[[gnu::format(printf, 1, 2)]] void log_info(const char *format, ...);
[[gnu::format(printf, 1, 2)]] void log_debug(const char *format, ...);

/* Logs output that an administrator has requested, regardless of the log level. */
[[gnu::format(printf, 1, 2)]] void log_asked(const char *format, ...);

/* Logs a configuration error as a CONFIG_FAULT event. line starts with the error's location
 * ("FILE:LINE: …"), so it gets no "dhtd: " prefix. */
void log_fault(const char *line);

/* A field of the journal: a name such as "DHT_ADDRESS" (A-Z, 0-9, _) and its value. */
struct log_field {
	const char *name;
	const char *value; /* NULL: left out */
};

#define LOG_FIELDS_MAX 8

/* Logs an event at the event's own level. fields is NULL, or ends with an entry whose name is
 * NULL. */
[[gnu::format(printf, 3, 4)]] void log_event(
	enum log_event event, const struct log_field *fields, const char *format, ...);

/* Copies and sanitizes text for a log line. It is truncated to size - 1 bytes, never within a UTF-8
 * character. Control characters become spaces. If the text is not valid UTF-8, each non-ASCII byte
 * becomes '?'. size must be at least 1. */
void log_text_copy(char *to, size_t size, const char *from);

/* Appends " (and N more)" to text, a buffer of `size` bytes, unless `more` is 0. */
void log_text_more(char *text, size_t size, size_t more);

#define LOG_RING           256
#define LOG_RING_LINE_MAX  512 /* the ring buffer truncates longer lines */
#define LOG_RING_FIELD_MAX 512 /* for all fields of a line; those that do not fit are left out */

/* One line in the log's ring buffer. Its texts are valid UTF-8 without control characters. */
struct log_line {
	uint64_t sequence; /* from 1, one more for each line */
	uint64_t wall_us;  /* CLOCK_REALTIME */
	enum log_level level;
	int event; /* enum log_event; -1: none */
	char message[LOG_RING_LINE_MAX];
	char fields[LOG_RING_FIELD_MAX];
};

/* Copies the oldest line after *sequence that is at least as severe as level, and sets *sequence to
 * its number. If there is none, it returns false and sets *sequence to the newest line's number.
 * *lost is how many lines after the old *sequence were overwritten. */
bool log_read(uint64_t *sequence, enum log_level level, struct log_line *line, uint64_t *lost);

/* The newest line's number; 0: none yet. */
uint64_t log_newest(void);

/* Sets an eventfd that is signalled after each log line, to wake readers of the ring buffer; -1 for
 * none. */
void log_set_wake(int fd);

/* The event's name for programs, such as "ready". */
const char *log_event_name(enum log_event event);

/* A rate limiter for one kind of log line: one line per second. Initialize it to all zero. */
struct log_gate {
	_Atomic(uint64_t) open_ms;
	_Atomic(uint32_t) held;
};

/* Returns true if the caller may log a line now. *held is then the number of lines that were
 * suppressed since the last one. */
bool log_gate_pass(struct log_gate *g, uint64_t mono_ms, uint32_t *held);

#endif
