/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/keys.h"

#include <limits.h>
#include <sodium.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "conf/secret.h"
#include "daemon/cluster/key_watch.h"
#include "daemon/store/boot_id.h"
#include "daemon/store/now.h"
#include "sys/readable.h"

/* Derives a 32-byte secret from key. The label `what`, including its NUL, keeps secrets for
 * different purposes apart. */
static void derive(const char *what, const uint8_t *key, size_t len, uint8_t out[static 32])
{
	crypto_generichash(out, 32, (const uint8_t *)what, strlen(what) + 1, key, len);
}

void daemon_secrets(
	const struct seal_keys *keys, uint8_t cookies[static 32], uint8_t connections[static 32])
{
	derive("cookies", keys->key[0].key, sizeof(keys->key[0].key), cookies);
	derive("connections", keys->key[0].key, sizeof(keys->key[0].key), connections);
}

void daemon_boot_secret(uint8_t master[static 32])
{
	static const uint8_t unknown[BOOT_ID_LEN];
	uint8_t boot[BOOT_ID_LEN];

	boot_id(boot);
	if (memcmp(boot, unknown, sizeof(boot)) != 0)
		derive("connections", boot, sizeof(boot), master);
}

void daemon_seal_changed(struct daemon *d)
{
	struct now now = clock_now();
	uint8_t cookies[32], connections[32];

	seal_set_keys(d->seal, &d->conf.cluster_keys);
	daemon_secrets(&d->conf.cluster_keys, cookies, connections);
	server_set_cookies(d->server, cookies, &now);
	server_set_connections(d->server, connections, &now);
	sodium_memzero(cookies, sizeof(cookies));
	sodium_memzero(connections, sizeof(connections));
	members_keys_changed(cluster_members(cluster_thread_lock(d->cluster)));
	cluster_thread_unlock(d->cluster);
}

/* ---- Where the keys are stored ---- */

bool daemon_keys_are_in_file(const struct conf *conf)
{
	return conf->c.cluster.key_file[0] != '\0';
}

const char *daemon_keys_path(const struct daemon *d, char path[static PATH_MAX])
{
	const char *credentials = getenv("CREDENTIALS_DIRECTORY");

	if (daemon_keys_are_in_file(&d->conf))
		return d->conf.c.cluster.key_file;
	snprintf(path, PATH_MAX, "%s/" CONF_KEY_CREDENTIAL, credentials ? credentials : "");
	return path;
}

void daemon_keys_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	char path[PATH_MAX];

	told[0] = '\0';
	if (d->conf.cluster_keys.count)
		key_watch_look(daemon_keys_path(d, path), &d->conf.cluster_keys,
			!daemon_keys_are_in_file(&d->conf), told);
}

/* A secret that has become world-readable would keep the service from starting again. */
void daemon_secrets_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	const struct config *c = &d->conf.c;
	bool plain = c->password[0] && !secret_is_hash(c->password);
	const char *files[] = {c->cluster.key_file, c->password_file, c->clients.keys_file,
		plain ? conf_place(&d->conf, "password").file : NULL};
	char fix[SECRET_FIX_MAX];
	struct stat st;

	told[0] = '\0';
	for (size_t i = 0; i < countof(files) && readable_is_service(); i++) {
		if (!files[i] || stat(files[i], &st) != 0 || !(st.st_mode & S_IROTH))
			continue;
		readable_protect(fix, sizeof(fix), files[i]);
		snprintf(told, HEALTH_FAULT_MAX, "every user can read a secret: %s", fix);
		return;
	}
}

void daemon_keep_keys(const struct daemon *d, struct conf *next)
{
	if (daemon_keys_are_in_file(&d->conf) || daemon_keys_are_in_file(next) ||
		sodium_memcmp(&next->cluster_keys, &d->first_keys, sizeof(d->first_keys)) != 0)
		return;
	next->cluster_keys = d->conf.cluster_keys;
}
