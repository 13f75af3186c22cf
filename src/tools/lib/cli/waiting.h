/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * waiting: tells the user what the program is waiting for, once a wait has lasted a second.
 *
 *     waiting_start("for %s to answer", server);    dht: waiting for 192.0.2.11:8470 to answer
 *     a call that blocks
 *     waiting_end();
 *
 * The notice is printed only if standard error is a terminal, and never twice in a row. Waits may
 * be nested; only the outermost one prints. A SIGALRM handler writes the notice, so a poll() during
 * the wait may fail with EINTR. Only the main thread may call these functions.
 */
#ifndef DHT_CLI_WAITING_H
#define DHT_CLI_WAITING_H

/* Sets the program's name, which is borrowed and prefixes the line. Nothing is printed before this
 * call. */
void waiting_init(const char *program);

[[gnu::format(printf, 1, 2)]] void waiting_start(const char *format, ...);
void waiting_end(void);

/* Like waiting_start(), for input from fd; silent unless fd is a terminal. `what` is, for example,
 * "hashes". */
void waiting_for_input(int fd, const char *what);

#endif
