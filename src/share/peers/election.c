/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/election.h"

#include <poll.h>
#include <semaphore.h>
#include <stdcountof.h>

#include "base/sha256.h"
#include "sys/clock.h"

#define POLL_MS  50
#define DELAY_MS 1000 /* time for the lowest candidate to announce its win */
#define RENEW_MS 3000
#define LOWEST   8 /* how many of the lowest addresses to keep from a lookup */

static const char candidates[] = "candidates", winners[] = "winners";

/* A request to the directory, and its result. */
struct tally {
	const struct election *election;
	sem_t told;
	int error;
	/* ascending; only other machines that are allowed and not ignored */
	struct addr lowest[LOWEST];
	size_t count;
	bool has_self;
	uint64_t age_s; /* for witnesses: ignore older ones */
};

/* Derives the election's key: the SHA-256 of "dht PURPOSE KIND " and the file hash's 32 bytes. For
 * witnesses, KIND is the origin. */
static struct dht_hash key_of(const struct election *e, const char *kind)
{
	const char *const words[] = {"dht", e->purpose, kind};
	struct dht_hash key = {.len = 32};
	struct sha256_ctx hash;

	sha256_init(&hash);
	for (size_t i = 0; i < countof(words); i++) {
		sha256_update(&hash, strlen(words[i]), (const uint8_t *)words[i]);
		sha256_update(&hash, 1, (const uint8_t *)" ");
	}
	sha256_update(&hash, 32, e->sha256);
	sha256_result(&hash, key.bytes);
	return key;
}

static bool is_shunned(const struct election *e, const struct addr *machine)
{
	return addrs_contain(e->shunned, ELECTION_SHUNNED, machine);
}

void election_shun(struct election *e, const struct addr *machine)
{
	if (!is_shunned(e, machine))
		e->shunned[e->shunned_count++ % ELECTION_SHUNNED] = *machine;
}

void election_pardon_all(struct election *e)
{
	memset(e->shunned, 0, sizeof(e->shunned));
}

/* ---- The directory ---- */

static void keep_if_low(struct tally *t, const struct addr *one)
{
	const struct election *e = t->election;
	size_t at = t->count;

	while (at > 0 && addr_cmp(one, &t->lowest[at - 1]) < 0)
		at--;
	if (at == LOWEST || one->port == 0 || addr_equal(one, &e->self) || is_shunned(e, one) ||
		!lookup_allows(e->lookup, &one->ip))
		return;
	t->count += t->count < LOWEST;
	memmove(&t->lowest[at + 1], &t->lowest[at], (t->count - 1 - at) * sizeof(*one));
	t->lowest[at] = *one;
}

static void on_listed(void *arg, int error, const struct dht_answer *answer)
{
	struct tally *t = arg;

	t->error = error;
	for (size_t i = 0; answer && i < answer->provider_count; i++) {
		const struct addr one = lookup_address(&answer->providers[i]);
		t->has_self |= addr_equal(&one, &t->election->self);
		keep_if_low(t, &one);
	}
	sem_post(&t->told);
}

/* Looks a key up, and waits until `done` has filled in the tally. */
static void take_tally(const char *kind, lookup_listed *done, struct tally *t)
{
	const struct dht_hash key = key_of(t->election, kind);

	sem_init(&t->told, 0, 0);
	lookup_list(t->election->lookup, &key, done, t);
	while (sem_wait(&t->told) != 0)
		;
	sem_destroy(&t->told);
}

/* Looks up the candidates or the winners. Returns false if the directory does not answer. */
static bool look_up(const struct election *e, const char *kind, struct tally *t)
{
	*t = (struct tally){.election = e};
	take_tally(kind, on_listed, t);
	return t->error == 0;
}

/* Announces or withdraws this machine, as lookup_put_one() does. */
static int put_self(const struct election *e, const char *kind, bool withdraw, bool waits)
{
	const struct dht_hash key = key_of(e, kind);
	const struct dht_put_options self = {e->self.ip.b, e->self.port,
		kind == candidates || kind == winners ? ELECTION_TTL_S : ELECTION_WRONG_S};

	return lookup_put_one(e->lookup, withdraw, &key, &self, waits);
}

static void on_announced(void *arg, int error, const uint8_t *, size_t)
{
	if (arg && error)
		*(_Atomic int *)arg = error;
}

