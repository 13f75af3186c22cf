/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/service.h"

#include <malloc.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "conf/setting.h"
#include "share/peers/lookup.h"
#include "share/serve/agent.h"
#include "share/serve/channels.h"
#include "share/serve/checkup.h"
#include "share/serve/coder.h"
#include "share/serve/kept_files.h"
#include "share/serve/metrics.h"
#include "share/local/pass_client.h"
#include "share/local/pass_server.h"
#include "share/progress/reports.h"
#include "share/serve/routes_impl.h"
#include "share/serve/throttle.h"
#include "sys/file_limit.h"
#include "sys/clock.h"
#include "sys/local_user.h"

#define TOLD_MS   60000
#define LINGER_MS 1000

enum { SCRAPED, OTHERS, LOCAL, SERVERS };

/* The HTTP servers for one version of the settings, with their own copy of it. */
struct front {
	struct service *service;
	struct front *older;
	struct routes routes;
	struct server_list names;
	struct prefix *to, *announcers;
	char zone[ZONE_MAX];
	char refusal[ENCRYPTION_REFUSAL_MAX];
	struct http_server *servers[SERVERS]; /* NULL: none */
	bool is_local;
	uint64_t retired_ms;
};

struct service {
	struct routes routes; /* the parts that all fronts share */
	struct front *front;  /* the current one; older ones finish their responses */
	size_t front_count;
	uint64_t sent; /* bytes sent by fronts that are gone */
	struct metrics metrics;
	struct checkup checkup;
	struct throttle throttle;
	struct coders coders;
	struct agent *agent;
	struct line_addresses addresses;
	struct encryption encryption;
	struct pass_server *passes; /* NULL: none are given */
	void (*turned_away)(void *arg, const struct ip *client, enum http_refusal why);
	void *arg;
	pthread_mutex_t lock; /* guards `told`, `sent` and changes of the list of fronts */
	struct told {
		struct ip client;
		enum http_refusal why;
		uint64_t until_ms;
	} told[SERVICE_TOLD];
};

/* The allow() callback for struct http_conf. */
static bool allow(void *arg, const struct addr *client, const struct addr *local)
{
	const struct front *f = arg;

	return routes_admit(&f->routes, client, local);
}

/* The rate limit for logging refused clients: whether to log this one now. If so, it is
 * recorded. */
static bool is_news(struct service *s, const struct ip *client, enum http_refusal why)
{
	uint64_t now = clock_ms();
	struct told *unused = NULL;

	for (struct told *t = s->told; t < s->told + SERVICE_TOLD; t++)
		if (t->until_ms <= now)
			unused = t;
		else if (ip_equal(&t->client, client) && t->why == why)
			return false;
	if (unused)
		*unused = (struct told){*client, why, now + TOLD_MS};
	return unused != NULL;
}

static void turned_away(void *arg, const struct addr *client, enum http_refusal why)
{
	struct service *s = ((const struct front *)arg)->service;

	s->metrics.counts.refusals[why]++;
	pthread_mutex_lock(&s->lock);
	bool news = is_news(s, &client->ip, why);
	pthread_mutex_unlock(&s->lock);
	if (news && s->turned_away)
		s->turned_away(s->arg, &client->ip, why);
}

/* Whether share.users keeps the request out. One that comes with a pass has been checked before. */
static bool is_other_user(struct encryption *e, const struct http_request *r)
{
	const struct addr client = http_client(r), local = http_local(r);

	if (http_identity(r) || !encryption_limits_users(e))
		return false;
	uid_t uid = http_user(r);
	return uid == LOCAL_USER_NONE ? routes_is_own(&client, &local) : !encryption_trusts(e, uid);
}

static void handle(void *arg, struct http_request *r)
{
	struct front *f = arg;
	const struct addr client = http_client(r);

	if (!encryption_admit(f->routes.encryption, &client.ip, http_identity(r))) {
		http_drop(r);
	} else if (is_other_user(f->routes.encryption, r)) {
		turned_away(f, &client, HTTP_OTHER_USER);
		routes_text(r, 403, "This user is not in share.users.\n");
	} else {
		routes_handle(&f->routes, r);
	}
}

static bool find_secret(void *arg, const char *identity, uint8_t secret[static HTTP_SECRET_LEN],
	enum http_refusal *why)
{
	const struct front *f = arg;

