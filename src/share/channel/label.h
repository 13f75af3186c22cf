/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * label: the signed statement "this release is called TEXT", such as a version or a commit. Pure.
 *
 * As text it is SIGNATURE 64, SEQUENCE u32 and TIME u64 in hexadecimal digits, a space, and TEXT.
 * The signature is over "dht label 1", the channel's id, SEQUENCE, TIME, the release's list, and
 * TEXT. It is not a part of the record's bytes, because their format is fixed.
 *
 * In memory, a label is stored in a struct record. It applies to every record with the same number,
 * list and signing key, so whoever continues another's release signs the label again. A release
 * keeps its first label: of two labels, the one with the earlier time wins, and at equal times the
 * one whose text sorts first. No follower acts on a label.
 */
#ifndef DHT_SHARE_CHANNEL_LABEL_H
#define DHT_SHARE_CHANNEL_LABEL_H

#include "cli/channel.h"

#define LABEL_TEXT_LEN 64
#define LABEL_HEAD_LEN (64 + 4 + 8)
#define LABEL_LINE     (2 * LABEL_HEAD_LEN + 1 + LABEL_TEXT_LEN + 1) /* with the newline or NUL */

/* All zeros: there is none. */
struct label {
	uint8_t head[LABEL_HEAD_LEN];
	char text[LABEL_TEXT_LEN + 1];
};

struct record;

/* Whether the text may be a label. It is then safe in a shell and in a table, and cannot be taken
 * for an option or a release's number. */
bool label_is_text(const char *text);

/* Gives the record this label. secret: the signing key in libsodium's form, which includes the
 * public key. */
void label_sign(struct record *r, const char *text, uint64_t time_s, const struct channel *c,
	const uint8_t secret[static 64]);

/* Parses a label from any bytes. Stores it in r if the key of r has signed it for this
 * release, and it wins over the label that r has. Returns whether it was stored. */
[[nodiscard]] bool label_read(
	struct record *r, const struct channel *c, const char *line, size_t len);

/* Writes the record's label and a NUL, and returns the length; 0 if it has none. */
size_t label_write(const struct record *r, char out[static LABEL_LINE]);

/* Copies the label of `other` to `own`, if both are records of the same release and key, and that
 * label wins. Returns whether it was copied. */
bool label_take(struct record *own, const struct record *other);

#endif
