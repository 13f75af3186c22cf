/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fields: reads and writes structs by a description of their fields. Only src/common/wire uses it.
 *
 *     #define FIELDS_OF struct addr
 *     static const struct field fields[] = {BYTES(ip), NUMBER(port), {}};
 *
 * Both directions follow the same description, so a struct is written as the bytes that it was read
 * from.
 */
#ifndef DHT_WIRE_FIELDS_H
#define DHT_WIRE_FIELDS_H

#include "base/cursor.h"

enum field_kind : uint8_t {
	FIELD_END = 0,
	FIELD_U8 = 1, /* a number, big-endian: the kind is its size */
	FIELD_U16 = 2,
	FIELD_U32 = 4,
	FIELD_U64 = 8,
	FIELD_BYTES = 32, /* `size` bytes: an array, or a struct that holds just an array */
	FIELD_TEXT,       /* LEN u8 | LEN bytes: a u8, and the array of `size` bytes behind it */
	FIELD_SHORT,      /* LEN u8 | LEN bytes: a struct span */
	FIELD_LIST,       /* N u16 | N × `size` bytes: a struct span */
	FIELD_REST,       /* all that is left, N × `size` bytes: a struct span */
	FIELD_ITEMS,      /* all that is left, structs with the fields `items`: a struct span */
	FIELD_HASHES,     /* struct hash_list */
	FIELD_RECORD,     /* struct peer_record */
	FIELD_FLAG,       /* u8, 0 or 1: a bool. If it is 0, no further field follows */
	FIELD_MORE,       /* not on the wire: a bool that says whether further fields follow */
	FIELD_RULE,       /* not on the wire: rule() validates the fields before it */
};

struct field {
	enum field_kind kind;
	uint8_t size;
	uint16_t at;       /* offset in the struct */
	uint16_t min, max; /* range of a number; max 0: no upper limit */
	union {
		/* validates a SHORT or REST field; NULL allows any bytes */
		bool (*ok)(struct span s);
		const struct field *items;
		bool (*rule)(const void *whole);
	};
};

/* Each of these macros describes one member of a struct. The file that uses them defines FIELDS_OF
 * as that struct's type. */
#define FIELD(kind_, size_, member, ...)                                                           \
	((struct field){                                                                           \
		.kind = kind_, .size = size_, .at = offsetof(FIELDS_OF, member), __VA_ARGS__})
#define FIELD_SIZE(member)        sizeof(((FIELDS_OF *)0)->member)
#define NUMBER(member)            FIELD(FIELD_SIZE(member), 0, member)
#define IN_RANGE(member, low, up) FIELD(FIELD_SIZE(member), 0, member, .min = low, .max = up)
#define BYTES(member)             FIELD(FIELD_BYTES, FIELD_SIZE(member), member)
#define ADDRESS(member)           BYTES(member.ip), NUMBER(member.port)
#define TEXT(length, array)       FIELD(FIELD_TEXT, FIELD_SIZE(array), length)
#define SHORT(member, good)       FIELD(FIELD_SHORT, 1, member, .ok = good)
#define LIST(member, unit)        FIELD(FIELD_LIST, unit, member)
#define REST(member, good)        FIELD(FIELD_REST, 1, member, .ok = good)
#define REST_OF(member, unit)     FIELD(FIELD_REST, unit, member)
#define ITEMS(member, fields)     FIELD(FIELD_ITEMS, 1, member, .items = fields)
#define HASHES(member)            FIELD(FIELD_HASHES, 0, member)
#define RECORD(member)            FIELD(FIELD_RECORD, 0, member)
#define FLAG(member)              FIELD(FIELD_FLAG, 0, member)
#define MORE(member)              FIELD(FIELD_MORE, 0, member)
#define RULE(holds)               ((struct field){.kind = FIELD_RULE, .rule = holds})

/* Validator for SHORT and REST fields: whether s has 1 to HASH_MAX bytes. */
bool is_hash(struct span s);

/* Reads the fields to a struct. Marks the reader as failed when something is missing or is not
 * allowed. */
void fields_read(struct reader *r, const struct field *f, void *to);

/* Whether the struct's values are valid for encoding. With `deep`, also validates the contents of
 * its spans. */
bool fields_ok(const struct field *f, const void *from, bool deep);

void fields_write(struct writer *w, const struct field *f, const void *from);

/* Reads the struct at the start of *rest, and moves *rest behind it. False when *rest is empty, or
 * does not start with such a struct. */
bool fields_next(const struct field *f, struct span *rest, void *to);

/* Reads a FIELD_RECORD. Defined in peer.c. */
struct peer_record peer_read_record(struct reader *r);

#endif
