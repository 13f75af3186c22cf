/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * saved: the format of records in a file.
 *
 *     page  = FORMAT u8, KIND u8, COUNT u16, CHECK u64, COUNT entries
 *     entry = FLAGS u8, [HLEN u8, HASH], IP (4 or 16 bytes), PORT u16, VERSION u64, EXPIRY u48
 *
 * The FLAGS tell when an entry is for the same hash as the one before it, and leaves the hash out.
 * EXPIRY is in milliseconds of the file's own time (checkpoint.h), which continues from start to
 * start; in an export, of the wall clock. CHECK covers all other bytes. It protects against
 * accidents only: anybody who can write the file can write any record.
 *
 * What always holds: a page that was written reads back as the same records in the same order. From
 * any other bytes the reader takes nothing, or only records that a page could have held. Pure;
 * allocates nothing.
 */
#ifndef DHT_WIRE_SAVED_H
#define DHT_WIRE_SAVED_H

#include "base/cursor.h"
#include "wire/record.h"

#define SAVED_FORMAT     1
#define SAVED_HEAD_LEN   12
#define SAVED_ENTRY_MAX  (1 + 1 + 64 + 16 + 2 + 8 + 6)
#define SAVED_EXPIRY_MAX ((UINT64_C(1) << 48) - 1)

/* The largest page of an export, in bytes. In base64 it still fits a message of the control
 * socket. */
#define SAVED_PAGE_MAX 48000

enum saved_kind {
	SAVED_SNAPSHOT, /* the records of one partition */
	SAVED_JOURNAL,  /* changes of any partitions, in their order */
	/* records of any partitions, in any order; EXPIRY is in milliseconds since 1970 */
	SAVED_EXPORT,
	SAVED_KINDS,
};

struct saved_writer {
	struct writer w;
	uint8_t kind;
	uint16_t count;
	struct span last; /* the last hash that was written; points into the page */
};

/* Starts a page in the buffer `room`, which is borrowed until saved_end(). len is at least
 * SAVED_HEAD_LEN + SAVED_ENTRY_MAX. */
void saved_begin(struct saved_writer *s, enum saved_kind kind, uint8_t *room, size_t len);

/* Appends a record. Returns false if the page is full: end it, and begin another. */
bool saved_add(struct saved_writer *s, struct span hash, const struct record *r);

/* The page's length; 0 when nothing was added. */
size_t saved_end(struct saved_writer *s);

struct saved_reader {
	struct reader r;
	uint8_t kind;
	uint16_t left;
	struct span last;
};

/* Starts to read a page, which is borrowed. Returns DHT_EMALFORMED if it has another format, or is
 * truncated or corrupt. */
[[nodiscard]] int saved_open(struct saved_reader *s, struct span page);

/* Reads the next record. *hash points into the page. Returns false at the end. */
bool saved_next(struct saved_reader *s, struct span *hash, struct record *r);

/* Convert a page to base64 with a NUL, and back. The latter returns the page's length, or
 * DHT_EMALFORMED, also if it is longer than size. */
#define SAVED_TEXT_SIZE(len) (((len) + 2) / 3 * 4 + 1)
void saved_to_text(const uint8_t *bytes, size_t len, char *text);
[[nodiscard]] int saved_from_text(const char *text, size_t text_len, uint8_t *out, size_t size);

#endif