static bool announce(const struct election *e, const char *kind)
{
	int error = put_self(e, kind, false, true);

	on_announced((void *)e->error, error, NULL, 0);
	return error == 0;
}

/* ---- The election ---- */

/* Looks up the winners, and returns whether one was accepted. below: consider only addresses lower
 * than this machine's. */
static bool accept_a_winner(struct election *e, bool below)
{
	struct tally t;

	(void)look_up(e, winners, &t);
	for (size_t i = 0; i < t.count && (!below || addr_cmp(&t.lowest[i], &e->self) < 0); i++) {
		if (e->accept(e->arg, &t.lowest[i]))
			return true;
		election_shun(e, &t.lowest[i]);
	}
	return false;
}

/* Polls until the election is decided, and returns whether this machine has won. Candidates are
 * looked up before winners: a winner announces its win before it withdraws its candidacy, so it
 * cannot be missed. */
static bool count_votes(struct election *e)
{
	uint64_t end_ms = clock_ms() + ELECTION_MS, due_ms = 0;
	struct addr favourite = {};
	struct tally t;

	while (look_up(e, candidates, &t)) {
		if (accept_a_winner(e, false))
			return false;
		if (t.count == 0 || (e->self.port != 0 && addr_cmp(&e->self, &t.lowest[0]) < 0) ||
			clock_ms() >= end_ms)
			break;
		if (!addr_equal(&favourite, &t.lowest[0])) {
			favourite = t.lowest[0];
			due_ms = clock_ms() + DELAY_MS;
		} else if (clock_ms() >= due_ms) {
			election_shun(e, &favourite);
		}
		poll(NULL, 0, POLL_MS);
	}
	return true;
}

bool election_has_winner(struct election *e)
{
	return accept_a_winner(e, false);
}

bool election_run(struct election *e)
{
	if (election_has_winner(e))
		return false;
	bool stands = e->self.port != 0 && announce(e, candidates);
	if (stands)
		poll(NULL, 0, ELECTION_WAIT_MS);
	bool won = count_votes(e);
	if (stands && !won)
		put_self(e, candidates, true, false);
	return won;
}

bool election_proclaim(struct election *e)
{
	e->renew_ms = clock_ms() + RENEW_MS;
	if (e->self.port == 0 || !announce(e, winners))
		return true;
	put_self(e, candidates, true, false);
	if (!accept_a_winner(e, true))
		return true;
	put_self(e, winners, true, false);
	return false;
}

bool election_is_won(struct election *e)
{
	struct tally t;

	return !look_up(e, winners, &t) || t.has_self || (election_run(e) && election_proclaim(e));
}

void election_renew(struct election *e)
{
	if (e->self.port == 0 || clock_ms() < e->renew_ms)
		return;
	e->renew_ms = clock_ms() + RENEW_MS;
	const struct dht_hash key = key_of(e, winners);
	const struct dht_put_options self = {e->self.ip.b, e->self.port, ELECTION_TTL_S};
	lookup_put(e->lookup, false, &key, 1, &self, on_announced, (void *)e->error);
}

void election_resign(struct election *e)
{
	if (e->self.port != 0)
		put_self(e, winners, true, false);
}

bool election_stands(struct election *e, const struct addr *winner)
{
	struct tally t;

	(void)look_up(e, winners, &t);
	return addrs_contain(t.lowest, t.count, winner);
}

/* ---- Witnesses ---- */

void election_testify(struct election *e, const char *origin)
{
	if (e->self.port != 0)
		(void)announce(e, origin);
}

static void on_witnesses(void *arg, int, const struct dht_answer *answer)
{
	struct tally *t = arg;

	for (size_t i = 0; answer && i < answer->provider_count; i++) {
		const struct addr one = lookup_address(&answer->providers[i]);
		t->count += answer->providers[i].ttl_s + t->age_s >= ELECTION_WRONG_S &&
		            !addr_equal(&one, &t->election->self) &&
		            lookup_allows(t->election->lookup, &one.ip);
	}
	sem_post(&t->told);
}

size_t election_witnesses(struct election *e, const char *origin, uint64_t since_ms)
{
	struct tally t = {.election = e, .age_s = (clock_ms() - since_ms) / 1000 + 1};

	take_tally(origin, on_witnesses, &t);
	return t.count;
}
