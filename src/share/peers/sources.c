/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/sources.h"

#include <sys/param.h>

#define PROGRESS_MIN  4096 /* fewer bytes in a round are no progress */
#define IDLE_MS       5000 /* one round without progress that took so long is the last */
#define IDLE_PAUSE_MS 500  /* after the first such round; later pauses are longer */
#define WAIT_PAUSE_MS 250  /* the first pause while waiting for a provider */
#define WAIT_GROWTH   4    /* it grows to so many times that */

const struct sources_limits sources_patient = {.full_ms = 600000,
	.refused_ms = 5000,
	.restart_ms = 15000,
	.late_ms = 5000,
	.worth_ms = 2000,
	.idle_rounds = 3,
	.providers = SOURCES_MAX};

/* It changes providers less readily: each could corrupt a file that is partly sent to the client.
 */
const struct sources_limits sources_hurried = {.full_ms = 5000,
	.first_byte_ms = 10000,
	.worth_ms = 10000,
	.idle_rounds = 1,
	.providers = SOURCES_MAX};

void sources_init(struct sources *s, const struct sources_limits *limits)
{
	memset(s, 0, offsetof(struct sources, all));
	s->limits = *limits;
	s->width = 1;
}

/* ---- The providers ---- */

struct provider *sources_get(struct sources *s, const struct addr *at)
{
	size_t i = 0;

	for (; i < s->round.count; i++)
		if (addr_equal(&s->all[i].at, at))
			return &s->all[i];
	if (i < SOURCES_MAX)
		s->round.count++;
	else
		while (s->all[i = s->evicted++ % SOURCES_MAX].running > 0)
			;
	s->all[i] = (struct provider){.at = *at, .size = UINT64_MAX};
	return &s->all[i];
}

static void note_failure(struct sources *s, const struct peer_error *why)
{
	if (why->kind > s->round.failure.kind)
		s->round.failure = *why;
}

void sources_found(struct sources *s, const struct lookup_answer *answer, int error)
{
	struct sources_round *r = &s->round;

	for (size_t i = 0; i < answer->count && r->count < SOURCES_MAX; i++) {
		struct provider *one = sources_get(s, &answer->providers[i]);
		one->size = answer->sizes[i];
		one->is_near = answer->is_near[i];
		one->has_table = answer->has_table[i];
		one->has_coding = answer->has_coding[i];
	}
	s->is_proved = s->is_proved || answer->count > 0;
	bool has_room = r->count + LOOKUP_PROVIDERS <= s->limits.providers;
	r->has_more = answer->count > 0 && answer->unheard > 0 && has_room;
	r->has_late = r->has_late || answer->has_late;
	r->lookup_error = error;
	note_failure(s, &answer->failure);
}

void sources_forget_found(struct sources *s)
{
	s->round.count = 0;
}

uint64_t sources_size(const struct sources *s)
{
	uint64_t size = UINT64_MAX;

	for (const struct provider *one = s->all; one < s->all + s->round.count; one++) {
		bool fits_list = s->listed_size == 0 || one->size == s->listed_size;
		if (!one->has_lied && fits_list && one->size < size)
			size = one->size;
	}
	return size;
}

bool sources_is_disputed(const struct sources *s, const struct provider *source)
{
	for (const struct provider *one = s->all; one < s->all + s->round.count; one++)
		if (one->state != SOURCE_FAILED && one->size != source->size)
			return true;
	return false;
}

bool sources_is_credible(const struct sources *s, const struct provider *source)
{
	return !source->has_lied && source->size != UINT64_MAX && source->size == sources_size(s);
}

bool sources_has_room(const struct sources *s, const struct provider *source)
{
	bool is_wide = source->has_delivered && source->files_at_once == 0;

	return source->running < (is_wide ? s->width : 1);
}

