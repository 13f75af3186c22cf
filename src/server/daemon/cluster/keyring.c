/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/keyring.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "daemon/log/log.h"

/* ---- Which member has which key ---- */

static bool counts(const struct member_info *m)
{
	return peer_state_is_up(m->state);
}

static bool member_has(const struct member_info *m, uint8_t id)
{
	return memchr(m->profile.key_ids, id, m->profile.key_count) != NULL;
}

static bool member_seals(const struct member_info *m, uint8_t id)
{
	return m->profile.key_count > 0 && m->profile.key_ids[0] == id;
}

/* Returns the key's index, or SEAL_KEYS_MAX if it is absent. */
static size_t index_of_key(const struct seal_keys *keys, uint8_t id)
{
	for (size_t i = 0; i < keys->count; i++)
		if (keys->key[i].id == id)
			return i;
	return SEAL_KEYS_MAX;
}

/* Returns the first live member that lacks the key `id`. If `seals` is true, it looks instead for
 * one that encrypts with that key. Returns NULL if there is none. *more is set to the number of
 * further such members. */
static const struct member_info *find_member(
	const struct census *c, uint8_t id, bool seals, size_t *more)
{
	const struct member_info *found = NULL;
	size_t n = 0;

	for (size_t i = 0; i < c->count; i++) {
		const struct member_info *m = &c->all[i];
		if (!counts(m) || (seals ? !member_seals(m, id) : member_has(m, id)))
			continue;
		if (n++ == 0)
			found = m;
	}
	*more = n ? n - 1 : 0;
	return found;
}

/* ---- Changes ---- */

static const struct control_answer done = {.error = NULL};

static struct control_answer not_found(uint8_t id)
{
	return control_refuse(
		CONTROL_NOT_FOUND, "dhtctl keys lists them", "this server has no key %02x", id);
}

/* Builds a refusal such as "the key 3f: 192.0.2.7:8471 does not have it (and 2 more)". */
static struct control_answer refuse_for(
	const char *hint, uint8_t id, const struct member_info *m, size_t more, const char *what)
{
	char at[ADDR_TEXT_MAX], others[40] = "";

	addr_format(&m->id, at);
	log_text_more(others, sizeof(others), more);
	return control_refuse(CONTROL_REFUSED, hint, "the key %02x: %s %s%s", id, at, what, others);
}

static const char add_it[] =
	"run dhtctl keys add on that server first, or wait a second if you just did";

struct control_answer keyring_add(struct seal_keys *keys, const uint8_t key[static SEAL_KEY_LEN])
{
	uint8_t id = seal_key_id(key);
	size_t at = index_of_key(keys, id);

	if (keys->count == 0)
		return control_refuse(CONTROL_REFUSED,
			"set cluster.key_file on all servers and restart them",
			"the cluster has no keys, so its traffic is not encrypted");
	if (at < keys->count && sodium_memcmp(keys->key[at].key, key, SEAL_KEY_LEN) == 0)
		return control_refuse(CONTROL_REFUSED, "dhtctl keys lists them",
			"this server has the key %02x already", id);
	if (at < keys->count)
		return control_refuse(CONTROL_REFUSED, "make a new key: dhtctl keygen",
			"another key has the id %02x already", id);
	if (keys->count == SEAL_KEYS_MAX)
		return control_refuse(CONTROL_REFUSED, "remove one that nobody uses: dhtctl keys",
			"there are %d keys already", SEAL_KEYS_MAX);
	keys->key[keys->count].id = id;
	memcpy(keys->key[keys->count++].key, key, SEAL_KEY_LEN);
	return done;
}

struct control_answer keyring_use(struct seal_keys *keys, uint8_t id, const struct census *c)
{
	size_t at = index_of_key(keys, id), more;

	if (at >= keys->count)
		return not_found(id);
	const struct member_info *m = find_member(c, id, false, &more);
	if (m)
		return refuse_for(add_it, id, m, more, "does not have it");
	struct seal_key first = keys->key[at];
	memmove(&keys->key[1], &keys->key[0], at * sizeof(first));
	keys->key[0] = first;
	sodium_memzero(&first, sizeof(first));
	return done;
}

struct control_answer keyring_remove(struct seal_keys *keys, uint8_t id, const struct census *c)
{
	size_t at = index_of_key(keys, id), more;

