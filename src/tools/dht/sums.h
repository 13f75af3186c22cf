/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sums: a list of the files in a folder, as `dht index` writes it and `dht fetch --list` reads it.
 *
 *     # dht index 1
 *     # link current -> weights/v2
 *     # folder logs
 *     # executable 88
 *     9f86d081…  run.sh
 *     # file 4000000
 *     5e2b77c0…  weights/v2
 *
 * sha256sum -c can read this format too. The comments have a meaning only in a list that begins
 * with "# dht index 1". Other lists may have any format that hashline_read() accepts. Names are
 * escaped as sha256sum does it; in comments ">" is escaped too.
 *
 * A list is untrusted input. After sums_read() has accepted one:
 *
 * - Each name is relative, unique, and has no component "." or "..".
 * - No name is below a file or link of the list, or is that of a partial download (sums_is_part()).
 * - No link leads out of the folder (sums_stays_inside()).
 */
#ifndef DHT_TOOLS_DHT_SUMS_H
#define DHT_TOOLS_DHT_SUMS_H

#include <stdint.h>

#include "tools/common/fault.h"

#define SUMS_NAME        "SHA256SUMS"
#define SUMS_ENTRIES_MAX 4000000
#define SUMS_BYTES_MAX   ((size_t)1 << 30)
#define SUMS_NO_SIZE     UINT64_MAX

enum sums_kind { SUMS_FILE, SUMS_EXECUTABLE, SUMS_FOLDER, SUMS_LINK };

struct sums_entry {
	char *name;
	char *target; /* the target of a symbolic link */
	uint8_t sha256[32];
	uint64_t size; /* SUMS_NO_SIZE: the list has neither the size nor the mode */
	enum sums_kind kind;
};

/* Initialize it with zeros. */
struct sums {
	struct sums_entry *entries;
	size_t count, capacity;
};

static inline bool sums_is_file(const struct sums_entry *e)
{
	return e->kind == SUMS_FILE || e->kind == SUMS_EXECUTABLE;
}

/* Appends a copy of the entry and its strings. Returns 0, or the exit status of the error in f. */
int sums_add(struct sums *s, const struct sums_entry *e, struct fault *f);

/* Sorts the entries by name, bytewise. */
void sums_sort(struct sums *s);

/* Reads a list from fd, validates it and sorts it. source is its name in error messages. One bad
 * line rejects the whole list. Returns 0, or the exit status of the error in f. The caller calls
 * sums_free() in both cases. */
int sums_read(struct sums *s, int fd, const char *source, struct fault *f);

/* Writes the list in the format of dht index. The caller checks ferror(). */
void sums_write(const struct sums *s, FILE *out);

void sums_free(struct sums *s);

/* Whether a symbolic link with this name and target stays inside the folder. ".." is allowed only
 * at the start of the target, because after a component that is itself a link it could lead
 * anywhere. */
bool sums_stays_inside(const char *name, const char *target);

/* Whether this is the name of a file that a fetch is still writing: HASH.part, HASH.WORD.part. */
bool sums_is_part(const char *name);

#endif
