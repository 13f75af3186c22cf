/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * encryption: the share keys, the mode and the local users that `dht share` has now, and whom they
 * admit.
 *
 * Each request is checked again, not only each handshake. So a removed key, an expired pass and the
 * mode "require" also count for connections that were opened earlier. A response that has begun is
 * finished. All functions are thread-safe.
 */
#ifndef DHT_SHARE_TLS_ENCRYPTION_H
#define DHT_SHARE_TLS_ENCRYPTION_H

#include <pthread.h>

#include "conf/setting.h"
#include "http/http.h"
#include "share/tls/pass.h"

#define ENCRYPTION_REFUSAL_MAX 400
#define ENCRYPTION_USERS_MAX   64

/* The steps of a switch-over, in their order. */
enum encryption_mode {
	ENCRYPTION_ACCEPT,  /* serves plain HTTP and TLS; asks others in plain HTTP */
	ENCRYPTION_USE,     /* serves both; asks by TLS */
	ENCRYPTION_REQUIRE, /* serves plain HTTP only to loopback addresses; asks by TLS */
	ENCRYPTION_MODES
};

extern const char *const encryption_mode_names[ENCRYPTION_MODES + 1]; /* NULL-terminated */

struct encryption_conf {
	struct share_keys keys; /* none: there is no TLS, whatever the mode */
	enum encryption_mode mode;
	struct user_name users[ENCRYPTION_USERS_MAX]; /* share.users; the rest are "" */
};

/* What an admitted request came by, unless it came plain from a loopback address. */
enum encryption_by { ENCRYPTION_PLAIN, ENCRYPTION_FIRST_KEY, ENCRYPTION_OTHER_KEY, ENCRYPTION_BYS };

/* All of the state that is no secret. */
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

/* The keys with which other machines are asked; NULL: they are asked in plain HTTP. */
const struct share_keys *encryption_sends(const struct encryption_conf *conf);

/* Writes the HTTP response to a plain connection, and returns out. NULL: they are served. */
const char *encryption_refusal(
	const struct encryption_conf *conf, char out[static ENCRYPTION_REFUSAL_MAX]);

void encryption_init(struct encryption *e, const struct encryption_conf *conf);
void encryption_update(struct encryption *e, const struct encryption_conf *conf);
void encryption_fini(struct encryption *e);

/* As find_secret() of struct http_tls. */
bool encryption_find_secret(struct encryption *e, const char *identity,
	uint8_t secret[static HTTP_SECRET_LEN], enum http_refusal *why);

/* Whether a request may be answered; if so, it is counted. identity: that of http_identity(). */
bool encryption_admit(struct encryption *e, const struct ip *client, const char *identity);

/* Makes a pass for a local program. Returns false if other machines are asked in plain HTTP. */
bool encryption_issue(struct encryption *e, struct pass *out);

/* Whether share.users is set, so that only trusted users get passes and files. */
bool encryption_limits_users(struct encryption *e);

/* Whether this is root, the service's own user, or one whom share.users names. Names are resolved
 * at each call, which may block. */
bool encryption_trusts(struct encryption *e, uid_t uid);

struct encryption_status encryption_status(struct encryption *e);

#endif
