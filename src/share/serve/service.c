/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/service.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/err.h"
#include "share/peers/lookup.h"
#include "share/serve/agent.h"
#include "share/serve/metrics.h"
#include "share/serve/throttle.h"
#include "sys/file_limit.h"
#include "sys/clock.h"

#define TOLD_MS 60000

struct service {
	struct routes routes;
	struct http_server *local, *others, *scraped; /* NULL: none */
	struct metrics metrics;
	struct throttle throttle;
	struct agent *agent;
	bool is_local;
	void (*turned_away)(void *arg, const struct ip *client, enum http_refusal why);
	void *arg;
	pthread_mutex_t lock; /* guards `told` */
	struct told {
		struct ip client;
		uint64_t until_ms;
	} told[SERVICE_TOLD];
};

/* The allow() callback for struct http_conf. */
static bool allow(void *arg, const struct addr *client, const struct addr *local)
{
	const struct service *s = arg;

	return routes_admit(&s->routes, client, local);
}

/* The rate limit for logging refused clients: whether to log this one now. If so, it is
 * recorded. */
static bool is_news(struct service *s, const struct ip *client)
{
	uint64_t now = clock_ms();
	struct told *unused = NULL;

	for (struct told *t = s->told; t < s->told + SERVICE_TOLD; t++)
		if (t->until_ms <= now)
			unused = t;
		else if (ip_equal(&t->client, client))
			return false;
	if (unused)
		*unused = (struct told){*client, now + TOLD_MS};
	return unused != NULL;
}

static void turned_away(void *arg, const struct addr *client, enum http_refusal why)
{
	struct service *s = arg;

	pthread_mutex_lock(&s->lock);
	bool news = is_news(s, &client->ip);
	pthread_mutex_unlock(&s->lock);
	if (news && s->turned_away)
		s->turned_away(s->arg, &client->ip, why);
}

static void handle(void *arg, struct http_request *r)
{
	struct service *s = arg;

	routes_handle(&s->routes, r);
}

static struct addr default_local(void)
{
	static const uint8_t loopback[] = {127, 0, 0, 1};

	return (struct addr){.ip = ip_from_v4(loopback), .port = SERVICE_PORT};
}

/* Whether `listen` already covers the local address, directly or by a wildcard. */
static bool has_local(const struct service_conf *conf, const struct addr *local)
{
	for (size_t i = 0; i < conf->listen_count; i++) {
		const struct addr *a = &conf->listen[i];
		if (a->port == local->port && ip_is_v4(&a->ip) == ip_is_v4(&local->ip) &&
			(ip_is_unspecified(&a->ip) || ip_equal(&a->ip, &local->ip)))
			return true;
	}
	return false;
}

/* Starts one HTTP server for `listen`, and one for the local address. It is no error if the local
 * address is in use. */
static int start(struct service *s, const struct service_conf *conf, char reason[HTTP_REASON])
{
	const struct addr local = conf->local ? *conf->local : default_local();
	struct http_conf http = {
		.listen = conf->listen,
		.listen_count = conf->listen_count,
		.allow = allow,
		.handle = handle,
		.turned_away = turned_away,
		.arg = s,
		.connections = conf->connections,
		.connections_each = conf->connections_each,
		.idle_s = conf->idle_s,
	};
	int err = conf->listen_count > 0 ? http_start(&s->others, &http, reason) : 0;

	s->is_local = has_local(conf, &local);
	if (err != 0 || s->is_local)
		return err;
	http.listen = &local;
	http.listen_count = 1;
	err = http_start(&s->local, &http, reason);
	s->is_local = err == 0;
	return err == DHT_EBUSY ? 0 : err;
}

/* Starts the components that the HTTP routes use. */
static int start_parts(struct service *s, const struct service_conf *conf, char reason[HTTP_REASON])
{
	struct routes *routes = &s->routes;
	struct line_addresses addresses = conf->addresses;

	addresses.knows_zones = true;
	snprintf(addresses.zone, sizeof(addresses.zone), "%s", routes->zone ? routes->zone : "");
	if (routes->lookup)
		(void)lookup_set_zone(routes->lookup, addresses.zone);
	routes->counts = &s->metrics.counts;
	routes->uploads = uploads_new(routes->folders, conf->warn, conf->arg);
	if (routes->uploads)
		s->agent = agent_start(routes->uploads, routes->folders, &addresses,
			&routes->counts->fetched_bytes);
	if (s->agent && routes->lookup)
		routes->relays = relays_new(&(struct relays_conf){.lookup = routes->lookup,
			.folders = routes->folders,
			.first_ms = conf->first_ms,
			.spool = {routes->uploads, conf->spool_folder, conf->spool_limit,
				addresses},
			.loaded = &routes->counts->relayed_bytes,
			.note = conf->note,
			.arg = conf->arg});
	if (s->agent && (routes->relays || !routes->lookup))
		return 0;
	snprintf(reason, HTTP_REASON, "%s", err_text(DHT_ENOMEM));
	return DHT_ENOMEM;
}

static int start_metrics(
	struct service *s, const struct service_conf *conf, char reason[HTTP_REASON])
{
	s->metrics.folders = s->routes.folders;
	s->metrics.served[0] = s->local;
	s->metrics.served[1] = s->others;
	return metrics_start(&s->scraped, &s->metrics, conf->metrics, conf->metrics_count, reason);
}

int service_start(
	struct service **out, const struct service_conf *conf, char reason[static HTTP_REASON])
{
	struct service *s = calloc(1, sizeof(*s));

	if (!s) {
		snprintf(reason, HTTP_REASON, "%s", err_text(DHT_ENOMEM));
		return DHT_ENOMEM;
	}
	s->routes = conf->routes;
	s->routes.relays = NULL;
	s->routes.to = conf->to;
	s->routes.to_count = conf->to_count;
	s->turned_away = conf->turned_away;
	s->arg = conf->arg;
	pthread_mutex_init(&s->lock, NULL);
	throttle_init(&s->throttle, conf->upload_rate);
	s->routes.throttle = &s->throttle;
	/* Each connection needs one descriptor for its socket, and one for the file that it
	 * sends. */
	file_limit_raise();
	int err = start_parts(s, conf, reason);
	if (err == 0)
		err = start(s, conf, reason);
	if (err == 0 && conf->metrics_count > 0)
		err = start_metrics(s, conf, reason);
	if (err == 0)
		*out = s;
	else
		service_stop(s);
	return err;
}

void service_look(struct service *s)
{
	agent_wake(s->agent);
}

bool service_is_local(const struct service *s)
{
	return s->is_local;
}

struct addr service_address(const struct service *s, size_t i)
{
	return http_address(s->others, i);
}

void service_stop(struct service *s)
{
	if (!s)
		return;
	http_stop(s->scraped);
	http_stop(s->local);
	http_stop(s->others);
	relays_free(s->routes.relays);
	agent_stop(s->agent);
	uploads_free(s->routes.uploads);
	throttle_fini(&s->throttle);
	pthread_mutex_destroy(&s->lock);
	free(s);
}
