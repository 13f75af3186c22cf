/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/seeds.h"

#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "daemon/log/log.h"
#include "sys/thread.h"
#include "sys/clock.h"

/* The addresses found in one pass over all seeds, and the index of the seed that each belongs
 * to. */
struct round {
	struct addr addrs[SEEDS_ADDRS_MAX];
	size_t names[SEEDS_ADDRS_MAX];
	size_t count;
};

/* Shared by the thread and its owner. The thread frees it; if there is no thread, seeds_free()
 * does. */
struct seeds {
	pthread_mutex_t lock;
	pthread_cond_t woken;
	bool abandoned;
	bool thread_runs;   /* only the owner uses this */
	seeds_found *found; /* NULL for seeds_try(), which logs nothing */
	void *owner;
	struct addr self;
	size_t count;
	struct round now, last;
	size_t left_out, said; /* addresses over the limit: now, and as last logged */
	size_t awaited;        /* names that have never resolved */
	size_t in_vain;        /* names that failed to resolve in this pass */
	char why[SEEDS_FAULT_MAX];
	char fault[SEEDS_FAULT_MAX]; /* the error of the last complete pass */
	unsigned pause_s;
	bool hurried;
	bool looked_up;
	struct server_name names[];
};

static void append_address(struct seeds *s, size_t name, const struct addr *a)
{
	struct round *r = &s->now;

	if (r->count == SEEDS_ADDRS_MAX) {
		s->left_out++;
		return;
	}
	r->names[r->count] = name;
	r->addrs[r->count++] = *a;
}

/* Adds a seed that is given as an address. False when it is a name. */
static bool add_address(struct seeds *s, size_t at)
{
	const struct server_name *name = &s->names[at];
	struct addr a = {.port = name->port ? name->port : s->self.port};

	if (ip_parse(name->host, &a.ip) != 0)
		return false;
	append_address(s, at, &a);
	return true;
}

/* Whether a seed's name has resolved to this server itself. Debian maps a machine's own name to
 * 127.0.1.1, where no server listens. */
static bool is_self(const struct seeds *s, const struct addr *a)
{
	return ip_is_loopback(&a->ip) && !ip_is_loopback(&s->self.ip) && a->port == s->self.port;
}

/* Keeps the last known addresses of a name that no longer resolves. For example, Docker removes a
 * container's name from DNS while it is stopped. */
static void keep_addresses(struct seeds *s, size_t at)
{
	bool any = false;

	for (size_t i = 0; i < s->last.count; i++) {
		if (s->last.names[i] != at)
			continue;
		append_address(s, at, &s->last.addrs[i]);
		any = true;
	}
	s->awaited += !any;
}

static void look_up(struct seeds *s, size_t at)
{
	const struct server_name *name = &s->names[at];
	struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *list;

	hints.ai_family = ip_is_v4(&s->self.ip) ? AF_INET : AF_INET6;
	int err = getaddrinfo(name->host, NULL, &hints, &list);

	if (err != 0) {
		if (s->in_vain++ == 0)
			snprintf(s->why, sizeof(s->why), "cluster.seeds: %s: %s", name->host,
				gai_strerror(err));
		keep_addresses(s, at);
		return;
	}
	for (const struct addrinfo *i = list; i; i = i->ai_next) {
		struct sockaddr_storage ss = {};
		struct addr a;
		if (i->ai_addrlen > sizeof(ss))
			continue;
		memcpy(&ss, i->ai_addr, i->ai_addrlen);
		if (addr_from_sockaddr(&ss, &a) != 0)
			continue;
		a.port = name->port ? name->port : s->self.port;
		append_address(s, at, is_self(s, &a) ? &s->self : &a);
	}
	freeaddrinfo(list);
}

/* Logs that there are too many addresses, but only when their number changes, not after every
 * lookup. */
static void say_left_out(struct seeds *s)
{
	if (s->found && s->left_out && s->left_out != s->said)
		log_warning("cluster.seeds has %zu addresses; only the first %d are used",
			s->now.count + s->left_out, SEEDS_ADDRS_MAX);
	s->said = s->left_out;
}

/* Makes the error of this pass over the seeds available to seeds_fault(), and logs it if it has
 * changed. */
static void tell_fault(struct seeds *s)
{
	log_text_more(s->why, sizeof(s->why), s->in_vain ? s->in_vain - 1 : 0);
	if (s->found && s->why[0] && strcmp(s->why, s->fault) != 0)
		log_info("%s (dhtd keeps retrying)", s->why);
	memcpy(s->fault, s->why, sizeof(s->fault));
}