	return encryption_find_secret(&f->service->encryption, identity, secret, why);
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

/* Whether a server at this address may be the one that containerd's hosts.toml names. */
static bool may_be_mirror(const struct ip *ip)
{
	const struct addr local = default_local();

	return ip_is_unspecified(ip) ||
	       (ip_is_v4(ip) ? ip_equal(ip, &local.ip) : ip_is_loopback(ip));
}

static int no_memory(char reason[HTTP_REASON])
{
	snprintf(reason, HTTP_REASON, "%s", err_text(DHT_ENOMEM));
	return DHT_ENOMEM;
}

/* ---- Fronts ---- */

/* Starts one HTTP server for the metrics, one for `listen`, and one for the local address. They
 * take the sockets over from the service's current front. It is no error if the local address is in
 * use, so nothing is likely to fail once files are being served; but a reload must leave some
 * address. */
static int start_servers(struct front *f, const struct service_conf *conf, char reason[HTTP_REASON])
{
	const struct addr local = conf->local ? *conf->local : default_local();
	struct service *s = f->service;
	struct http_conf http = {
		.listen = conf->metrics,
		.listen_count = conf->metrics_count,
		.may_come_later = conf->may_come_later,
		.replaces = s->front ? s->front->servers : NULL,
		.replaces_count = s->front ? SERVERS : 0,
	};
	int err = http.listen_count > 0
	                  ? metrics_start(&f->servers[SCRAPED], &s->metrics, &http, reason)
	                  : 0;

	http.listen = conf->listen;
	http.listen_count = conf->listen_count;
	http.allow = allow;
	http.handle = handle;
	http.body_max = routes_body_max;
	http.turned_away = turned_away;
	http.arg = f;
	http.connections = conf->connections;
	http.connections_each = conf->connections_each;
	http.idle_s = conf->idle_s;
	if (conf->encryption->keys.count > 0)
		http.tls = (struct http_tls){.find_secret = find_secret,
			.plain_refusal = encryption_refusal(conf->encryption, f->refusal)};
	for (size_t i = 0; i < conf->listen_count; i++)
		if (may_be_mirror(&conf->listen[i].ip))
			http.tls.find_certificate = conf->find_certificate;
	if (err == 0 && conf->listen_count > 0)
		err = http_start(&f->servers[OTHERS], &http, reason);
	f->is_local = has_local(conf, &local);
	if (err != 0 || f->is_local)
		return err;
	http.listen = &local;
	http.listen_count = 1;
	http.tls = (struct http_tls){.find_certificate = conf->find_certificate};
	err = http_start(&f->servers[LOCAL], &http, reason);
	f->is_local = err == 0;
	return err == DHT_EBUSY && (!s->front || conf->listen_count > 0) ? 0 : err;
}

/* Returns NULL if out of memory. */
static void *copy_of(const void *items, size_t size)
{
	void *copy = malloc(size + 1);

	return copy && size > 0 ? memcpy(copy, items, size) : copy;
}

static void front_free(struct front *f)
{
	if (!f)
		return;
	for (size_t i = 0; i < SERVERS; i++)
		http_stop(f->servers[i]);
	free(f->to);
	free(f->announcers);
	free(f->names.v);
	free(f);
}

/* Copies the settings. Returns NULL if out of memory. */
static struct front *front_new(struct service *s, const struct service_conf *conf)
{
	struct front *f = calloc(1, sizeof(*f));

