/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * waiting: tells a person what the program waits for, when that has taken a second.
 *
 *     waiting_start("for %s to answer", server);    dht: waiting for 192.0.2.11:8470 to answer
 *     a call that blocks
 *     waiting_end();
 *
 * Only a terminal on standard error gets the line, and not the same one twice in a row. Waits may
 * be nested: the outermost one speaks. The line is written by a handler of SIGALRM, so a poll() in
 * between may end with EINTR. Only the main thread may call these functions.
 */
#ifndef DHT_TOOLS_WAITING_H
#define DHT_TOOLS_WAITING_H

/* Sets the program's name, which is borrowed and prefixes the line. Nothing is printed before this
 * call. */
void waiting_init(const char *program);

void waiting_start(const char *format, ...) __attribute__((format(printf, 1, 2)));
void waiting_end(void);

/* Like waiting_start(), for input from fd; silent unless fd is a terminal. `what` is, for example,
 * "hashes". */
void waiting_for_input(int fd, const char *what);

#endif
