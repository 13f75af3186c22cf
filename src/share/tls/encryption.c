/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/tls/encryption.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "share/tls/share_keys.h"
#include "sys/accounts.h"
#include "sys/group.h"
#include "sys/local_user.h"

static_assert(PASS_SECRET_LEN == HTTP_SECRET_LEN && PASS_NAME_LEN < HTTP_IDENTITY_MAX,
	"a pass is the pre-shared key");

const char *const encryption_mode_names[ENCRYPTION_MODES + 1] = {"accept", "use", "require", NULL};

const struct share_keys *encryption_sends(const struct encryption_conf *conf)
{
	return conf->keys.count > 0 && conf->mode != ENCRYPTION_ACCEPT ? &conf->keys : NULL;
}

static bool is_required(const struct encryption_conf *conf)
{
	return conf->keys.count > 0 && conf->mode == ENCRYPTION_REQUIRE;
}

/* It has no body, because the request is not read, and may be a HEAD. */
const char *encryption_refusal(
	const struct encryption_conf *conf, char out[static ENCRYPTION_REFUSAL_MAX])
{
	char ids[SHARE_KEYS_MAX * (SHARE_KEY_ID + 1) + 1] = "";

	if (!is_required(conf))
		return NULL;
	for (size_t i = 0, at = 0; i < conf->keys.count; i++)
		at += (size_t)snprintf(ids + at, sizeof(ids) - at, " %s", conf->keys.key[i].id);
	snprintf(out, ENCRYPTION_REFUSAL_MAX,
		"HTTP/1.1 426 Upgrade Required\r\nUpgrade: TLS/1.3\r\nConnection: Upgrade, "
		"close\r\n"
		"Dht-Keys:%s\r\nContent-Length: 0\r\n\r\n",
		ids);
	return out;
}

void encryption_init(struct encryption *e, const struct encryption_conf *conf)
{
	*e = (struct encryption){.conf = *conf};
	pthread_mutex_init(&e->lock, NULL);
}

void encryption_update(struct encryption *e, const struct encryption_conf *conf)
{
	pthread_mutex_lock(&e->lock);
	e->conf = *conf;
	pthread_mutex_unlock(&e->lock);
}

void encryption_fini(struct encryption *e)
{
	sodium_memzero(&e->conf, sizeof(e->conf));
	pthread_mutex_destroy(&e->lock);
}

bool encryption_find_secret(struct encryption *e, const char *identity,
	uint8_t secret[static HTTP_SECRET_LEN], enum http_refusal *why)
{
	const struct share_key *key = NULL;

	pthread_mutex_lock(&e->lock);
	enum pass_verdict verdict = pass_check(&e->conf.keys, identity, (uint64_t)time(NULL), &key);
	if (verdict == PASS_GOOD)
		pass_secret(secret, key, identity);
	else
		*why = verdict == PASS_EXPIRED       ? HTTP_EXPIRED
		       : verdict == PASS_UNKNOWN_KEY ? HTTP_UNKNOWN_KEY
		                                     : HTTP_NO_IDENTITY;
	pthread_mutex_unlock(&e->lock);
	return verdict == PASS_GOOD;
}

bool encryption_admit(struct encryption *e, const struct ip *client, const char *identity)
{
	const struct share_keys *keys = &e->conf.keys;
	const struct share_key *key = NULL;

	if (!identity && ip_is_loopback(client))
		return true;
	pthread_mutex_lock(&e->lock);
	bool admits = identity ? pass_check(keys, identity, (uint64_t)time(NULL), &key) == PASS_GOOD
	                       : !is_required(&e->conf);
	if (admits)
		e->requests[!key               ? ENCRYPTION_PLAIN
			    : key == keys->key ? ENCRYPTION_FIRST_KEY
					       : ENCRYPTION_OTHER_KEY]++;
	pthread_mutex_unlock(&e->lock);
	return admits;
}

bool encryption_issue(struct encryption *e, bool is_for_guest, struct pass *out)
{
	pthread_mutex_lock(&e->lock);
	const struct share_keys *keys = encryption_sends(&e->conf);
	if (keys)
		share_keys_issue(keys, is_for_guest, out);
	pthread_mutex_unlock(&e->lock);
	return keys != NULL;
}

bool encryption_limits_users(struct encryption *e)
{
	pthread_mutex_lock(&e->lock);
	bool limits = e->conf.users[0].name[0] != '\0';
	pthread_mutex_unlock(&e->lock);
	return limits;
}

static bool is_member(uid_t uid, const char *group)
{
	return accounts_is_member(uid, accounts_group(group, ACCOUNTS_WAIT));
}

bool encryption_trusts(struct encryption *e, uid_t uid)
{
	struct user_name users[ENCRYPTION_USERS_MAX];

	if (uid == LOCAL_USER_NONE || local_user_is_own(uid))
		return uid != LOCAL_USER_NONE;
	pthread_mutex_lock(&e->lock);
	memcpy(users, e->conf.users, sizeof(users));
	pthread_mutex_unlock(&e->lock);
	for (size_t i = 0; i < ENCRYPTION_USERS_MAX && users[i].name[0]; i++) {
		const char *name = users[i].name;
		if (name[0] == '@'
				? is_member(uid, name + 1)
				: accounts_is_id(uid) && uid == accounts_user(name, ACCOUNTS_WAIT))
			return true;
	}
	return is_member(uid, LOCAL_USER_SHARE);
}

bool encryption_trusts_peer(struct encryption *e, int fd)
{
	if (encryption_trusts(e, local_user_of(fd)))
		return true;
	id_t group = accounts_group(LOCAL_USER_SHARE, ACCOUNTS_WAIT);
	return accounts_is_id(group) && group_has_peer(group, fd);
}

struct encryption_status encryption_status(struct encryption *e)
{
	pthread_mutex_lock(&e->lock);
	struct encryption_status s = {.key_count = e->conf.keys.count, .mode = e->conf.mode};
	for (size_t i = 0; i < s.key_count; i++)
		memcpy(s.ids[i], e->conf.keys.key[i].id, sizeof(s.ids[i]));
	memcpy(s.requests, e->requests, sizeof(s.requests));
	pthread_mutex_unlock(&e->lock);
	return s;
}
