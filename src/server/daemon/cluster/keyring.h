/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * keyring: changing a cluster's keys without cutting off any member.
 *
 *     add, on all servers ─▶ use, on all servers ─▶ remove the old one, on all servers
 *
 * A step is refused when it would cut off a live member. A key may be used for encryption only when
 * all members have it, and may be removed only when no member encrypts with it. Each member reports
 * which keys it has (struct peer_profile), so a step is allowed once all members have reported the
 * previous step.
 *
 * A key is named by its id. A server never holds two keys with the same id.
 */
#ifndef DHT_DAEMON_CLUSTER_KEYRING_H
#define DHT_DAEMON_CLUSTER_KEYRING_H

#include <jansson.h>
#include <stdint.h>

#include "core/seal/seal.h"
#include "daemon/control/census.h"
#include "daemon/control/control.h"

/* Each of these functions modifies *keys, or leaves it unchanged and returns an answer whose
 * `error` says why. */
struct control_answer keyring_add(struct seal_keys *keys, const uint8_t key[static SEAL_KEY_LEN]);
struct control_answer keyring_use(struct seal_keys *keys, uint8_t id, const struct census *c);
struct control_answer keyring_remove(struct seal_keys *keys, uint8_t id, const struct census *c);

#define KEYRING_WARNINGS    2
#define KEYRING_WARNING_MAX 400

/* Reloading the key file bypasses the checks of the functions above. This writes warnings about the
 * live members that the new keys cut off: those that cannot decrypt what this server sends, and
 * those that encrypt with a key that it lacks. Returns the number of warnings. */
size_t keyring_warn(const struct seal_keys *keys, const struct census *c,
	char out[static KEYRING_WARNINGS][KEYRING_WARNING_MAX]);

/* Returns a new array of all keys that this server or any member has, this server's first, or NULL
 * if out of memory. */
json_t *keyring_json(const struct seal_keys *keys, const struct census *c);

#endif
