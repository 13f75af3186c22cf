/* SPDX-License-Identifier: BSD-2-Clause */
/* readable: why a file of the server's cannot be read, and which commands let it read the file. */
#ifndef DHT_SYS_READABLE_H
#define DHT_SYS_READABLE_H

#include <stdbool.h>
#include <stddef.h>

#define READABLE_TEXT_MAX 400

/* Writes why a file, or a folder, could not be opened with this errno: the system's message and,
 * for EACCES, which user this process is and the commands that let it in. The server's files belong
 * to root, and their group may read them. */
void readable_error(char text[static READABLE_TEXT_MAX], const char *file, int error);

/* Writes the command that hides a secret from other users, but not from the server. Unless systemd
 * has started this process, that may be dht.service: somebody is checking its files. */
void readable_protect(char *text, size_t size, const char *file);

/* Whether systemd has started this process. */
bool readable_is_service(void);

#endif
