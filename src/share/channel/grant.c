/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/grant.h"

#include <sodium.h>
#include <stddef.h>
#include <strings.h>

#include "share/channel/signature.h"

#define PURPOSE      "dht grant 1"
#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define AT_FIELDS    offsetof(struct grant, term)
#define FIELDS_LEN   (sizeof(struct grant) - AT_FIELDS)
#define TEXT_LEN     (sizeof(PURPOSE) - 1 + 32 + FIELDS_LEN)

static_assert(sizeof(struct grant) == 64 + 2 + 32 + 32, "the struct is the format");

bool grant_covers(const struct grant *g, uint32_t sequence)
{
	return grant_term_of(sequence) == grant_term(g) && sequence % GRANT_TERM_NUMBERS != 0;
}

bool grant_has_ended(const struct grant *g, uint32_t sequence)
{
	return grant_exists(g) && grant_term(g) < grant_term_of(sequence);
}

bool grant_may_open_term(uint32_t sequence, size_t signers)
{
	uint32_t terms_needed = signers > 0 ? 2 : 1;

	return grant_term_of(sequence) + terms_needed <= GRANT_LAST_TERM;
}

bool grant_is_name(const char *text)
{
	size_t len = strnlen(text, GRANT_NAME_LEN + 1);

	return len <= GRANT_NAME_LEN && strspn(text, ALPHANUMERIC) > 0 &&
	       strspn(text, ALPHANUMERIC "._-") == len && strcasecmp(text, GRANT_OWNER) != 0;
}

static void signed_text(
	const struct grant *g, const struct channel *c, uint8_t out[static TEXT_LEN])
{
	uint8_t *end = mempcpy(out, PURPOSE, strlen(PURPOSE));

	end = mempcpy(end, c->id, sizeof(c->id));
	memcpy(end, (const uint8_t *)g + AT_FIELDS, FIELDS_LEN);
}

void grant_sign(
	struct grant *g, uint32_t term, const struct channel *c, const uint8_t secret[static 64])
{
	uint8_t text[TEXT_LEN];

	store_be16(g->term, (uint16_t)term);
	signed_text(g, c, text);
	crypto_sign_detached(g->signature, NULL, text, sizeof(text), secret);
}

bool grant_is_valid(const struct grant *g, const struct channel *c)
{
	uint8_t text[TEXT_LEN];

	signed_text(g, c, text);
	return grant_is_name(g->name) &&
	       signature_is_valid(g->signature, text, sizeof(text), c->key);
}

/* ---- The signers of a term ---- */

const struct grant *grants_find(const struct grants *list, const uint8_t key[static 32])
{
	for (const struct grant *g = list->all; g < list->all + list->count; g++)
		if (memcmp(g->key, key, sizeof(g->key)) == 0)
			return g;
	return NULL;
}

bool grants_add(struct grants *list, const struct grant *g)
{
	if (!grant_has_key(g) || grants_find(list, g->key) || list->count == GRANTS_MAX)
		return false;
	list->all[list->count++] = *g;
	return true;
}

bool grants_equal(const struct grants *a, const struct grants *b)
{
	for (const struct grant *g = a->all; g < a->all + a->count; g++) {
		const struct grant *other = grants_find(b, g->key);
		if (!other || strcmp(other->name, g->name) != 0)
			return false;
	}
	return a->count == b->count;
}
