/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/daemon_state.h"

#include <limits.h>
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/hex.h"
#include "conf/secret.h"
#include "daemon/conf/key_file.h"
#include "daemon/key_watch.h"
#include "daemon/keyring.h"
#include "daemon/log/log.h"
#include "daemon/store/now.h"
#include "sys/readable.h"
#include "sys/text_json.h"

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

struct control_answer daemon_list_keys(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;

	(void)call;
	return control_reply(
		json_pack("{s:o}", "keys", keyring_json(&d->conf.cluster_keys, daemon_census(d))));
}

/* ---- Where the keys are stored ---- */

static bool from_file(const struct conf *conf)
{
	return conf->c.cluster.key_file[0] != '\0';
}

/* The path of cluster.key_file, or that of systemd's credential. */
static const char *source_of(const struct daemon *d, char path[static PATH_MAX])
{
	const char *credentials = getenv("CREDENTIALS_DIRECTORY");

	if (from_file(&d->conf))
		return d->conf.c.cluster.key_file;
	snprintf(path, PATH_MAX, "%s/" CONF_KEY_CREDENTIAL, credentials ? credentials : "");
	return path;
}

void daemon_keys_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	char path[PATH_MAX];

	told[0] = '\0';
	if (d->conf.cluster_keys.count)
		key_watch_look(
			source_of(d, path), &d->conf.cluster_keys, !from_file(&d->conf), told);
}

/* A start accepts such a file on a read-only mount, for the sake of containers. The unit makes all
 * of /etc read-only, but only for the service: an administrator can change the mode. */
void daemon_secrets_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	const struct config *c = &d->conf.c;
	bool plain = c->password[0] && !secret_is_hash(c->password);
	const char *files[] = {c->cluster.key_file, c->password_file, c->clients.keys_file,
		plain ? conf_place(&d->conf, "password").file : NULL};
	char fix[SECRET_FIX_MAX];
	struct stat st;

	told[0] = '\0';
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]) && readable_is_service(); i++) {
		if (!files[i] || stat(files[i], &st) != 0 || !(st.st_mode & S_IROTH))
			continue;
		readable_protect(fix, sizeof(fix), files[i]);
		snprintf(told, HEALTH_FAULT_MAX, "every user can read a secret: %s", fix);
		return;
	}
}

void daemon_keep_keys(const struct daemon *d, struct conf *next)
{
	if (from_file(&d->conf) || from_file(next) ||
		sodium_memcmp(&next->cluster_keys, &d->first_keys, sizeof(d->first_keys)) != 0)
		return;
	next->cluster_keys = d->conf.cluster_keys;
}

/* The file's device and inode: in another container the same name may be another file. */
static json_t *id_of(const char *file)
{
	struct stat st;

	if (stat(file, &st) != 0)
		return json_null();
	return json_sprintf("%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
}

struct control_answer daemon_get_key_file(void *daemon, const struct control_call *call)
{
	const struct daemon *d = daemon;
	char path[PATH_MAX];
	const char *source = source_of(d, path);
	bool named = from_file(&d->conf);
	char *text = key_file_wanted(source, &d->conf.cluster_keys);
	json_t *answer = json_pack("{s:o, s:o, s:s}", "file", text_json(named ? source : NULL),
		"fileId", named ? id_of(source) : json_null(), "text", text ? text : "");

	(void)call;
	secret_free(text);
	return control_reply(answer);
}

/* Writes the keys to cluster.key_file, if that is set. Returns whether they survive a restart; if
 * not, reason says why. */
static bool save_keys(const struct daemon *d, char reason[static KEY_FILE_REASON])
{
	if (from_file(&d->conf))
		return key_file_write(d->conf.c.cluster.key_file, &d->conf.cluster_keys, reason) ==
		       0;
	snprintf(reason, KEY_FILE_REASON,
		"the keys came from systemd's credential " CONF_KEY_CREDENTIAL);
	return false;
}

/* ---- Changes ---- */

/* Puts the changed keys to use, and answers the call that has changed the one with this id; or
 * passes on why it was refused. */
static struct control_answer change(struct daemon *d, const struct control_call *call, uint8_t id,
	const char *what, struct control_answer refusal)
{
	char reason[KEY_FILE_REASON] = "", text[3];

	if (refusal.error)
		return refusal;
	daemon_seal_changed(d);
	hex_encode(&id, 1, text);
	log_event(LOG_EVENT_KEYS_CHANGED, (struct log_field[]){{"DHT_KEY", text}, {0}},
		"cluster key %s %s, asked by %s", text, what, call->asked_by);
	bool kept = save_keys(d, reason);
	return control_reply(json_pack("{s:o, s:s, s:b, s:o}", "keys",
		keyring_json(&d->conf.cluster_keys, daemon_census(d)), "id", text, "persistent",
		kept, "problem", text_json(kept ? NULL : reason)));
}

struct control_answer daemon_add_key(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	uint8_t key[SEAL_KEY_LEN];

	if (!d->cluster)
		return daemon_no_cluster();
	control_bytes(call, "key", key, sizeof(key));
	struct control_answer refusal = keyring_add(&d->conf.cluster_keys, key);
	uint8_t id = seal_key_id(key);
	sodium_memzero(key, sizeof(key));
	return change(d, call, id, "added", refusal);
}

struct control_answer daemon_use_key(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	uint8_t id;

	if (!d->cluster)
		return daemon_no_cluster();
	control_bytes(call, "id", &id, 1);
	return change(d, call, id, "encrypts from now on",
		keyring_use(&d->conf.cluster_keys, id, daemon_census(d)));
}

struct control_answer daemon_remove_key(void *daemon, const struct control_call *call)
{
	struct daemon *d = daemon;
	uint8_t id;

	if (!d->cluster)
		return daemon_no_cluster();
	control_bytes(call, "id", &id, 1);
	return change(d, call, id, "removed",
		keyring_remove(&d->conf.cluster_keys, id, daemon_census(d)));
}
