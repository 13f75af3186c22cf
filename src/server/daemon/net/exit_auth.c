/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/exit_auth.h"

#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "conf/secret.h"
#include "daemon/log/log.h"
#include "sys/clock.h"
#include "sys/thread.h"

/* A password, padded to a fixed size, so that the time of a comparison does not leak its length. */
struct password {
	size_t len;
	char text[SECRET_PASSWORD_MAX + 1];
};

/* The configured password, with which attempts are compared. */
struct right {
	struct password password;
	bool is_set, is_hash;
};

/* A password, and the address that it came from. */
struct attempt {
	struct password password;
	struct addr from;
};

/* A source address that has made an attempt recently, for its rate limit. */
struct caller {
	struct ip source;
	uint64_t open_ms; /* the earliest time for its next attempt */
};

struct exit_auth {
	struct heartbeat heartbeat;
	struct stats stats; /* written by the thread only */
	int right_fd;
	struct log_gate unset_gate, unproven_gate;

	pthread_t thread;
	pthread_mutex_t lock; /* guards all below; held only while something is copied */
	pthread_cond_t changed;
	bool stopping;
	struct right right;
	struct attempt waiting[EXIT_AUTH_PLACES]; /* the oldest first */
	size_t count;
	struct caller callers[EXIT_AUTH_PLACES];
	uint64_t second_ms; /* start of the current one-second window */
	unsigned taken;     /* attempts accepted in that window */
};

static void password_set(struct password *p, const void *text, size_t len)
{
	sodium_memzero(p, sizeof(*p));
	p->len = len;
	/* A longer password is not copied: its length alone makes it wrong. */
	if (len > 0 && len <= SECRET_PASSWORD_MAX)
		memcpy(p->text, text, len);
}

static void right_set(struct right *r, const char *password)
{
	r->is_set = password != NULL;
	r->is_hash = password && secret_is_hash(password);
	password_set(&r->password, password, password ? strlen(password) : 0);
}

static bool is_right(const struct right *r, const struct password *given)
{
	const struct password *right = &r->password;

	if (!r->is_set || given->len > SECRET_PASSWORD_MAX)
		return false;
	if (r->is_hash)
		return crypto_pwhash_str_verify(right->text, given->text, given->len) == 0;
	int differs = sodium_memcmp(right->text, given->text, sizeof(given->text));
	return (differs | (right->len != given->len)) == 0;
}

static void tell_result(struct exit_auth *w, bool right, const struct addr *from)
{
	char text[ADDR_TEXT_MAX];
	const struct log_field fields[] = {{"DHT_REMOTE", text}, {}};

	addr_format(from, text);
	if (right) {
		stats_inc(&w->stats, STATS_REQUEST_EXIT);
		log_event(LOG_EVENT_EXIT_ASKED, fields, "EXIT from %s", text);
		eventfd_write(w->right_fd, 1);
		return;
	}
	stats_inc(&w->stats, STATS_DROP_EXIT_WRONG);
	log_event(LOG_EVENT_EXIT_WRONG, fields, "EXIT with a wrong password from %s", text);
}

/* Logs an EXIT that arrived while no password is set. Anybody on the network can trigger this, so
 * it is rate-limited. */
static void tell_unset(struct exit_auth *w, const struct addr *from, uint64_t mono_ms)
{
	char text[ADDR_TEXT_MAX];
	const struct log_field fields[] = {{"DHT_REMOTE", text}, {}};
	uint32_t held = 0;

	if (!log_gate_pass(&w->unset_gate, mono_ms, &held))
		return;
	addr_format(from, text);
	log_event(LOG_EVENT_EXIT_UNSET, fields,
		"EXIT from %s refused: no password is set (dht.conf: password_file)", text);
}

void exit_auth_tell_unproven(struct exit_auth *w, const struct addr *from, uint64_t mono_ms)
{
	char text[ADDR_TEXT_MAX];
	const struct log_field fields[] = {{"DHT_REMOTE", text}, {}};
	uint32_t held = 0;

	if (!log_gate_pass(&w->unproven_gate, mono_ms, &held))
		return;
	addr_format(from, text);
	log_event(LOG_EVENT_EXIT_UNTRUSTED, fields,
		"EXIT from %s refused: the address is not in clients.trusted", text);
}

/* Waits until there is something to do, but not so long that the thread looks stuck. Called with
 * the lock held. */
static void wait_a_while(struct exit_auth *w)
{
	uint64_t until_us = clock_monotonic_us() + HEARTBEAT_IDLE_MAX_MS * 1000;
	struct timespec until = {.tv_sec = (time_t)(until_us / 1000000),
		.tv_nsec = (long)(until_us % 1000000) * 1000};

	pthread_cond_clockwait(&w->changed, &w->lock, CLOCK_MONOTONIC, &until);
}

/* Removes and returns the oldest queued attempt. Called with the lock held. */
static struct attempt take_first(struct exit_auth *w)
{
	struct attempt first = w->waiting[0];

	w->count--;
	memmove(w->waiting, w->waiting + 1, w->count * sizeof(first));
	sodium_memzero(&w->waiting[w->count], sizeof(first));
	return first;
}

