/* SPDX-License-Identifier: BSD-2-Clause */
/* one_member: a member in virtual time, and the steps that its tests have in common. */
#ifndef DHT_TESTS_ONE_MEMBER_H
#define DHT_TESTS_ONE_MEMBER_H

#include <errno.h>

#include "share/line/member.h"
#include "unit/unit.h"

#define TOTAL      UINT64_C(100000000)
#define RESTART_MS 15000
#define SELF       "10.0.1.9"
#define HEAD       "10.0.1.1"
#define BEFORE     "10.0.1.8"
#define EARLIER    "10.0.1.7"

static struct member *m;
static uint64_t now;

static inline struct addr at(const char *ip)
{
	struct addr a;

	assert_int_equal(addr_parse(ip, 8480, &a), 0);
	return a;
}

static inline void begin(struct member_conf conf)
{
	conf.joins_lines = true;
	conf.restart_ms = RESTART_MS;
	now = 1000;
	member_begin(m, &conf, now);
	member_opened(m, &(struct line_addresses){{at(SELF)}, .count = 1});
}

static inline struct member_action expect(enum member_verb verb, const char *to)
{
	const struct member_action action = member_next(m, now);
	const struct addr right = to ? at(to) : (struct addr){};

	assert_int_equal(action.verb, verb);
	assert_true(addr_equal(&action.to, &right));
	return action;
}

/* Offers holders; the first near_count of them are near. */
static inline bool offer(const char *const *ips, size_t count, size_t near_count)
{
	static struct sources s;
	struct lookup_answer found = {.count = count};

	for (size_t i = 0; i < count; i++) {
		found.providers[i] = at(ips[i]);
		found.sizes[i] = TOTAL;
		found.is_near[i] = i < near_count;
	}
	sources_init(&s, &sources_patient);
	sources_found(&s, &found, 0);
	return member_found_holders(m, &s, now);
}

/* count: of the upstream machines, up to 2. */
static inline void give_ticket(uint32_t number, size_t count)
{
	const struct line_ticket t = {
		{.line = 5, .number = number}, TOTAL, count, {at(BEFORE), at(EARLIER)}};

	member_joined(m, 200, &t, now);
}

static inline void follow(struct member_conf conf)
{
	begin(conf);
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	give_ticket(3, 2);
	expect(MEMBER_FOLLOW, BEFORE);
}

/* Answers the join of an elected head's follower. count: of the machines between them. */
static inline void follow_winner(struct member_conf conf, size_t count)
{
	const struct addr head = at(HEAD);

	begin(conf);
	member_found_winner(m, &head, now);
	give_ticket(3, count);
}

static inline void lead(struct member_conf conf)
{
	begin(conf);
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	give_ticket(1, 0);
	expect(MEMBER_LOAD, NULL);
}

static inline void progress(struct member_progress has)
{
	member_progressed(m, &has, now);
}

static inline void ask(const char *ip)
{
	const struct addr from = at(ip);

	member_asks(m, &from);
}

static inline void hear(uint64_t size)
{
	member_polled(
		m, &(struct line_status){.role = LINE_MEMBER, .size = size, .total = TOTAL}, now);
}

static inline void refuse(enum peer_error_kind kind, int code)
{
	member_refused(m, &(struct peer_error){at(BEFORE), kind, code}, now);
}

/* Lets the time pass in the steps of a download. */
static inline void pass(uint64_t ms)
{
	for (uint64_t end = now + ms; now < end; now += 50)
		(void)member_next(m, now);
}

/* The roles that dht share is told, as digits. */
static inline const char *roles(void)
{
	static char text[8];
	struct line_status status;
	size_t len = 0;

	while (member_report(m, now, &status))
		text[len++] = (char)('0' + status.role);
	text[len] = '\0';
	return text;
}

static inline int start(void **)
{
	return (m = member_new()) ? 0 : -1;
}

static inline int stop(void **)
{
	member_free(m);
	return 0;
}

#endif