	if (!f)
		return NULL;
	f->service = s;
	f->routes = s->routes;
	f->routes.has_key = conf->encryption->keys.count > 0;
	f->routes.must_relay = encryption_sends(conf->encryption) != NULL;
	snprintf(f->zone, sizeof(f->zone), "%s", conf->routes.zone ? conf->routes.zone : "");
	f->routes.zone = f->zone;
	f->routes.coders = conf->compresses ? &s->coders : NULL;
	if (conf->routes.names)
		f->names = *conf->routes.names;
	f->names.v = copy_of(f->names.v, f->names.count * sizeof(*f->names.v));
	f->routes.names = &f->names;
	f->routes.to = f->to = copy_of(conf->routes.to, conf->routes.to_count * sizeof(*f->to));
	f->routes.to_count = conf->routes.to_count;
	f->routes.announcers = f->announcers = copy_of(
		conf->routes.announcers, conf->routes.announcer_count * sizeof(*f->announcers));
	f->routes.announcer_count = conf->routes.announcer_count;
	if (f->names.v && f->to && f->announcers)
		return f;
	front_free(f);
	return NULL;
}

static uint64_t front_sent(const struct front *f)
{
	return http_sent(f->servers[OTHERS]) + http_sent(f->servers[LOCAL]);
}

/* The callback of struct metrics. */
static uint64_t all_sent(void *service)
{
	struct service *s = service;

	pthread_mutex_lock(&s->lock);
	uint64_t sent = s->sent;
	for (const struct front *f = s->front; f; f = f->older)
		sent += front_sent(f);
	pthread_mutex_unlock(&s->lock);
	return sent;
}

/* Takes the front *at out of the list, and frees it. */
static void drop_front(struct service *s, struct front **at)
{
	struct front *f = *at;

	pthread_mutex_lock(&s->lock);
	s->sent += front_sent(f);
	*at = f->older;
	s->front_count--;
	pthread_mutex_unlock(&s->lock);
	front_free(f);
}

/* Drops the older fronts whose last connection has ended. A connection that was accepted just
 * before the reload may not be counted at once, so each front stays for a moment. */
static void drop_finished(struct service *s)
{
	struct front **at = &s->front->older;

	while (*at) {
		bool busy = clock_ms() < (*at)->retired_ms + LINGER_MS;
		for (size_t i = 0; i < SERVERS; i++)
			busy |= http_is_busy((*at)->servers[i]);
		if (busy)
			at = &(*at)->older;
		else
			drop_front(s, at);
	}
}

/* Starts a front with these settings, and retires the current one. */
static int add_front(struct service *s, const struct service_conf *conf, char reason[HTTP_REASON])
{
	struct front *f = front_new(s, conf);
	int err = f ? start_servers(f, conf, reason) : no_memory(reason);

	if (!f || err) {
		front_free(f);
		return err;
	}
	pthread_mutex_lock(&s->lock);
	f->older = s->front;
	s->front = f;
	s->front_count++;
	pthread_mutex_unlock(&s->lock);
	if (!f->older)
		return 0;
	f->older->retired_ms = clock_ms();
	for (size_t i = 0; i < SERVERS; i++)
		http_retire(f->older->servers[i], f->servers, SERVERS);
	return 0;
}

/* ---- The service ---- */

/* What this machine tells a line about itself. */
static struct line_addresses addresses_of(const struct service_conf *conf)
{
	struct line_addresses addresses = conf->addresses;
	const char *zone = conf->routes.zone;

	addresses.is_limited = conf->upload_rate != 0;
	snprintf(addresses.zone, sizeof(addresses.zone), "%s", zone ? zone : "");
	return addresses;
}

static struct relays_conf relays_conf_of(const struct service *s, const struct service_conf *conf)
{
	return (struct relays_conf){.lookup = s->routes.lookup,
		.folders = s->routes.folders,
		.first_ms = conf->first_ms,
		.stores = conf->stores,
		.uploads = s->routes.uploads,
		.addresses = addresses_of(conf),
		.loaded = &s->routes.counts->relayed_bytes,
		.note = conf->note,
		.arg = conf->arg};
}

/* A service that listens only at addresses like 127.0.0.2 is one of several on this machine. */
static bool stands_for_machine(const struct service_conf *conf)
{
	const struct addr local = default_local();

	for (size_t i = 0; i < conf->listen_count; i++)
		if (!ip_is_loopback(&conf->listen[i].ip) ||
			ip_equal(&conf->listen[i].ip, &local.ip))
			return true;
	return conf->listen_count == 0;
}

static bool gives_passes(const struct service_conf *conf)
{
	return conf->encryption->keys.count > 0 && stands_for_machine(conf);
}

/* Starts the pass server if `conf` needs one, with the keys that are in use so far. Without its
 * socket fetches might use plain HTTP, unless another service that they believe has it. */
static int start_passes(
	struct service *s, const struct service_conf *conf, char reason[HTTP_REASON])
{
	bool is_taken = false;

	if (s->passes || !gives_passes(conf))
		return 0;
	s->passes = pass_server_start(&s->encryption, &is_taken);
	if (!s->passes)
		return no_memory(reason);
	if (is_taken && !pass_client_would_believe()) {
		snprintf(reason, HTTP_REASON,
			"another user's program has the socket for passes: find it with ss -xlp | "
			"grep dht-share/1/pass");
		return DHT_ESYSTEM;
	}
	if (is_taken && conf->warn)
		conf->warn(conf->arg, "another dht share with a key runs: dht fetch uses its key");
	return 0;
}

/* Starts the components that the HTTP routes use. */
static int start_parts(struct service *s, const struct service_conf *conf, char reason[HTTP_REASON])
{
	struct routes *routes = &s->routes;
	const struct line_addresses addresses = addresses_of(conf);

	if (routes->lookup)
		(void)lookup_set_zone(routes->lookup, addresses.zone);
	routes->counts = &s->metrics.counts;
	routes->encryption = &s->encryption;
	routes->checkup = &s->checkup;
	routes->throttle = &s->throttle;
	routes->reports = reports_new();
	routes->uploads = uploads_new(routes->folders, conf->warn, conf->arg);
	routes->kept = kept_files_new(routes->folders);
	routes->channels = s->metrics.channels = channels_new(conf->cache_file);
	s->addresses = addresses;
	if (routes->uploads && routes->kept && routes->channels)
		s->agent = agent_start(routes, &addresses);
	const struct relays_conf relays = relays_conf_of(s, conf);
	if (s->agent)
		routes->relays = relays_new(&relays);
	s->checkup = (struct checkup){
		clock_ms(), routes->relays, conf->audit, routes->counts, 0, 0, 0};
	s->metrics.checkup = &s->checkup;
	return routes->relays ? 0 : no_memory(reason);
}

int service_start(
	struct service **out, const struct service_conf *conf, char reason[static HTTP_REASON])
{
	struct service *s = calloc(1, sizeof(*s));

