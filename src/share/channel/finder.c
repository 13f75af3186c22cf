/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/finder.h"

#include <stdlib.h>
#include <sys/param.h>

#include "share/channel/message.h"
#include "share/peers/fanout.h"
#include "share/peers/lookup.h"
#include "sys/clock.h"

#define FEW          2
#define PAUSE_MS     100
#define PAUSE_MAX_MS 10000
#define RETRY_MS     1000
/* On a link that a download has filled, a round trip can take seconds. A request with TLS needs
 * three, so its timeout grows with the round trip to the directory. */
#define TRIPS        4
#define EXTRA_MAX_MS 20000

static uint64_t doubled(uint64_t ms, uint64_t least, uint64_t most)
{
	return ms < least ? least : 2 * ms < most ? 2 * ms : most;
}

/* Brings the next lookup forward after a failure. */
static void look_soon(struct finder *f)
{
	uint64_t due_ms = clock_ms() + f->retry_ms;

	f->look_ms = due_ms < f->look_ms ? due_ms : f->look_ms;
}

/* ---- The directory ---- */

static void add_named(struct finder *f, const struct dht_provider *p, bool is_newer)
{
	const struct addr at = lookup_address(p);
	size_t i = 0;

	while (i < f->count && !addr_equal(&f->named[i].at, &at))
		i++;
	if (at.port == 0 || i == FINDER_NAMED)
		return;
	if (i == f->count)
		f->named[f->count++] = (struct finder_machine){.at = at};
	f->named[i].is_newer = f->named[i].is_newer || is_newer;
	f->named[i].ttl_s = MAX(f->named[i].ttl_s, p->ttl_s);
	f->longest_ttl_s = MAX(f->longest_ttl_s, p->ttl_s);
}

static void on_event(void *arg, const struct dht_hash *, enum dht_event_kind kind, int,
	const struct dht_provider *provider)
{
	struct finder *f = arg;

	if (kind == DHT_APPEARED)
		add_named(f, provider, true);
	if (kind == DHT_WATCH_ENDED) {
		f->watch = NULL;
		look_soon(f);
	}
}

static void take_holders(struct finder *f, int error, const struct dht_answer *a, size_t most)
{
	f->pending--;
	for (size_t i = 0; a && i < a->provider_count && i < most; i++)
		add_named(f, &a->providers[i], most != FEW);
	if (error != 0) {
		f->error = error;
		look_soon(f);
	} else if (f->looked_ms != 0) {
		f->trip_ms = clock_ms() - f->looked_ms;
		f->looked_ms = 0;
	}
}

static void on_newer(
	void *arg, const struct dht_hash *, int error, uint8_t, const struct dht_answer *a)
{
	take_holders(arg, error, a, SIZE_MAX);
}

static void on_same(
	void *arg, const struct dht_hash *, int error, uint8_t, const struct dht_answer *a)
{
	take_holders(arg, error, a, FEW);
}

static void look(struct finder *f, uint64_t now)
{
	struct dht_hash keys[RECORD_KEYS_MAX];
	/* Without a release, any holder has a newer one. */
	struct dht_hash key = record_key(
		f->channel, RECORD_HOLDER, f->sequence ? f->sequence + 1 : 0);

	if (f->error != 0)
		(void)dht_look_up_again(f->dht, FINDER_LOOK_MS / 4);
	f->count = f->asked = f->longest_ttl_s = 0;
	f->error = 0;
	f->silence[0] = '\0';
	f->was_withheld = false;
	f->looked_ms = now;
	f->look_ms = now + FINDER_LOOK_MS;
	f->retry_ms = doubled(f->retry_ms, RETRY_MS, FINDER_LOOK_MS);
	if (!f->watch)
		f->watch = dht_start_watch(f->dht, &key, on_event, f);
	for (size_t i = record_newer_keys(f->channel, f->sequence, keys); i-- > 0;)
		f->pending += dht_start_get(f->dht, &keys[i], on_newer, f) != NULL;
	if (now < f->tie_ms)
		return;
	f->tie_pause_ms = doubled(f->tie_pause_ms, FINDER_LOOK_MS / 2, FINDER_TIE_MS);
	f->tie_ms = now + f->tie_pause_ms;
	key = record_key(f->channel, RECORD_HOLDER, f->sequence);
	f->pending += dht_start_get(f->dht, &key, on_same, f) != NULL;
}

