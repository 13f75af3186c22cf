/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * encryption: the current share keys, encryption mode and trusted local users of `dht share`. It
 * decides from them which requests are served.
 *
 * With a key, a local user who is not trusted is a *guest*, and gets only public files
 * (folder/privacy.h). The user's own machine decides that, and marks the user's pass.
 *
 * The check is repeated for each request, not only at the TLS handshake. So a removed key, an
 * expired pass and the mode "require" also affect connections that were opened earlier. A response
 * that has already begun is completed. All functions are thread-safe.
 */
#ifndef DHT_SHARE_TLS_ENCRYPTION_H
#define DHT_SHARE_TLS_ENCRYPTION_H

#include <pthread.h>

#include "conf/setting.h"
#include "http/http.h"
#include "share/tls/pass.h"

#define ENCRYPTION_REFUSAL_MAX 400
#define ENCRYPTION_USERS_MAX   64

/* A fleet goes through these modes in order when it switches from plain HTTP to TLS. */
enum encryption_mode {
	ENCRYPTION_ACCEPT,  /* serves plain HTTP and TLS; sends its requests in plain HTTP */
	ENCRYPTION_USE,     /* serves both; sends its requests over TLS */
	ENCRYPTION_REQUIRE, /* like ENCRYPTION_USE, but only loopback gets plain HTTP */
	ENCRYPTION_MODES
};

extern const char *const encryption_mode_names[ENCRYPTION_MODES + 1]; /* NULL-terminated */

struct encryption_conf {
	struct share_keys keys; /* none: there is no TLS, whatever the mode */
	enum encryption_mode mode;
	struct user_name users[ENCRYPTION_USERS_MAX]; /* share.users; the rest are "" */
};

/* How an accepted request was authenticated: not at all (plain HTTP), with the first share key, or
 * with another key. Plain requests from a loopback address are not counted. */
enum encryption_by { ENCRYPTION_PLAIN, ENCRYPTION_FIRST_KEY, ENCRYPTION_OTHER_KEY, ENCRYPTION_BYS };

/* A copy of the state without the secret keys, for status output. */
struct encryption_status {
	size_t key_count;
	char ids[SHARE_KEYS_MAX][SHARE_KEY_ID + 1];
	enum encryption_mode mode;
	uint64_t requests[ENCRYPTION_BYS];
};

struct encryption {
	pthread_mutex_t lock;
	struct encryption_conf conf;
	uint64_t requests[ENCRYPTION_BYS];
};

/* Returns the keys to use for requests to other machines, or NULL if requests use plain HTTP. */
const struct share_keys *encryption_sends(const struct encryption_conf *conf);

/* If the mode requires TLS, writes the HTTP response (426) that refuses a plain connection, and
 * returns out. Returns NULL if plain connections are served. */
const char *encryption_refusal(
	const struct encryption_conf *conf, char out[static ENCRYPTION_REFUSAL_MAX]);

void encryption_init(struct encryption *e, const struct encryption_conf *conf);
void encryption_update(struct encryption *e, const struct encryption_conf *conf);
void encryption_fini(struct encryption *e);

/* Implements find_secret() of struct http_tls. `identity` is the name of a client's pass. Writes
 * the secret of that pass, or returns false and sets *why if the pass is not valid. */
bool encryption_find_secret(struct encryption *e, const char *identity,
	uint8_t secret[static HTTP_SECRET_LEN], enum http_refusal *why);

/* Whether a request may be answered; if so, it is counted. `identity` is the result of
 * http_identity(): the name of the client's pass, or NULL for plain HTTP. */
[[nodiscard]] bool encryption_admit(
	struct encryption *e, const struct ip *client, const char *identity);

/* Makes a pass for a local program. Returns false if other machines are asked in plain HTTP. */
bool encryption_issue(struct encryption *e, bool is_for_guest, struct pass *out);

/* Whether share.users is set, so that only trusted users get passes and files. */
bool encryption_limits_users(struct encryption *e);

/* Whether this is root, the service's own user, a member of the group _dht-share, or in
 * share.users. It may wait briefly for the user database (sys/accounts.h). */
[[nodiscard]] bool encryption_trusts(struct encryption *e, uid_t uid);

/* The same for the process at the other end of a Unix socket. It may also have the group _dht-share
 * without the user database, as from systemd's SupplementaryGroups= or Docker's --group-add. */
[[nodiscard]] bool encryption_trusts_peer(struct encryption *e, int fd);

struct encryption_status encryption_status(struct encryption *e);

#endif
