/* SPDX-License-Identifier: BSD-2-Clause */
#include "witness.h"

#include <string.h>

#include "core/table/version.h"

#include "crowd.h"
#include "oracle.h"
#include "place.h"
#include "promises.h"
#include "selfcheck.h"
#include "spy.h"
#include "wire/list.h"

/* The most that a HAVE may send to an unproven address: see the protocol, proof of address. */
#define HAVE_LEAST  19u
#define HAVE_FACTOR 3u

/* duplicate events are allowed for so long after the faults */
#define ECHO_US       (40 * SIM_SECOND)
#define FAILS_OVER_US (500 * SIM_MS)  /* a client may fail over to another server after so long */
#define DENIES_US     (1400 * SIM_MS) /* a little less than the core's OP_READ_MS */
#define AT_ONCE       2u              /* requests that may change one record at the same moment */

static bool changes(const struct ask *r)
{
	return r->kind == ASK_PUT || r->kind == ASK_ANNOUNCE || r->kind == ASK_WITHDRAW;
}

/* The epoch of n's view if it expects other servers and takes them all for dead; otherwise 0. */
static uint64_t cut_off_epoch(const struct node *n)
{
	const struct view *v = atomic_load(&n->server->view);

	return v->alive == 1 && v->expected > 1 ? v->epoch : 0;
}

void witness_asked(struct sim *s, struct node *n, const struct datagram *p)
{
	struct ask *r = crowd_find(s, p->request);

	if (!r)
		return;
	r->asked_bytes += p->len;
	if (p->bytes[0] == MSG_SEEN)
		return;
	if (r->asked_count++ == 0) {
		r->asked_server = n->index;
		r->asked_life = n->life;
		r->cut_off_epoch = cut_off_epoch(n);
	}
	r->asked_several |= r->asked_server != n->index || r->asked_life != n->life;
	r->asked_proven |= r->has_cookie && p->len > r->plain_len;
	promises_asked(s, n, r);
	if (!changes(r))
		return;
	oracle_asked(s, n, r, p->queued_us);
	for (uint32_t i = 0; i < r->hash_count; i++)
		spy_change(s, n, r, i, -1);
}

/* Returns the datagram's request if it is a change, and has been queued for so long that its client
 * may have failed over. Otherwise NULL. */
static const struct ask *late_change(const struct sim *s, const struct datagram *p)
{
	const struct ask *r = crowd_find(s, p->request);

	return r && changes(r) && s->now_us - p->queued_us > FAILS_OVER_US ? r : NULL;
}

void witness_versions(const struct sim *s, const struct node *n, const struct datagram *p,
	uint64_t versions[static ASK_HASHES])
{
	const struct ask *r = late_change(s, p);

	for (uint32_t i = 0; r && i < r->hash_count; i++)
		versions[i] = selfcheck_version(s, n->index, r->hashes[i], r->provider);
}

void witness_handled(struct sim *s, const struct node *n, const struct datagram *p,
	const uint64_t before[static ASK_HASHES])
{
	const struct ask *r = late_change(s, p);
	uint64_t last_ms = clock_now(&n->clock, p->queued_us).wall_ms + FAILS_OVER_US / SIM_MS;

	for (uint32_t i = 0; r && i < r->hash_count; i++) {
		uint64_t version = selfcheck_version(s, n->index, r->hashes[i], r->provider);
		if (version_order(version) > version_order(before[i]) &&
			version_wall_ms(version) > last_ms)
			sim_fail(s, "overtaking",
				"server %u takes request %u of %.3f s for a new one", n->index,
				r->number, (double)p->queued_us / 1e6);
	}
}

static void check_amount(
	struct sim *s, struct node *n, struct ask *r, const struct msg *m, size_t len)
{
	uint32_t most = r->asked_bytes, have = HAVE_FACTOR * r->asked_bytes;

	if (m->type == MSG_HAVE)
		most = have > HAVE_LEAST * r->asked_count ? have : HAVE_LEAST * r->asked_count;
	r->told_bytes += (uint32_t)len;
	if (s->plan.proven || r->client >= CROWD_AUDITOR || r->asked_proven)
		return;
	if (r->told_bytes > most)
		sim_fail(s, "amplification", "server %u has sent %u bytes to request %u of %u",
			n->index, r->told_bytes, r->number, r->asked_bytes);
}