/* Makes one pass over all seeds to collect their addresses, without the lock. Host names are
 * resolved only if `names` is true. Returns whether any seed is a host name. */
static bool round_of(struct seeds *s, bool names)
{
	bool any = false;

	s->last = s->now;
	s->now.count = s->left_out = s->awaited = s->in_vain = 0;
	s->why[0] = '\0';
	for (size_t i = 0; i < s->count; i++) {
		if (add_address(s, i))
			continue;
		any = true;
		if (names)
			look_up(s, i);
		else
			s->awaited++;
	}
	if (names || !any)
		say_left_out(s);
	return any;
}

static void seeds_destroy(struct seeds *s)
{
	pthread_cond_destroy(&s->woken);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

/* Waits until one of the flags is set, or for wait_s. Called with the lock held, which it releases
 * while it waits. */
static void await(struct seeds *s, const bool *one, const bool *other, unsigned wait_s)
{
	struct timespec until = clock_deadline(CLOCK_MONOTONIC, wait_s * UINT64_C(1000));

	while (!*one && !*other &&
		pthread_cond_clockwait(&s->woken, &s->lock, CLOCK_MONOTONIC, &until) == 0)
		;
}

static void *run_seeds(void *arg)
{
	struct seeds *s = arg;

	thread_name("seeds");
	pthread_mutex_lock(&s->lock);
	while (!s->abandoned) {
		pthread_mutex_unlock(&s->lock);
		round_of(s, true);
		pthread_mutex_lock(&s->lock);
		if (s->abandoned)
			break;
		tell_fault(s);
		s->looked_up = true;
		pthread_cond_signal(&s->woken);
		if (s->found)
			s->found(s->owner, s->now.addrs, s->now.count, s->awaited > 0);
		unsigned pause_s = s->pause_s;
		s->pause_s = 2 * pause_s < SEEDS_AGAIN_S ? 2 * pause_s : SEEDS_AGAIN_S;
		await(s, &s->abandoned, &s->hurried, pause_s);
		s->hurried = false;
	}
	pthread_mutex_unlock(&s->lock);
	seeds_destroy(s);
	return NULL;
}

struct seeds *seeds_new(
	const struct server_list *names, const struct addr *self, seeds_found *found, void *owner)
{
	struct seeds *s = calloc(1, sizeof(*s) + names->count * sizeof(s->names[0]));
	pthread_t thread;

	if (!s)
		return NULL;
	s->count = names->count;
	s->pause_s = 1;
	s->self = *self;
	s->found = found;
	s->owner = owner;
	if (names->count)
		memcpy(s->names, names->v, names->count * sizeof(s->names[0]));
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->woken, NULL);
	s->thread_runs = round_of(s, false);
	if (found)
		found(owner, s->now.addrs, s->now.count, s->awaited > 0);
	if (!s->thread_runs)
		return s;
	if (thread_start(&thread, run_seeds, s) == 0) {
		pthread_detach(thread);
		return s;
	}
	int why = errno;
	seeds_destroy(s);
	errno = why;
	return NULL;
}

bool seeds_are(const struct seeds *s, const struct server_list *names)
{
	if (!s || s->count != names->count)
		return false;
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->names[i].host, names->v[i].host) != 0 ||
			s->names[i].port != names->v[i].port)
			return false;
	return true;
}

void seeds_hurry(struct seeds *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->pause_s = 1;
	s->hurried = true;
	pthread_cond_signal(&s->woken);
	pthread_mutex_unlock(&s->lock);
}

void seeds_fault(struct seeds *s, char text[static SEEDS_FAULT_MAX])
{
	text[0] = '\0';
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	memcpy(text, s->fault, sizeof(s->fault));
	pthread_mutex_unlock(&s->lock);
}

void seeds_try(const struct server_list *names, const struct addr *self, unsigned wait_s,
	char text[static SEEDS_FAULT_MAX])
{
	struct seeds *s = seeds_new(names, self, NULL, NULL);

	if (s && s->thread_runs) {
		pthread_mutex_lock(&s->lock);
		await(s, &s->looked_up, &s->abandoned, wait_s);
		pthread_mutex_unlock(&s->lock);
	}
	seeds_fault(s, text);
	seeds_free(s);
}

void seeds_free(struct seeds *s)
{
	if (!s)
		return;
	if (!s->thread_runs) {
		seeds_destroy(s);
		return;
	}
	pthread_mutex_lock(&s->lock);
	s->abandoned = true;
	pthread_cond_signal(&s->woken);
	pthread_mutex_unlock(&s->lock);
}
