/* SPDX-License-Identifier: BSD-2-Clause */
/* readable: explains why the server cannot read a file, and suggests the commands that fix its
 * permissions. */
#ifndef DHT_SYS_READABLE_H
#define DHT_SYS_READABLE_H

#include <stddef.h>

#define READABLE_TEXT_MAX 400
#define READABLE_HIDDEN   "it is missing, or the service's sandbox hides it"

/* Tries to open a file or folder, and returns 0 or the errno. access() would ignore capabilities,
 * and so would faccessat() before glibc 2.33. */
int readable_try(const char *file);

/* Writes strerror(error) for a file or folder that could not be opened. For EACCES it adds the user
 * that this process runs as, and the chown and chmod that grant access. Those commands make root
 * the owner, and let the server's group read. They change only the file, or a folder of dht's. If
 * another folder is in the way, the advice is to move the file. */
void readable_error(char text[static READABLE_TEXT_MAX], const char *file, int error);

/* Writes the command that makes a secret file unreadable for other users, but leaves it readable
 * for the server. If an administrator runs this program by hand to check the files of its service,
 * the command is for that service's group. */
void readable_protect(char *text, size_t size, const char *file);

/* Names the group of the service that this program is, if that is not dht.service. Call it before
 * any thread starts. The name is borrowed. */
void readable_set_group(const char *name);

/* Whether systemd has started this process. */
bool readable_is_service(void);

/* Whether a file that gave ENOENT may exist all the same, because a service has its own /tmp. */
bool readable_may_be_hidden(const char *file);

/* Whether the file is on a read-only mount, on which its mode cannot be fixed. A unit's sandbox
 * makes /etc look like one, so in a service no mount counts. */
bool readable_is_mounted(int fd);

#endif
