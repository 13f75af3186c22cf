/* SPDX-License-Identifier: BSD-2-Clause */
/* The simulated machines as providers, and as heads of lines. */
#include <stdlib.h>
#include <sys/param.h>

#include "fleet.h"

static bool is_holder(const struct fleet *f, int i)
{
	return i == 0 || (f->conf.has_holders && f->m[i].done_ms != 0);
}

/* The directory is in machine 0's rack. */
void fleet_find_holders(const struct fleet *f, int i, struct lookup_answer *out)
{
	*out = (struct lookup_answer){};
	if (fleet_is_parted(f, &f->m[i], &f->m[0]))
		return;
	for (int near = 1; near >= 0; near--)
		for (int k = 0; k < f->count && out->count < LOOKUP_PROVIDERS; k++) {
			bool is_near = f->m[k].rack == f->m[i].rack;
			if (is_near != near || !is_holder(f, k) || !fleet_answers(f, i, k))
				continue;
			out->providers[out->count].port = (uint16_t)(k + 1);
			out->is_near[out->count] = is_near;
			out->sizes[out->count++] = f->conf.total;
		}
}

const struct addr *fleet_find_line(const struct fleet *f, int i, const struct lookup_answer *found)
{
	if (found->count < 2 || found->is_near[0])
		return NULL;
	for (int k = FLEET_HEADS; k < f->count; k++) {
		const struct machine *m = &f->m[k];
		if (k != i && m->rack == f->m[i].rack && f->now < m->announced_ms && !m->done_ms &&
			fleet_answers(f, i, k))
			return &m->status.head;
	}
	return NULL;
}

void fleet_end_line(struct machine *head)
{
	free(head->roster);
	head->roster = NULL;
}

static void begin_line(struct fleet *f, struct machine *head)
{
	fleet_end_line(head);
	if (!(head->roster = calloc(1, sizeof(*head->roster))))
		abort();
	head->roster->line = ++f->lines;
	snprintf(head->roster->zone, sizeof(head->roster->zone), "%u", head->rack);
}

static bool has_narrow_link(const struct line_roster *r)
{
	for (size_t i = 0; i < r->count; i++)
		if (r->members[i].has_yielded || r->members[i].was_kept)
			return true;
	return false;
}

long fleet_enrol(struct fleet *f, int head, const struct line_join *join, struct line_ticket *out)
{
	struct machine *h = &f->m[head];
	/* Without queues there are very late machines, and no second holder for them. */
	bool is_quiet = f->conf.has_queues && f->now >= h->used_ms + LINE_QUIET_MS;
	bool is_over = is_quiet && join->reason == LINE_NEW;

	if (is_over && join->if_idle && h->roster && has_narrow_link(h->roster))
		return LINE_HTTP_PASSED;
	if (!h->roster || is_over)
		begin_line(f, h);
	if (join->if_idle && line_turn_is_elsewhere(&h->served, h->roster->line, h->served.ms) &&
		h->readers > 0)
		return LINE_HTTP_PASSED;
	h->used_ms = f->now;
	line_enrol(h->roster, join, f->conf.total, out);
	return 200;
}

void fleet_note_poll(struct fleet *f, int i, int head)
{
	struct machine *h = &f->m[head];

	if (!h->roster || h->roster->line != f->m[i].status.place.line)
		return;
	h->used_ms = f->now;
	h->roster->front = MAX(h->roster->front, f->m[i].size);
}
