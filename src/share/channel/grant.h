/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * grant: the signed statement "this key may sign the releases of term T, under this name", and the
 * rules for which key may sign which number. Pure.
 *
 *     SIGNATURE 64, TERM u16, KEY 32, NAME 32          NAME is padded with zeros
 *
 * The owner holds the channel's own key, and may sign any number. The signature of a grant is the
 * owner's, over "dht grant 1", the channel's id, and the other fields.
 *
 * Term T has the GRANT_TERM_NUMBERS release numbers from T * GRANT_TERM_NUMBERS on. Only the owner
 * may sign its first number. The owner changes the signers by opening the next term, with new
 * grants. All that a removed key can sign then has too low a number, so followers ignore it as they
 * ignore any replayed release. The last term has no grants, because they could not be revoked.
 *
 * A grant whose KEY is all zeros is a confirmation. The owner signs a copy of a signer's record
 * with it, and so confirms that NAME has made that release (history.h).
 */
#ifndef DHT_SHARE_CHANNEL_GRANT_H
#define DHT_SHARE_CHANNEL_GRANT_H

#include "base/bytes.h"
#include "cli/channel.h"

#define GRANT_TERM_NUMBERS 10000
#define GRANT_LAST_TERM    1677 /* that of the highest release number */
#define GRANT_NAME_LEN     31
#define GRANT_LINE         (2 * sizeof(struct grant) + 1) /* with the newline or NUL */
#define GRANT_OWNER        "owner"                        /* no signer has this name */
#define GRANTS_MAX         32

/* These are its bytes on the wire. All zeros: there is none. */
struct grant {
	uint8_t signature[64], term[2], key[32];
	char name[GRANT_NAME_LEN + 1];
};

/* The signers of one term, each with another key. */
struct grants {
	struct grant all[GRANTS_MAX];
	size_t count;
};

static inline uint32_t grant_term_of(uint32_t sequence)
{
	return sequence / GRANT_TERM_NUMBERS;
}

/* Returns the first number of the term that follows this release. */
static inline uint32_t grant_next_term(uint32_t sequence)
{
	return (grant_term_of(sequence) + 1) * GRANT_TERM_NUMBERS;
}

static inline uint32_t grant_term(const struct grant *g)
{
	return load_be16(g->term);
}

static inline bool grant_exists(const struct grant *g)
{
	return g->name[0] != '\0';
}

/* Whether it is a signer's grant, and no confirmation. */
static inline bool grant_has_key(const struct grant *g)
{
	return memcmp(g->key, (uint8_t[sizeof(g->key)]){}, sizeof(g->key)) != 0;
}

/* Whether a record with this grant may have this number. */
[[nodiscard]] bool grant_covers(const struct grant *g, uint32_t sequence);

/* Whether there is a grant, and its term ends before this release. */
[[nodiscard]] bool grant_has_ended(const struct grant *g, uint32_t sequence);

/* Whether the owner may open the term after this release, with so many signers. */
[[nodiscard]] bool grant_may_open_term(uint32_t sequence, size_t signers);

/* Whether the text may be a signer's name. It is then safe in a log and in a table. */
[[nodiscard]] bool grant_is_name(const char *text);

/* Sets the term, and signs the key and name that g has. secret: the owner's, in libsodium's form.
 */
void grant_sign(
	struct grant *g, uint32_t term, const struct channel *c, const uint8_t secret[static 64]);

/* Accepts any bytes. Returns whether the owner has signed them for this channel. */
[[nodiscard]] bool grant_is_valid(const struct grant *g, const struct channel *c);

const struct grant *grants_find(const struct grants *list, const uint8_t key[static 32]);

/* Returns false if the list is full or has the key already, or if g has no key. */
bool grants_add(struct grants *list, const struct grant *g);

/* Whether both have the same keys under the same names. */
bool grants_equal(const struct grants *a, const struct grants *b);

#endif
