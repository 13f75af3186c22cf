/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * service: the HTTP servers of `dht share` with all that they need, started and stopped together.
 *
 * It listens at 127.0.0.1:8480 for this machine's programs, and at the addresses in `listen` for
 * the networks in `to`. Connections from any other address are closed at once. It runs its own
 * threads: the caller only starts, updates and stops it.
 *
 * With a share key, the addresses in `listen` serve TLS too (encryption.h), and this machine's
 * fetches get passes (pass_server.h). containerd uses TLS with or without a share key.
 *
 * An update starts new HTTP servers on the same sockets. The old ones accept nothing more, and
 * finish their responses under the old settings.
 */
#ifndef DHT_SHARE_SERVE_SERVICE_H
#define DHT_SHARE_SERVE_SERVICE_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "http/http.h"
#include "share/tls/encryption.h"
#include "share/serve/relay.h"
#include "share/serve/routes.h"

#define SERVICE_PORT 8480
#define SERVICE_TOLD 32
/* The most sets of old servers that may still be finishing transfers after reloads. */
#define SERVICE_RELOADS 64

struct audit;
struct service;

struct service_conf {
	const struct addr *listen;  /* besides 127.0.0.1:8480; port 0: any free one */
	size_t listen_count;        /* up to HTTP_LISTEN_MAX */
	const struct addr *local;   /* replaces 127.0.0.1:8480 in tests; otherwise NULL */
	const struct addr *metrics; /* addresses that serve the metrics, to any client */
	size_t metrics_count;
	bool may_come_later; /* the machine need not have these addresses yet */
	/* The lists are copied. The folders and routes.lookup are borrowed until service_stop().
	 * The only other fields of `routes` that are used are `to`, announcers, names and zone. */
	struct routes routes;
	struct line_addresses addresses; /* the addresses that are announced */
	struct ingest_stores stores;
	struct audit *audit; /* borrowed */
	/* How long containerd waits for the machine that is elected to pull a layer
	 * (share.wait_for_first); 0: there is no election. */
	uint64_t first_ms;
	/* The path of the hash cache. The records of channels are saved in the folder "channels"
	 * beside it. NULL: they are not saved. */
	const char *cache_file;
	uint64_t upload_rate; /* bytes per second; 0: no limit */
	bool compresses;
	const struct encryption_conf *encryption;                /* copied */
	bool (*find_certificate)(char pem[static HTTP_PEM_MAX]); /* as in struct http_tls */
	/* Reports a refused client, from any thread. Rate-limited: each client and reason at most
	 * once a minute, and up to SERVICE_TOLD in a minute. May be NULL. */
	void (*turned_away)(void *arg, const struct ip *client, enum http_refusal why);
	uploads_warn *warn; /* reports a limit, or a socket name in use; may be NULL */
	relays_note *note;
	void *arg; /* passed to the callbacks */
	/* The most connections, in total and for each client, and the seconds after which an idle
	 * connection is closed. 0: the default from http/http.h. */
	unsigned connections, connections_each;
	uint32_t idle_s;
};

/* Starts the servers, and raises the process's limit of open files. If 127.0.0.1:8480 is in use,
 * the service starts without it (see service_is_local()). Every address in `listen` is required.
 * Returns 0, DHT_EBUSY if one of those is in use, DHT_ESYSTEM or DHT_ENOMEM; on an error `reason`
 * gets a message. */
int service_start(
	struct service **out, const struct service_conf *conf, char reason[static HTTP_REASON]);

/* Applies other settings, with the same folders, lookup thread and callbacks. No transfer is
 * interrupted. Errors are those of service_start(), and change nothing. */
int service_update(
	struct service *s, const struct service_conf *conf, char reason[static HTTP_REASON]);

/* Sets the metric that says whether this machine lacks an address for the other machines. */
void service_set_needs_address(struct service *s, bool needs_address);

/* Records for the health check that the main thread is alive, and renews the announcements of
 * channels that are due. Call it every few seconds. */
void service_beat(struct service *s);

/* Call it before the service stops for good (channels_leave()). s may be NULL. */
void service_leave(struct service *s);

/* Tells the service that the shared folders may have changed. Call it after folders_process(). */
void service_look(struct service *s);

struct encryption_status service_encryption(struct service *s);

/* Whether 127.0.0.1:8480 is served. */
bool service_is_local(const struct service *s);

/* Returns conf.listen[i], with the port that was actually bound. */
struct addr service_address(const struct service *s, size_t i);

/* Closes all connections, and starts no more lookups. Call it before lookup_free(), whose cancelled
 * queries still use the service. s may be NULL. */
void service_halt(struct service *s);

/* Halts the service, and frees it. Call it before folders_free(). s may be NULL. */
void service_stop(struct service *s);

#endif