/* Checks a reply that nobody has the hash. A server that is cut off may be wrong about that, but
 * only after its client has had the time to ask another one. */
static void check_denial(struct sim *s, const struct node *n, const struct ask *r, uint32_t hash)
{
	if (!r->cut_off_epoch || r->asked_several || s->now_us - r->start_us >= DENIES_US ||
		r->cut_off_epoch != cut_off_epoch(n))
		return;
	for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
		if (oracle_say(s, hash, p, r->start_us, s->now_us, false) == ORACLE_MUST)
			sim_fail(s, "denial", "server %u is cut off, and denies hash %u at once",
				n->index, hash);
}

static void told_have(struct sim *s, struct node *n, struct ask *r, const struct msg *m)
{
	struct span rest = m->have.ips;
	struct ip ip;

	if (r->kind != ASK_GET && r->kind != ASK_WANT)
		sim_fail(s, "status", "a HAVE for request %u", r->number);
	if (++r->told_haves > r->asked_count)
		sim_fail(s, "echo", "server %u sends HAVE %u to request %u, which came %u times",
			n->index, r->told_haves, r->number, r->asked_count);
	if (rest.len == 0)
		check_denial(s, n, r, r->hashes[0]);
	while (ip_next(&rest, &ip)) {
		uint32_t provider = oracle_find(s, &ip, NULL);
		if (provider == ORACLE_NONE)
			sim_fail(s, "invention", "server %u tells of a strange address", n->index);
		else
			oracle_told(s, n, r->hashes[0], provider, SIM_NEVER);
	}
}

static void told_section(
	struct sim *s, struct node *n, struct ask *r, const uint8_t *txid, struct section *section)
{
	uint32_t i = ask_hash_of(r, txid, section->index);
	struct provider p;

	if (i == ASK_HASHES) {
		sim_fail(s, "status", "server %u tells of section %u of request %u", n->index,
			section->index, r->number);
		return;
	}
	if (section->total == 0)
		check_denial(s, n, r, r->hashes[i]);
	while (provider_next(&section->providers, &p)) {
		uint32_t provider = oracle_find(s, &p.ip, &p.port);
		if (provider == ORACLE_NONE)
			sim_fail(s, "invention", "server %u tells of a strange provider", n->index);
		else
			oracle_told(s, n, r->hashes[i], provider, p.ttl_s * SIM_SECOND);
	}
}

static void told_providers(struct sim *s, struct node *n, struct ask *r, const struct msg *m)
{
	struct span rest = m->providers.sections;
	struct section section;

	sim_count(s, TALLY_ANSWERED);
	while (section_next(&rest, &section))
		told_section(s, n, r, m->txid, &section);
}

static void told_done(struct sim *s, struct node *n, struct ask *r, const struct msg *m)
{
	const struct span *statuses = &m->done.statuses;

	if (statuses->len != r->hash_count || !(changes(r) || r->kind == ASK_WATCH)) {
		sim_fail(s, "status", "server %u has done %zu things for request %u", n->index,
			statuses->len, r->number);
		return;
	}
	for (uint32_t i = 0; i < statuses->len; i++) {
		uint8_t status = statuses->p[i];
		if (status == STATUS_REFUSED || status > STATUS_NOT_IN_TIME ||
			(status == STATUS_FULL && !s->fleet->was_full))
			sim_fail(s, "status", "server %u gives status %u to request %u", n->index,
				status, r->number);
		if (r->kind == ASK_WATCH && status == STATUS_STORED &&
			selfcheck_is_still(s, r->start_us) &&
			!selfcheck_is_watched(s, r->hashes[i]))
			sim_fail(s, "early",
				"server %u acknowledges a WATCH that no owner knows of", n->index);
		if (r->kind == ASK_WATCH)
			continue;
		oracle_acked(s, n, r, i, status);
		spy_change(s, n, r, i, status);
	}
	if (r->kind == ASK_ANNOUNCE && m->done.ttl_s != r->ttl_s)
		sim_fail(s, "status", "server %u grants %u s of %u", n->index, m->done.ttl_s,
			r->ttl_s);
}

