/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/api/api.h"

#include <limits.h>
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/hex.h"
#include "conf/secret.h"
#include "daemon/cluster/keyring.h"
#include "daemon/cluster/keys.h"
#include "daemon/cluster/members.h"
#include "daemon/conf/key_file.h"
#include "daemon/log/log.h"
#include "sys/text_json.h"

struct control_answer daemon_list_keys(void *daemon, const struct control_call *)
{
	struct daemon *d = daemon;

	return control_reply(
		json_pack("{s:o}", "keys", keyring_json(&d->conf.cluster_keys, daemon_census(d))));
}

/* Identifies the file by device and inode, because dhtctl may run in another container, where the
 * same path is another file. */
static json_t *id_of(const char *file)
{
	struct stat st;

	if (stat(file, &st) != 0)
		return json_null();
	return json_sprintf("%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
}

struct control_answer daemon_get_key_file(void *daemon, const struct control_call *)
{
	const struct daemon *d = daemon;
	char path[PATH_MAX];
	const char *source = daemon_keys_path(d, path);
	bool named = daemon_keys_are_in_file(&d->conf);
	char *text = key_file_wanted(source, &d->conf.cluster_keys);
	json_t *answer = json_pack("{s:o, s:o, s:s}", "file", text_json(named ? source : NULL),
		"fileId", named ? id_of(source) : json_null(), "text", text ? text : "");

	secret_free(text);
	return control_reply(answer);
}

/* Writes the keys to cluster.key_file, if that is set. Returns whether they survive a restart; if
 * not, reason says why. */
static bool save_keys(const struct daemon *d, char reason[static KEY_FILE_REASON])
{
	if (daemon_keys_are_in_file(&d->conf))
		return key_file_write(d->conf.c.cluster.key_file, &d->conf.cluster_keys, reason) ==
		       0;
	snprintf(reason, KEY_FILE_REASON,
		"the keys came from systemd's credential " CONF_KEY_CREDENTIAL);
	return false;
}

/* ---- Changes ---- */

/* Finishes a change of key `id`: applies, logs and saves the keys, and builds the reply. If the
 * change was refused, just returns the refusal. */
static struct control_answer change(struct daemon *d, const struct control_call *call, uint8_t id,
	const char *what, struct control_answer refusal)
{
	char reason[KEY_FILE_REASON] = "", text[3];

	if (refusal.error)
		return refusal;
	daemon_seal_changed(d);
	hex_encode(&id, 1, text);
	log_event(LOG_EVENT_KEYS_CHANGED, (struct log_field[]){{"DHT_KEY", text}, {}},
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
