/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/recall.h"

#include <stdio.h>

#include "share/channel/message.h"
#include "share/peers/lookup.h"
#include "share/progress/rollout.h"

#define PAGES_MAX 40 /* enough for machines whose histories do not overlap */
#define TOP       (RECORD_SEQUENCE_MAX + 1)

struct paging {
	struct recall *recall;
	uint32_t below, next; /* of this page, and of the next; 0: no machine has more */
};

static bool take_news(void *arg, struct rollout_machine *m, const char *text, size_t len)
{
	struct recall *r = arg;
	struct message answer;

	m->report.state = REPORT_NONE;
	if (text && message_read(&answer, text, len, r->channel))
		history_add_news(&r->history, &answer.news);
	return false;
}

static bool take_page(void *arg, struct rollout_machine *m, const char *text, size_t len)
{
	struct paging *p = arg;
	struct history page = {0};

	if (text)
		history_read(&page, p->recall->channel, text, len);
	for (size_t i = 0; i < page.count; i++)
		history_add(&p->recall->history, &page.records[i]);
	uint32_t lowest = page.count == HISTORY_PAGE ? page.records[page.count - 1].sequence : 0;
	bool has_more = lowest != 0 && lowest < p->below;
	m->report.state = has_more ? REPORT_NONE : REPORT_UNREACHABLE;
	if (has_more && lowest > p->next)
		p->next = lowest;
	return false;
}

/* Returns how many machines are worth another request, and moves them to the front. */
static size_t drop_finished(struct rollout_machine *machines, size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++)
		if (machines[i].report.state == REPORT_NONE)
			machines[kept++].at = machines[i].at;
	return kept;
}

int recall_collect(struct recall *r, struct dht *dht, size_t most)
{
	const struct dht_hash key = record_key(r->channel, RECORD_HOLDER, 0);
	struct rollout_machine machines[RECALL_MACHINES] = {0};
	struct dht_answer *a = NULL;
	struct paging p = {r, .next = TOP};
	size_t count = 0;
	char body[16];
	int err = dht_get(dht, &key, 1, &a);

	for (size_t i = 0; err == 0 && i < a->provider_count && count < most; i++)
		if (a->providers[i].port != 0)
			machines[count++].at = lookup_address(&a->providers[i]);
	dht_answers_free(a, 1);
	/* A machine with dht 0.5.0 has only its newest record. */
	if (err == 0)
		err = rollout_ask(machines, count,
			&(struct rollout_question){
				MESSAGE_ROUTE, r->channel->id, NULL, r->near, take_news, r});
	r->silent = count;
	count = drop_finished(machines, count);
	r->silent -= count;
	for (int page = 0; err == 0 && count > 0 && page < PAGES_MAX; page++) {
		p = (struct paging){r, .below = p.next};
		snprintf(body, sizeof(body), "%u\n", p.below);
		err = rollout_ask(machines, count,
			&(struct rollout_question){
				HISTORY_ROUTE, r->channel->id, body, r->near, take_page, &p});
		count = drop_finished(machines, count);
	}
	return err;
}

void recall_hand_over(const struct recall *r, const struct addr *to)
{
	const struct neighbours only = {{{to->ip, 128}}, .count = 1};
	char body[2 + HISTORY_PAGE * HISTORY_LINE + 1] = "0\n";
	struct rollout_machine m = {.at = *to};

	for (size_t at = 0; at < r->history.count; at += HISTORY_PAGE) {
		history_write(
			&r->history, r->history.records[at].sequence + 1, HISTORY_PAGE, body + 2);
		(void)rollout_ask(&m, 1,
			&(struct rollout_question){
				HISTORY_ROUTE, r->channel->id, body, &only, NULL, NULL});
	}
}