/* ---- The machines ---- */

static uint32_t overdue_s(const struct finder *f, size_t target)
{
	return record_overdue_s(f->named[f->asked + target].ttl_s, f->longest_ttl_s);
}

static bool take_answer(void *arg, size_t target, const char *text, size_t len)
{
	struct finder *f = arg;
	struct message answer;

	if (!text || !message_read(&answer, text, len, f->channel) ||
		(answer.known_s != 0 && answer.known_s <= overdue_s(f, target)))
		return false;
	channel_state_merge(f->state, &answer.state, NULL);
	return f->state->record.sequence != f->sequence;
}

/* Asks the next `count` machines, until one has a newer record. Returns whether one had. */
static bool ask(struct finder *f, size_t count)
{
	struct fanout_target *machines = calloc(count, sizeof(*machines));
	struct neighbours near = *f->near;
	const struct record before = f->state->record;
	char body[MESSAGE_MAX], no_records[MESSAGE_MAX], at[ADDR_TEXT_MAX];

	neighbours_default(&near);
	message_write(&(struct message){*f->channel, .state = *f->state}, body);
	message_write(&(struct message){.channel = *f->channel}, no_records);
	for (size_t i = 0; machines && i < count; i++)
		machines[i] = (struct fanout_target){
			f->named[f->asked + i].at, .body = overdue_s(f, i) ? no_records : NULL};
	if (machines)
		(void)fanout_ask(
			&(struct fanout_request){MESSAGE_ROUTE, f->channel->id, body, &near,
				take_answer, f,
				.extra_ms = (uint32_t)MIN(TRIPS * f->trip_ms, EXTRA_MAX_MS)},
			machines, count);
	bool has_records = !record_equal(&before, &f->state->record);
	for (size_t i = 0; machines && !has_records && i < count; i++)
		if (!machines[i].has_answered) {
			addr_format(&machines[i].at, at);
			snprintf(f->silence, sizeof(f->silence), "%s: %s", at, machines[i].why_not);
			if (f->named[f->asked + i].is_newer) {
				strcpy(f->withheld, f->silence);
				f->was_withheld = true;
			}
			look_soon(f);
		}
	f->asked += count;
	free(machines);
	return has_records;
}

static void ask_named(struct finder *f)
{
	size_t count = f->count - f->asked;

	if (ask(f, count < FEW ? count : FEW) || (count > FEW && ask(f, count - FEW)))
		return;
	f->pause_ms = doubled(f->pause_ms, PAUSE_MS, PAUSE_MAX_MS);
	f->ask_ms = clock_ms() + f->pause_ms;
}

uint64_t finder_step(struct finder *f)
{
	if (f->sequence == f->state->record.sequence && f->pending == 0 && f->asked < f->count &&
		clock_ms() >= f->ask_ms)
		ask_named(f);
	if (f->pending > 0)
		return CLOCK_NEVER;
	if (f->sequence != f->state->record.sequence) {
		dht_cancel(f->dht, f->watch);
		f->watch = NULL;
		f->sequence = f->state->record.sequence;
		f->asked = f->count;
		f->was_withheld = false;
		f->look_ms = f->ask_ms = f->retry_ms = f->pause_ms = f->tie_pause_ms = 0;
		if (f->tie_ms != 0)
			f->tie_ms = clock_ms() + FINDER_LOOK_MS / 2;
	}
	if (f->asked < f->count)
		return f->ask_ms;
	if (!f->was_withheld && f->error == 0)
		f->withheld[0] = '\0';
	if (clock_ms() < f->look_ms)
		return f->look_ms;
	/* A lookup that was not brought forward means that the trouble is over. */
	if (f->error == 0 && !f->silence[0] && f->watch)
		f->retry_ms = f->pause_ms = 0;
	look(f, clock_ms());
	return f->look_ms;
}

void finder_look_again(struct finder *f)
{
	f->look_ms = f->ask_ms = f->pause_ms = 0;
}

bool finder_is_done(const struct finder *f)
{
	return f->look_ms != 0 && f->sequence == f->state->record.sequence && f->pending == 0 &&
	       f->asked == f->count;
}