bool sources_is_better(const struct sources *s, const struct provider *a, const struct provider *b)
{
	if (a->has_lied != b->has_lied)
		return b->has_lied;
	if (a->size != b->size)
		return a->size < b->size;
	if (a->was_slow != b->was_slow)
		return b->was_slow;
	if (a->is_near != b->is_near)
		return a->is_near;
	if (sources_has_room(s, a) != sources_has_room(s, b))
		return sources_has_room(s, a);
	if ((a->state == SOURCE_BUSY) != (b->state == SOURCE_BUSY))
		return b->state == SOURCE_BUSY;
	if (a->running != b->running)
		return a->running < b->running;
	if (a->pace.rate != b->pace.rate)
		return a->pace.rate > b->pace.rate;
	return addr_equal(&a->at, &s->head);
}

/* ---- Requests ---- */

void sources_begin(struct sources *s, struct provider *source)
{
	s->round.asked += source->state == SOURCE_NEW;
	s->round.chosen = NULL;
	source->running++;
	if (source->state == SOURCE_NEW)
		source->state = SOURCE_ASKED;
}

void sources_end(struct sources *s, struct provider *source, enum source_end end,
	const struct peer_error *why)
{
	source->running--;
	if (end == ASKED_DELIVERED) {
		source->has_delivered = true;
		source->was_slow = false;
	} else if (end == ASKED_LEFT) {
		source->state = source->state == SOURCE_BUSY ? SOURCE_ASKED : source->state;
	} else if (end == ASKED_BUSY) {
		source->state = SOURCE_BUSY;
	} else if (end == ASKED_CUT && source->state != SOURCE_CUT) {
		/* Its next response says whether another member has taken this machine's place. */
		source->state = SOURCE_CUT;
		s->round.chosen = source;
	} else {
		source->state = SOURCE_FAILED;
		source->was_slow = source->was_slow || end == ASKED_TOO_SLOW;
		s->round.too_large += end == ASKED_TOO_LARGE;
		if (why)
			note_failure(s, why);
		if (why && why->kind == PEER_ERR_FULL && s->width > 1)
			s->width /= 2;
	}
}

void sources_distrust(struct sources *s, struct provider *source)
{
	s->round.chosen = NULL;
	source->state = SOURCE_FAILED;
}

static bool may_replace(const struct provider *other, const struct provider *current)
{
	bool is_available = other->state != SOURCE_FAILED && other->state != SOURCE_BUSY;
	bool has_same_file = !other->has_lied && other->size == current->size;
	bool is_as_near = other->is_near >= current->is_near;

	return other != current && is_available && has_same_file && is_as_near;
}

/* A round lasts as long as one provider delivers, however slowly. */
static void forget_busy(struct sources *s, uint64_t now_ms)
{
	if (now_ms < MAX(s->round.begun_ms, s->round.forgotten_ms) + PACE_MEMORY_MS)
		return;
	s->round.forgotten_ms = now_ms;
	for (struct provider *one = s->all; one < s->all + s->round.count; one++)
		if (one->state == SOURCE_BUSY) {
			one->state = SOURCE_NEW;
			s->round.asked--;
		}
}

bool sources_prefer_other(
	struct sources *s, const struct provider *current, uint64_t left, uint64_t now_ms)
{
	struct provider *others[SOURCES_MAX];
	struct pace paces[SOURCES_MAX];
	size_t count = 0;

	forget_busy(s, now_ms);
	for (struct provider *one = s->all; one < s->all + s->round.count; one++)
		if (may_replace(one, current)) {
			others[count] = one;
			paces[count++] = one->pace;
		}
	if (count == 0)
		return false;
	size_t next = pace_choose(&current->pace, paces, count, left, s->limits.worth_ms, now_ms);
	s->round.chosen = next < count ? others[next] : NULL;
	return next < count;
}

/* ---- Rounds ---- */

void sources_rewound(struct sources *s)
{
	s->round.was_rewound = true;
}

void sources_restart(struct sources *s)
{
	s->round = (struct sources_round){};
}

void sources_start_over(struct sources *s)
{
	sources_restart(s);
	s->is_proved = false;
	s->idle = s->waits = 0;
}

static bool is_in_a_hurry(const struct sources *s, uint64_t size)
{
	return s->limits.first_byte_ms != 0 && size == 0;
}

static struct sources_step look_up(struct sources *s, uint64_t size, uint64_t now_ms)
{
	bool is_retry = !s->round.is_begun && s->rounds++ > 0;