	if (at >= keys->count)
		return not_found(id);
	if (keys->count == 1)
		return control_refuse(CONTROL_REFUSED, "add another key first: dhtctl keys add",
			"the key %02x is the only one", id);
	const struct member_info *m = find_member(c, id, true, &more);
	if (m)
		return refuse_for("switch that server to another key first (dhtctl keys use), or "
				  "wait a second if you just did",
			id, m, more, "encrypts with it");
	uint8_t next = keys->key[1].id;
	m = at == 0 ? find_member(c, next, false, &more) : NULL;
	if (m)
		return refuse_for(add_it, next, m, more,
			"does not have it, and this server would encrypt with it next");
	keys->count--;
	memmove(&keys->key[at], &keys->key[at + 1], (keys->count - at) * sizeof(keys->key[0]));
	sodium_memzero(&keys->key[keys->count], sizeof(keys->key[0]));
	return done;
}

/* ---- Warnings for a reloaded key file ---- */

#define NAMED_MAX 3
#define NAMES_MAX (NAMED_MAX * ADDR_TEXT_MAX + 40)

static bool cannot_hear(const struct seal_keys *keys, const struct member_info *m)
{
	return m->profile.key_count > 0 && !member_has(m, keys->key[0].id);
}

/* Whether the member encrypts with a key that this server lacks. Members that cannot_hear() already
 * reports are excluded. */
static bool is_not_heard(const struct seal_keys *keys, const struct member_info *m)
{
	return m->profile.key_count > 0 && !cannot_hear(keys, m) &&
	       index_of_key(keys, m->profile.key_ids[0]) >= keys->count;
}

/* Lists the live members that match is_one, as in "192.0.2.7:8471, 192.0.2.8:8471 (and 2 more)".
 * Writes "" if none does. */
static void name_members(const struct seal_keys *keys, const struct census *c,
	bool (*is_one)(const struct seal_keys *keys, const struct member_info *m),
	char out[static NAMES_MAX])
{
	size_t n = 0, len = 0;

	out[0] = '\0';
	for (size_t i = 0; i < c->count; i++) {
		char at[ADDR_TEXT_MAX];
		if (!counts(&c->all[i]) || !is_one(keys, &c->all[i]) || n++ >= NAMED_MAX)
			continue;
		addr_format(&c->all[i].id, at);
		len += (size_t)snprintf(out + len, NAMES_MAX - len, "%s%s", n > 1 ? ", " : "", at);
	}
	log_text_more(out, NAMES_MAX, n > NAMED_MAX ? n - NAMED_MAX : 0);
}

size_t keyring_warn(const struct seal_keys *keys, const struct census *c,
	char out[static KEYRING_WARNINGS][KEYRING_WARNING_MAX])
{
	char names[NAMES_MAX];
	size_t n = 0;

	if (keys->count == 0)
		return 0;
	name_members(keys, c, cannot_hear, names);
	if (names[0])
		snprintf(out[n++], KEYRING_WARNING_MAX,
			"key %02x encrypts, and is missing at %s: add it as the second key "
			"everywhere first",
			keys->key[0].id, names);
	name_members(keys, c, is_not_heard, names);
	if (names[0])
		snprintf(out[n++], KEYRING_WARNING_MAX,
			"this server no longer has the key that is in use at %s: let all servers "
			"use the new key first",
			names);
	return n;
}

/* ---- JSON ---- */

/* Describes a key: how many live members, including this server, have it and encrypt with it. */
static json_t *key_json(const struct seal_keys *keys, const struct census *c, uint8_t id)
{
	size_t at = index_of_key(keys, id);
	bool here = at < keys->count;
	int held = here, sealing = here && at == 0, members = 1;
	char text[3];

	snprintf(text, sizeof(text), "%02x", id);
	for (size_t i = 0; i < c->count; i++) {
		if (!counts(&c->all[i]))
			continue;
		members++;
		held += member_has(&c->all[i], id);
		sealing += member_seals(&c->all[i], id);
	}
	return json_pack("{s:s, s:b, s:b, s:i, s:i, s:i}", "id", text, "here", here, "seals",
		here && at == 0, "held", held, "sealing", sealing, "members", members);
}

json_t *keyring_json(const struct seal_keys *keys, const struct census *c)
{
	json_t *list = json_array();
	bool known[UINT8_MAX + 1] = {false};
	int err = list ? 0 : -1;

	for (size_t i = 0; i < keys->count; i++) {
		known[keys->key[i].id] = true;
		err |= json_array_append_new(list, key_json(keys, c, keys->key[i].id));
	}
	for (size_t i = 0; i < c->count; i++) {
		const struct member_info *m = &c->all[i];
		for (size_t k = 0; counts(m) && k < m->profile.key_count; k++) {
			uint8_t id = m->profile.key_ids[k];
			if (!known[id])
				err |= json_array_append_new(list, key_json(keys, c, id));
			known[id] = true;
		}
	}
	return control_whole(list, err);
}