	if (!s)
		return no_memory(reason);
	s->routes = (struct routes){.folders = conf->routes.folders, .lookup = conf->routes.lookup};
	s->metrics.folders = s->routes.folders;
	s->metrics.sent = all_sent;
	s->metrics.arg = s;
	s->metrics.encryption = &s->encryption;
	encryption_init(&s->encryption, conf->encryption);
	s->turned_away = conf->turned_away;
	s->arg = conf->arg;
	pthread_mutex_init(&s->lock, NULL);
	pthread_mutex_init(&s->coders.lock, NULL);
	throttle_init(&s->throttle, conf->upload_rate);
	/* Otherwise glibc raises these as coders are freed, and each thread's arena keeps some. */
	mallopt(M_MMAP_THRESHOLD, 1 << 20);
	mallopt(M_TRIM_THRESHOLD, 2 << 20);
	/* Each connection needs one descriptor for its socket, and one for the file that it
	 * sends. */
	file_limit_raise();
	int err = start_passes(s, conf, reason);
	if (err == 0)
		err = start_parts(s, conf, reason);
	if (err == 0)
		err = add_front(s, conf, reason);
	if (err == 0)
		*out = s;
	else
		service_stop(s);
	return err;
}

int service_update(
	struct service *s, const struct service_conf *conf, char reason[static HTTP_REASON])
{
	const struct relays_conf relays = relays_conf_of(s, conf);

	drop_finished(s);
	if (s->front_count > SERVICE_RELOADS) {
		snprintf(reason, HTTP_REASON,
			"transfers from before the last %d reloads are still running: try again "
			"later",
			SERVICE_RELOADS);
		return DHT_ESYSTEM;
	}
	bool gave_passes = s->passes != NULL;
	int err = start_passes(s, conf, reason);
	if (err == 0)
		err = add_front(s, conf, reason);
	if (err ? !gave_passes : !gives_passes(conf)) {
		pass_server_stop(s->passes);
		s->passes = NULL;
	}
	if (err)
		return err;
	encryption_update(&s->encryption, conf->encryption);
	if (s->passes)
		pass_server_update(s->passes);
	throttle_set_rate(&s->throttle, conf->upload_rate);
	s->addresses = relays.addresses;
	agent_set_addresses(s->agent, &s->addresses);
	(void)lookup_set_zone(s->routes.lookup, s->front->zone);
	relays_update(s->routes.relays, &relays);
	return 0;
}

void service_set_needs_address(struct service *s, bool needs_address)
{
	s->metrics.needs_address = needs_address;
}

void service_beat(struct service *s)
{
	s->checkup.beat_ms = clock_ms();
	channels_announce(s->routes.channels, s->routes.lookup, &s->addresses,
		encryption_status(&s->encryption).key_count > 0);
}

void service_leave(struct service *s)
{
	if (s)
		channels_leave(s->routes.channels, s->routes.lookup);
}

void service_look(struct service *s)
{
	agent_wake(s->agent);
	drop_finished(s);
}

struct encryption_status service_encryption(struct service *s)
{
	return encryption_status(&s->encryption);
}

bool service_is_local(const struct service *s)
{
	return s->front->is_local;
}

struct addr service_address(const struct service *s, size_t i)
{
	return http_address(s->front->servers[OTHERS], i);
}

void service_halt(struct service *s)
{
	if (!s)
		return;
	while (s->front)
		drop_front(s, &s->front);
	relays_free(s->routes.relays);
	s->routes.relays = NULL;
}

void service_stop(struct service *s)
{
	if (!s)
		return;
	service_halt(s);
	agent_stop(s->agent);
	uploads_free(s->routes.uploads);
	kept_files_free(s->routes.kept);
	reports_free(s->routes.reports);
	channels_free(s->routes.channels);
	pass_server_stop(s->passes);
	encryption_fini(&s->encryption);
	pthread_mutex_destroy(&s->coders.lock);
	throttle_fini(&s->throttle);
	pthread_mutex_destroy(&s->lock);
	free(s);
}
