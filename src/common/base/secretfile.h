/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * secretfile: the rules for files with a secret in them, the same for servers and clients.
 *
 * The file's group may read it: with root:_dht 0640 a service can read a file that it must not
 * change. The caller reads the file.
 */
#ifndef DHT_BASE_SECRETFILE_H
#define DHT_BASE_SECRETFILE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define SECRETFILE_SERVICE "_dht" /* the user and the group of dht.service */

#define NAMED_KEY_LEN      32
#define NAMED_KEY_NAME_MAX 64

struct named_key {
	uint8_t name_len; /* 0: none */
	char name[NAMED_KEY_NAME_MAX + 1];
	uint8_t key[NAMED_KEY_LEN];
};

/* Whether this mode protects a secret: others can neither read nor change the file, and its group
 * cannot change it. */
bool secretfile_mode_ok(mode_t mode);

enum secretfile_care {
	SECRETFILE_KEPT,  /* its mode protects it: secretfile_mode_ok() */
	SECRETFILE_SHOWN, /* others can read it, on a read-only mount: warn, and use it */
	SECRETFILE_OPEN,  /* others have access to it: refuse it */
};

/* Decides whether a secret file may be used. A read-only mount is an exception, because Docker and
 * Kubernetes give a container its secrets as files of mode 0444 or 0644 on such a mount, where
 * chmod(1) fails. */
enum secretfile_care secretfile_care(mode_t mode, bool read_only_mount);

/* Formats path as one word for sh(1), for a command that an error message suggests. The word is
 * quoted if needed, and cannot be mistaken for an option. Returns false if it does not fit. */
bool secretfile_shell_word(char *out, size_t size, const char *path);

/* Writes a shell command that fixes a secret file's permissions, and lets `group` read it. group is
 * NULL if the file's owner and group are right. If the path is too long, the command says FILE, as
 * a truncated command could do harm. */
void secretfile_fix(char *out, size_t size, const char *path, const char *group);

/* Reads one line: NAME and 64 hexadecimal digits; '#' starts a comment. Returns NULL, or a text
 * that says what is wrong with the line. For a line with nothing in it, *out has no name. */
const char *secretfile_key(const char *line, struct named_key *out);

#endif