	if (!s->round.is_begun)
		s->round = (struct sources_round){now_ms, size, .is_begun = true};
	return (struct sources_step){SOURCES_LOOK_UP, .is_retry = is_retry,
		.is_patient = !is_in_a_hurry(s, size),
		.proof_ms = s->is_lenient ? s->limits.late_ms : 0};
}

static struct sources_step begin_round(struct sources *s, uint64_t size, uint64_t now_ms)
{
	sources_restart(s);
	return look_up(s, size, now_ms);
}

/* A new round follows the pause. */
static struct sources_step pause_for(struct sources *s, unsigned pause_ms)
{
	s->round.is_begun = false;
	return (struct sources_step){SOURCES_WAIT, .pause_ms = pause_ms};
}

static bool shall_wait(struct sources *s, uint64_t now_ms)
{
	uint32_t most_ms = s->limits.absent_ms;

	if (s->round.failure.kind == PEER_ERR_FULL)
		most_ms = s->limits.full_ms;
	else if (s->round.failure.kind == PEER_ERR_REFUSED)
		most_ms = s->limits.refused_ms;
	else if (s->round.failure.kind == PEER_ERR_LIED)
		most_ms = 0;
	if (most_ms == 0)
		return false;
	if (s->waits++ == 0)
		s->waited_ms = now_ms;
	return now_ms - s->waited_ms < most_ms;
}

/* Decides what follows a round that has not completed the file. */
static struct sources_step judge(struct sources *s, uint64_t size, uint64_t now_ms)
{
	struct sources_round *r = &s->round;
	bool trusts_none = r->count > 0 && r->asked == 0;
	bool has_progressed = size >= r->size + PROGRESS_MIN || r->was_rewound;
	bool may_be_lenient = s->limits.late_ms != 0 && !s->is_lenient;

	if (trusts_none && !r->has_stepped_back) {
		r->has_stepped_back = true;
		return (struct sources_step){.verb = SOURCES_STEP_BACK};
	}
	if (has_progressed) {
		s->idle = s->waits = 0;
		return begin_round(s, size, now_ms);
	}
	if (shall_wait(s, now_ms))
		return pause_for(
			s, WAIT_PAUSE_MS * (s->waits < WAIT_GROWTH ? s->waits : WAIT_GROWTH));
	if (r->has_late && may_be_lenient) {
		s->is_lenient = true;
		return begin_round(s, size, now_ms);
	}
	if (r->lookup_error != 0 && r->count == 0)
		return (struct sources_step){.verb = SOURCES_NO_DIRECTORY};
	if (!s->is_proved)
		return (struct sources_step){.verb = SOURCES_NOBODY};
	if (r->too_large > 0 && r->too_large == r->asked)
		return (struct sources_step){.verb = SOURCES_NO_ROOM};
	if (++s->idle < s->limits.idle_rounds && now_ms - r->begun_ms < IDLE_MS)
		return pause_for(s, IDLE_PAUSE_MS * s->idle);
	s->idle = 0;
	return (struct sources_step){.verb = SOURCES_UNDELIVERED};
}

struct sources_step sources_next(struct sources *s, uint64_t size, uint64_t now_ms)
{
	struct sources_round *r = &s->round;
	struct provider *best = NULL;
	bool is_running = false;

	if (!r->is_begun)
		return look_up(s, size, now_ms);
	if (r->chosen)
		return (struct sources_step){
			SOURCES_ASK, r->chosen, .is_probe = r->chosen->state == SOURCE_NEW};
	for (struct provider *one = s->all; one < s->all + r->count; one++) {
		is_running = is_running || one->running > 0;
		if (one->state != SOURCE_FAILED && (!best || sources_is_better(s, one, best)))
			best = one;
	}
	if (best && sources_has_room(s, best))
		return (struct sources_step){.verb = SOURCES_ASK, .source = best};
	if (is_running)
		return (struct sources_step){.verb = SOURCES_WAIT};
	bool is_late = is_in_a_hurry(s, size) && now_ms - r->begun_ms >= s->limits.first_byte_ms;
	return r->has_more && !is_late ? look_up(s, size, now_ms) : judge(s, size, now_ms);
}
