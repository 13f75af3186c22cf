/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * dump: a file with all records of a server, in one of two formats.
 *
 * NDJSON, a JSON object a line, for people and their tools:
 *
 *     {"format": "dht", "version": 1, "cluster": "default", "time": "2026-01-31T23:59:59.000Z", …}
 *     {"hash": "aa…", "ip": "192.0.2.7", "port": 80, "ttl": 1799.9, "version": "0019…"}
 *     {"records": 1, "digest": "0123456789abcdef"}
 *
 * ttl is in seconds, from the head's time on. A tombstone has "withdrawn": true. A record without a
 * version counts as announced now. Unknown fields are ignored.
 *
 * Compact, about a quarter as long:
 *
 *     "DHTDUMP1" TIME u64 [LEN u8 CLUSTER] [LEN u8 SERVER] CHECK u64
 *     LEN u32 PAGE … 0 u32            all records (pages.h)
 *     RECORDS u64 DIGEST u64
 *
 * The digest is the sum of a hash of each record, which includes its expiry by the wall clock. So
 * it does not change with the order of the lines, and is the same in both formats. A file without
 * the tail was cut short. The digest guards against accidents only.
 *
 * A reader takes nothing for granted: any bytes give records, or a fault that names the line and
 * column, or the offset. The memory that it takes does not grow with the file.
 */
#ifndef DHT_TOOLS_DHTCTL_DUMP_H
#define DHT_TOOLS_DHTCTL_DUMP_H

#include <stdint.h>
#include <stdio.h>

#include "cli/fault.h"
#include "tools/dhtctl/pages.h"

#define DUMP_VERSION  1
#define DUMP_LINE_MAX 65536
#define DUMP_TEXT_MAX 256 /* buffer size for a name */

/* The latest expiry that is accepted, because the compact format stores it in 48 bits. */
#define DUMP_END_MAX SAVED_EXPIRY_MAX

enum dump_format {
	DUMP_ANY,
	DUMP_NDJSON,
	DUMP_COMPACT,
};

/* The values of --format, terminated by NULL. Index i is enum dump_format i + 1. */
extern const char *const dump_formats[];
#define DUMP_FIRST_FORMAT "ndjson"

/* The server that the records are from, and the time of the export in milliseconds since 1970. */
struct dump_head {
	uint64_t time_ms;
	char cluster[DUMP_TEXT_MAX];
	char server[DUMP_TEXT_MAX];
};

struct dump_sum {
	uint64_t records;
	uint64_t digest;
};

/* ---- Writing ---- */

struct dump_writer {
	FILE *file;
	enum dump_format format;
	struct dump_sum sum;
	uint64_t time_ms;
	struct pages pages; /* for the compact format */
};

/* These write an export to a borrowed file. Check ferror() for write errors. */
void dump_begin(
	struct dump_writer *w, FILE *file, enum dump_format format, const struct dump_head *head);
void dump_add(struct dump_writer *w, struct span hash, const struct record *r);
void dump_end(struct dump_writer *w);

/* ---- Reading ---- */

struct dump_reader {
	FILE *file;
	const char *name; /* for error messages */
	enum dump_format format;
	bool partial; /* accept a missing header, and a missing or wrong trailer */
	struct dump_head head;
	struct dump_sum sum;
	bool ended; /* the trailer was read, or is missing and `partial` allows that */

	bool again;      /* NDJSON: the line in `text` has to be parsed again */
	uint64_t line;   /* NDJSON: the number of the line in `text`, from 1 */
	uint64_t offset; /* compact: how much has been read */
	uint64_t page_at;
	struct saved_reader page;
	size_t len;
	char text[DUMP_LINE_MAX]; /* a line, or a page */
};

/* Reads the header. With DUMP_ANY the format is detected. now_ms is the wall clock, from which TTLs
 * count if there is no header. Borrows file and name. Returns 0, or an exit status with f set. */
int dump_open(struct dump_reader *r, FILE *file, const char *name, enum dump_format format,
	bool partial, uint64_t now_ms, struct fault *f);

/* Reads the next record into item. Returns 1; 0 at the end of a complete file; or -1 with f set. */
int dump_next(struct dump_reader *r, struct record_item *item, struct fault *f);

/* ---- Inside (dump_ndjson.c, dump_compact.c) ---- */

void dump_ndjson_begin(struct dump_writer *w, const struct dump_head *head);
void dump_ndjson_add(struct dump_writer *w, struct span hash, const struct record *r);
void dump_ndjson_end(struct dump_writer *w);
int dump_ndjson_open(struct dump_reader *r, struct fault *f);
int dump_ndjson_next(struct dump_reader *r, struct record_item *item, struct fault *f);

void dump_compact_begin(struct dump_writer *w, const struct dump_head *head);
void dump_compact_end(struct dump_writer *w);
int dump_compact_open(struct dump_reader *r, struct fault *f);
int dump_compact_next(struct dump_reader *r, struct record_item *item, struct fault *f);

/* Compares the trailer's count and digest with the records that were read, unless r->partial is
 * set. Returns 0, or an exit status with an error at `place`. */
[[nodiscard]] int dump_check(const struct dump_reader *r, const struct dump_sum *said,
	const char *place, struct fault *f);

/* Convert between milliseconds since 1970 and "2026-01-31T23:59:59.000Z", up to the year 9999.
 * dump_time_parse() returns -1 if text is not such a time. */
#define DUMP_TIME_TEXT 32
void dump_time_format(uint64_t ms, char text[static DUMP_TIME_TEXT]);
[[nodiscard]] int dump_time_parse(const char *text, uint64_t *ms);

#endif