/* The hash of a request that an event is about; ASK_HASHES: none. */
static uint32_t hash_of_event(const struct sim *s, const struct ask *r, struct span hash)
{
	for (uint32_t i = 0; i < r->hash_count; i++) {
		const struct hash *own = oracle_hash(s, r->hashes[i]);
		if (own->len == hash.len && memcmp(own->b, hash.p, hash.len) == 0)
			return i;
	}
	return ASK_HASHES;
}

/* Checks for duplicate events. Without faults, a subscription hears of each announcement, of its
 * expiry, and of each withdrawal at most once. With faults a server may hear of a change so late
 * that it has forgotten reporting it. And if a change was retried with a newer version, a server
 * may hear of both, from two owners. */
static void check_echo(
	struct sim *s, struct node *n, struct ask *r, uint32_t i, uint32_t provider, uint8_t kind)
{
	struct told_key *k = &r->told->keys[i][provider];
	uint32_t announced = oracle_announced(s, r->hashes[i], provider);
	uint32_t withdrawn = oracle_withdrawn(s, r->hashes[i], provider);

	bool calm = s->plan.calm && !plan_has(&s->plan, FAULT_ADMIN);
	if (!calm && !(s->healed && s->now_us - s->heal_us > ECHO_US))
		return;
	/* A full owner may accept a record much later. */
	if (plan_has(&s->plan, FAULT_FULL))
		return;
	/* The first event may be about one of the last AT_ONCE requests of each kind. */
	if (k->since_us != s->heal_us + 1)
		*k = (struct told_key){.since_us = s->heal_us + 1,
			.announced = announced < AT_ONCE ? 0 : announced - AT_ONCE,
			.withdrawn = withdrawn < AT_ONCE ? 0 : withdrawn - AT_ONCE};
	uint32_t most = announced - k->announced;
	/* A record that replaced one with a longer lifetime leaves a tombstone when it expires. */
	if (kind == EVENT_WITHDRAWN)
		most += withdrawn - k->withdrawn;
	if (++k->times[kind] > most && fleet_restamped(s->fleet) == s->heal_restamped)
		sim_fail(s, "echo",
			"server %u tells request %u for time %u of kind %u, of %u requests, "
			"about hash %u provider %u",
			n->index, r->number, k->times[kind], kind, most, r->hashes[i], provider);
}

/* A server repeats an event until it is acknowledged, so only a higher sequence number is a new
 * event. If a WATCH reached two servers, both may rightly report the same change. */
static void told_event(struct sim *s, struct node *n, struct ask *r, const struct msg *m)
{
	const struct msg_event *e = &m->event;
	uint32_t provider = oracle_find(s, &e->provider.ip, &e->provider.port);
	uint32_t i = hash_of_event(s, r, e->hash);

	if (!r->told || i == ASK_HASHES || provider == ORACLE_NONE ||
		oracle_announced(s, r->hashes[i], provider) == 0) {
		sim_fail(s, "invention", "server %u tells a strange event", n->index);
		return;
	}
	if (r->asked_several || e->seq <= r->told->seq)
		return;
	sim_count(s, TALLY_TOLD);
	r->told->seq = e->seq;
	check_echo(s, n, r, i, provider, e->kind);
}

void witness_told(
	struct sim *s, struct node *n, const struct addr *to, const uint8_t *bytes, size_t len)
{
	struct ask *r = crowd_find(s, crowd_number(s, to));
	bool has_txid;
	struct msg m;

	if (msg_decode(bytes, len, PLANE_CLIENT, &m, &has_txid) != MSG_GOOD) {
		sim_fail(s, "status", "server %u sends what is no message", n->index);
		return;
	}
	if (!r) {
		/* Replies to garbage belong to no request. Garbage never has a client's address. */
		if (place_of(&to->ip).kind == PLACE_CLIENT)
			sim_fail(s, "status", "server %u sends to nobody", n->index);
		return;
	}
	check_amount(s, n, r, &m, len);
	switch (m.type) {
	case MSG_HAVE: told_have(s, n, r, &m); break;
	case MSG_PROVIDERS: told_providers(s, n, r, &m); break;
	case MSG_DONE: told_done(s, n, r, &m); break;
	case MSG_EVENT: told_event(s, n, r, &m); break;
	default: break;
	}
}