/* Checks the password of the oldest queued attempt. Called with the lock held, which it releases
 * during the check. */
static void check_oldest_try(struct exit_auth *w)
{
	struct right right = w->right;
	struct attempt given = take_first(w);

	pthread_mutex_unlock(&w->lock);
	heartbeat_excuse(
		&w->heartbeat, clock_monotonic_us() + EXIT_AUTH_LOOK_MAX_S * UINT64_C(1000000));
	tell_result(w, is_right(&right, &given.password), &given.from);
	sodium_memzero(&right, sizeof(right));
	sodium_memzero(&given, sizeof(given));
	pthread_mutex_lock(&w->lock);
}

static void *run_exit_auth(void *arg)
{
	struct exit_auth *w = arg;

	/* Keep this name: the watchdog logs the same one in the field DHT_THREAD (startup.c). */
	thread_name("warden");
	pthread_mutex_lock(&w->lock);
	while (!w->stopping) {
		heartbeat_tick(&w->heartbeat);
		if (w->count)
			check_oldest_try(w);
		else
			wait_a_while(w);
	}
	pthread_mutex_unlock(&w->lock);
	return NULL;
}

static void release(struct exit_auth *w)
{
	pthread_cond_destroy(&w->changed);
	pthread_mutex_destroy(&w->lock);
	sodium_memzero(w, sizeof(*w));
	free(w);
}

struct exit_auth *exit_auth_start(const char *password, int right)
{
	struct exit_auth *w = aligned_alloc(alignof(struct exit_auth), sizeof(*w));

	if (!w)
		return NULL;
	memset(w, 0, sizeof(*w));
	w->right_fd = right;
	right_set(&w->right, password);
	pthread_mutex_init(&w->lock, NULL);
	pthread_cond_init(&w->changed, NULL);
	if (thread_start(&w->thread, run_exit_auth, w) == 0)
		return w;
	int why = errno;
	release(w);
	errno = why;
	return NULL;
}

void exit_auth_stop(struct exit_auth *w)
{
	if (!w)
		return;
	pthread_mutex_lock(&w->lock);
	w->stopping = true;
	pthread_cond_signal(&w->changed);
	pthread_mutex_unlock(&w->lock);
	pthread_join(w->thread, NULL);
	release(w);
}

void exit_auth_set_password(struct exit_auth *w, const char *password)
{
	pthread_mutex_lock(&w->lock);
	right_set(&w->right, password);
	pthread_mutex_unlock(&w->lock);
}

/* Returns the source's entry among the recent callers. If it has none, returns the oldest entry, to
 * be replaced. */
static struct caller *caller_of(struct exit_auth *w, const struct ip *source)
{
	struct caller *found = w->callers;

	for (size_t i = 0; i < EXIT_AUTH_PLACES; i++) {
		if (ip_equal(&w->callers[i].source, source))
			return &w->callers[i];
		if (w->callers[i].open_ms < found->open_ms)
			found = &w->callers[i];
	}
	return found;
}

static bool has_place(const struct exit_auth *w, const struct ip *source)
{
	for (size_t i = 0; i < w->count; i++) {
		struct ip other = ip_source(&w->waiting[i].from.ip);
		if (ip_equal(&other, source))
			return true;
	}
	return false;
}

/* Applies the rate limits: returns whether this source may make an attempt now, and if so counts
 * it. Called with the lock held. */
static bool is_taken(struct exit_auth *w, const struct ip *source, uint64_t mono_ms)
{
	struct caller *caller = caller_of(w, source);

	if (mono_ms - w->second_ms >= EXIT_AUTH_INTERVAL_MS) {
		w->second_ms = mono_ms;
		w->taken = 0;
	}
	if (w->count == EXIT_AUTH_PLACES || w->taken == EXIT_AUTH_PLACES || has_place(w, source) ||
		(ip_equal(&caller->source, source) && mono_ms < caller->open_ms))
		return false;
	*caller = (struct caller){.source = *source, .open_ms = mono_ms + EXIT_AUTH_INTERVAL_MS};
	w->taken++;
	return true;
}

bool exit_auth_try(
	struct exit_auth *w, struct span password, const struct addr *from, uint64_t mono_ms)
{
	struct ip source = ip_source(&from->ip);

	/* If the lock is taken, another thread is copying a password. A worker must not wait, so it
	 * refuses the attempt. */
	if (pthread_mutex_trylock(&w->lock) != 0)
		return false;
	bool is_set = w->right.is_set;
	bool taken = is_set && is_taken(w, &source, mono_ms);
	if (taken) {
		struct attempt *a = &w->waiting[w->count++];
		password_set(&a->password, password.p, password.len);
		a->from = *from;
		pthread_cond_signal(&w->changed);
	}
	pthread_mutex_unlock(&w->lock);
	if (!is_set)
		tell_unset(w, from, mono_ms);
	return taken;
}

const struct stats *exit_auth_stats(const struct exit_auth *w)
{
	return &w->stats;
}

const struct heartbeat *exit_auth_heartbeat(const struct exit_auth *w)
{
	return &w->heartbeat;
}
