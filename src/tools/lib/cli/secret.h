/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * secret: reads passwords and keys from a file or a terminal. They never come from an argument or
 * the environment, where other users could read them.
 *
 * A file that others can read or write is refused; its group may read it.
 */
#ifndef DHT_CLI_SECRET_H
#define DHT_CLI_SECRET_H

#include <stddef.h>

#include "cli/fault.h"

/* Reads the file's first line, without the newline. Returns 0, or an exit status with f set.
 * service: the group that must be able to read such a file in /etc/dht, for hints. */
int secret_file(const char *path, const char *service, char *out, size_t size, struct fault *f);

/* Like secret_file(), from standard input. */
int secret_input(char *out, size_t size, struct fault *f);

/* Reads the first line that is neither empty nor a comment ('#') from a file, or from standard
 * input when path is NULL. */
int secret_entry(const char *path, char *out, size_t size, struct fault *f);

/* Prompts on the controlling terminal, and reads a line without echo. Returns 0, or an exit status
 * with f set. An interrupt restores the terminal before it ends the program. */
int secret_ask(const char *prompt, char *out, size_t size, struct fault *f);

/* Sets f's hint to a command that hides the file from other users. service: a group that must still
 * be able to read the file, or NULL. */
void secret_hint_protect(struct fault *f, const char *path, const char *service);

#endif
