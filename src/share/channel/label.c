/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/label.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/hex.h"
#include "share/channel/record.h"
#include "share/channel/signature.h"

#define PURPOSE    "dht label 1"
#define SIGNED_MAX (sizeof(PURPOSE) + 32 + 4 + 8 + 32 + LABEL_TEXT_LEN)
#define DIGITS     "0123456789"
#define LETTERS    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { AT_SEQUENCE = crypto_sign_BYTES, AT_TIME = 68, AT_TEXT = 2 * LABEL_HEAD_LEN + 1 };

bool label_is_text(const char *text)
{
	size_t len = strspn(text, DIGITS LETTERS "._+-");

	if (text[len] || len > LABEL_TEXT_LEN || text[0] == '-')
		return false;
	return strspn(text, DIGITS) < len || strtoull(text, NULL, 10) > RECORD_SEQUENCE_MAX;
}

/* Writes what is signed, and returns its length. */
static size_t signed_text(
	const struct record *r, const struct channel *c, uint8_t out[static SIGNED_MAX])
{
	uint8_t *end = mempcpy(out, PURPOSE, strlen(PURPOSE));

	end = mempcpy(end, c->id, sizeof(c->id));
	end = mempcpy(end, r->label.head + AT_SEQUENCE, LABEL_HEAD_LEN - AT_SEQUENCE);
	end = mempcpy(end, r->list, sizeof(r->list));
	end = mempcpy(end, r->label.text, strlen(r->label.text));
	return (size_t)(end - out);
}

void label_sign(struct record *r, const char *text, uint64_t time_s, const struct channel *c,
	const uint8_t secret[static 64])
{
	uint8_t bytes[SIGNED_MAX];

	r->label = (struct label){};
	snprintf(r->label.text, sizeof(r->label.text), "%s", text);
	store_be32(r->label.head + AT_SEQUENCE, r->sequence);
	store_be64(r->label.head + AT_TIME, time_s);
	crypto_sign_detached(r->label.head, NULL, bytes, signed_text(r, c, bytes), secret);
}

static bool parse(struct label *l, const char *line, size_t len)
{
	*l = (struct label){};
	if (len < AT_TEXT || len >= LABEL_LINE || line[AT_TEXT - 1] != ' ')
		return false;
	memcpy(l->text, line + AT_TEXT, len - AT_TEXT);
	return hex_decode(line, AT_TEXT - 1, l->head, sizeof(l->head)) == LABEL_HEAD_LEN &&
	       strlen(l->text) == len - AT_TEXT && label_is_text(l->text);
}

bool label_read(struct record *r, const struct channel *c, const char *line, size_t len)
{
	struct record other = *r;
	const uint8_t *head = other.label.head;
	uint8_t bytes[SIGNED_MAX];

	if (!parse(&other.label, line, len) || load_be32(head + AT_SEQUENCE) != r->sequence)
		return false;
	if (!signature_is_valid(
		    head, bytes, signed_text(&other, c, bytes), record_public_key(r, c)))
		return false;
	return label_take(r, &other);
}

size_t label_write(const struct record *r, char out[static LABEL_LINE])
{
	*out = '\0';
	if (!r->label.text[0])
		return 0;
	hex_encode(r->label.head, sizeof(r->label.head), out);
	out[AT_TEXT - 1] = ' ';
	memcpy(out + AT_TEXT, r->label.text, sizeof(r->label.text));
	return strlen(out);
}

static bool wins(const struct label *l, const struct label *own)
{
	int order = memcmp(l->head + AT_TIME, own->head + AT_TIME, LABEL_HEAD_LEN - AT_TIME);

	return !own->text[0] || (order != 0 ? order : strcmp(l->text, own->text)) < 0;
}

bool label_take(struct record *own, const struct record *other)
{
	bool has_same_key = memcmp(own->grant.key, other->grant.key, sizeof(own->grant.key)) == 0;

	if (!other->label.text[0] || !record_is_release(own, other) || !has_same_key ||
		!wins(&other->label, &own->label))
		return false;
	own->label = other->label;
	return true;
}
