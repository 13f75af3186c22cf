/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/batch.h"

struct tally {
	size_t counted, succeeded, in_turn, waiting;
};

bool batch_goes_last(const struct verdict_question *q, const struct verdict_machine *m)
{
	enum verdict_state state = verdict_state(q, m);

	if (state == VERDICT_OUT || state == VERDICT_SILENT || state == VERDICT_STOPPED)
		return false;
	return !m->status.takes_turns;
}

/* Returns false if the machine has failed. One that is still ready has not heard of its turn, and
 * its failure is one with the release before. */
static bool watch_turn(enum verdict_state state, struct verdict_machine *m, uint64_t now_ms)
{
	if (state == VERDICT_AT_WORK) {
		m->trouble_ms = 0;
		return !m->status.is_failing || m->status.is_ready;
	}
	if (m->trouble_ms == 0)
		m->trouble_ms = now_ms;
	return now_ms - m->trouble_ms < BATCH_SILENT_MS;
}

/* Returns false if the machine has failed. */
static bool count_machine(struct batch *b, const struct verdict_question *q,
	struct verdict_machine *m, struct tally *t, uint64_t now_ms)
{
	enum verdict_state state = verdict_state(q, m);

	if (m->is_ignored)
		return true;
	if (state == VERDICT_COMPLETE)
		m->has_succeeded = true;
	t->counted += state != VERDICT_OUT;
	if (m->has_succeeded) {
		t->succeeded++;
	} else if (m->is_admitted) {
		t->in_turn++;
		return watch_turn(state, m, now_ms);
	} else if (batch_goes_last(q, m)) {
		b->last++;
	} else if (state != VERDICT_OUT) {
		bool is_absent = state == VERDICT_SILENT || state == VERDICT_STOPPED;
		b->stuck += is_absent || (m->status.is_failing && !m->status.is_ready);
		t->waiting++;
		t->in_turn += b->is_resumed && !m->has_answered;
	}
	return true;
}

static void admit(const struct verdict_question *q, struct verdict_machine *machines, size_t count,
	size_t places)
{
	for (struct verdict_machine *m = machines; m < machines + count && places > 0; m++)
		if (!m->is_admitted && verdict_state(q, m) == VERDICT_AT_WORK &&
			m->status.is_ready) {
			m->is_admitted = true;
			places--;
		}
}

enum batch_step batch_decide(struct batch *b, const struct verdict_question *q,
	struct verdict_machine *machines, size_t count, uint64_t now_ms)
{
	struct tally t = {0};

	b->last = b->stuck = 0;
	for (b->failed = 0; b->failed < count; b->failed++)
		if (!count_machine(b, q, &machines[b->failed], &t, now_ms))
			return BATCH_UNDO;
	b->size = b->is_percent ? t.counted * b->number / 100 : b->number;
	if (b->size == 0)
		b->size = 1;
	if (t.counted == 0 || t.counted < q->expected)
		return BATCH_WAIT;
	size_t most = t.succeeded == 0 ? 1 : b->stuck == 0 ? b->size : 0;
	if (t.in_turn < most)
		admit(q, machines, count, most - t.in_turn);
	bool is_through = t.in_turn + t.waiting == 0;
	return is_through && verdict_trusts_directory(q) ? BATCH_FINISH : BATCH_WAIT;
}
