/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sums: a list of the files in a folder, as `dht index` writes it and `dht fetch --list` reads it.
 *
 *     # dht index 1
 *     # link current -> weights/v2
 *     # folder logs
 *     # private
 *     # executable 88
 *     9f86d081…  run.sh
 *     # file 4000000
 *     5e2b77c0…  weights/v2
 *
 * sha256sum -c can read this format too. The comments have a meaning only in a list that begins
 * with "# dht index 1". Other lists may have any format that hashline_read() accepts. Names are
 * escaped as sha256sum does it; in comments ">" is escaped too. "# private" and "# private to
 * group" apply to the next file or folder; "# top private" and "# top private to group" to the
 * list's folder itself. Unknown comments are skipped, so that new ones can be added. A list with
 * another version number is refused, and so is one that ends within an entry.
 *
 * A list may be wrapped in an OpenPGP cleartext signature (RFC 4880, section 7), which is not
 * checked.
 *
 * A list is untrusted input. After sums_read() has accepted one:
 *
 * - Each name is relative, unique, and has no component "." or "..".
 * - No name is below a file or link of the list, or is one of folder/part_name.h.
 * - The names of folder/hidden.h are left out.
 * - No link leads out of the folder (sums_stays_inside()).
 */
#ifndef DHT_LIST_SUMS_H
#define DHT_LIST_SUMS_H

#include <stdint.h>

#include "folder/hidden.h"
#include "folder/part_name.h"
#include "cli/fault.h"

#define SUMS_NAME       "SHA256SUMS"
#define SUMS_OTHER_NAME "SHA256SUMS.dht" /* used if SUMS_NAME exists and is not from dht */
#define SUMS_PUBLISHED  ".dht-published" /* where dht publish saves its list */
/* Extended attributes of a saved list. SUMS_FETCHED holds the list's hash, and means that a fetch
 * has saved the list. SUMS_INDEXED holds its inode number, and means that dht index has written
 * this very file; a copy has another inode number. */
#define SUMS_FETCHED     "user.dht.list"
#define SUMS_INDEXED     "user.dht.indexed"
#define SUMS_ENTRIES_MAX 4000000
#define SUMS_BYTES_MAX   ((size_t)1 << 30)
#define SUMS_NO_SIZE     UINT64_MAX

enum sums_kind { SUMS_FILE, SUMS_EXECUTABLE, SUMS_FOLDER, SUMS_LINK };

/* Who may read a file or folder, from the most users to the fewest. */
enum sums_access { SUMS_PUBLIC, SUMS_GROUP, SUMS_OWNER };

struct sums_entry {
	char *name;
	char *target; /* the target of a symbolic link */
	uint8_t sha256[32];
	uint64_t size; /* SUMS_NO_SIZE if the list gives neither the size nor the mode */
	enum sums_kind kind;
	enum sums_access access;
};

/* Initialize it with zeros. */
struct sums {
	struct sums_entry *entries;
	size_t count, capacity;
	enum sums_access top; /* of the folder itself; SUMS_PUBLIC: the list does not say */
	bool is_index;        /* it has the format of dht index */
	bool is_signed;       /* it has a signature, which was not checked */
	/* If the format of the names had to be guessed, a static text that says how they were read.
	 * It is printed after the words "the list". Otherwise NULL. */
	const char *remark;
};

static inline bool sums_is_file(const struct sums_entry *e)
{
	return e->kind == SUMS_FILE || e->kind == SUMS_EXECUTABLE;
}

/* Whether two entries have the same kind, access and contents. */
bool sums_are_alike(const struct sums_entry *a, const struct sums_entry *b);

/* Appends a copy of the entry and its strings. Returns 0, or the exit status of the error in f. */
int sums_add(struct sums *s, const struct sums_entry *e, struct fault *f);

/* Sorts the entries by name, bytewise. */
void sums_sort(struct sums *s);

/* Reads a list from fd, validates it and sorts it. source is its name in error messages. One bad
 * line rejects the whole list. Returns 0, or the exit status of the error in f. The caller calls
 * sums_free() in both cases. */
[[nodiscard]] int sums_read(struct sums *s, int fd, const char *source, struct fault *f);

/* Like sums_read(), but appends to s, and allows entries that contradict each other. It is for the
 * names of several releases. */
[[nodiscard]] int sums_read_more(struct sums *s, int fd, const char *source, struct fault *f);

/* Whether these first bytes of a longer file may be the start of a list. */
bool sums_begins_well(const void *data, size_t len);

/* Whether the open file is empty, or begins as dht index writes it. */
bool sums_is_index_file(int fd);

/* The SHA-256 of a file without contents. */
extern const uint8_t sums_empty_hash[32];

/* Returns the first entry with this name in a sorted list, or NULL. */
struct sums_entry *sums_find(const struct sums *s, const char *name);

/* Whether a sorted list has neither this name private, nor a folder between it and the top. */
bool sums_looks_public(const struct sums *s, const char *name);

/* Whether the entry is a file that may have contents, and that a sorted list calls public. */
bool sums_is_public_file(const struct sums *s, const struct sums_entry *e);

/* Whether a sorted list has a name that begins with this one and a slash. */
bool sums_has_below(const struct sums *s, const char *name);

/* Whether the list has this name, or a folder above it. The name "" stands for the top. The list
 * need not be sorted, and should be short. */
bool sums_covers(const struct sums *s, const char *name);

/* Removes the entry with this name from a sorted list, if it has one. */
void sums_remove(struct sums *s, const char *name);

/* Writes the list in the format of dht index. The caller checks ferror(). */
void sums_write(const struct sums *s, FILE *out);

void sums_free(struct sums *s);

/* Whether a symbolic link with this name and target stays inside the folder. ".." is allowed only
 * at the start of the target, because after a component that is itself a link it could lead
 * anywhere. */
[[nodiscard]] bool sums_stays_inside(const char *name, const char *target);

#endif
