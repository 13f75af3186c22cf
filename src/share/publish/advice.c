/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/advice.h"

#include "base/hex.h"
#include "share/publish/plan.h"

#define NAMED_MAX 20 /* machines in the line about one release */

static void tell_holders(const struct console *c, const struct rollout *found, uint32_t release)
{
	char names[NAMED_MAX * (IP_TEXT_MAX + 20) + 40] = "", ip[IP_TEXT_MAX];
	char what[32] = "no known release";
	size_t count = 0, len = 0;

	for (size_t i = 0; i < found->count; i++) {
		const struct rollout_machine *m = &found->machines[i];
		if (m->release != release || count++ >= NAMED_MAX)
			continue;
		ip_format(&m->at.ip, ip);
		len += (size_t)sprintf(names + len, "%s%s", len ? ", " : "", ip);
		if (m->report.state <= REPORT_UNREACHABLE)
			len += (size_t)sprintf(
				names + len, " (%s)", report_state_name(m->report.state));
	}
	if (count > NAMED_MAX)
		sprintf(names + len, ", and %zu more", count - NAMED_MAX);
	if (release != 0)
		snprintf(what, sizeof(what), "release %u", release);
	console_note(c, "%zu machine%s %s: %s", count, count == 1 ? " has" : "s have", what, names);
}

void advice_tell_releases(const struct console *c, const struct rollout *followers)
{
	for (int64_t below = INT64_MAX, next = -1;; below = next, next = -1) {
		for (size_t i = 0; i < followers->count; i++)
			if (followers->machines[i].release < below &&
				followers->machines[i].release > next)
				next = followers->machines[i].release;
		if (next < 0)
			return;
		tell_holders(c, followers, (uint32_t)next);
	}
}

/* In a revert, the same command would stage the failed release again. And --rollback with
 * --batch would go on with a staged release that is itself a rollback. */
void advice_tell_commands(const struct console *c, const struct channel_state *s)
{
	const struct record *goal = channel_state_goal(s);
	char list[2 * sizeof(goal->previous) + 1];

	if (s->record.sequence == 0) {
		console_note(
			c, "to go on, run the same command again, or publish a corrected release");
		return;
	}
	if (goal->is_staged && !record_is_rollback(goal))
		console_note(c, "to go on, run the same command again");
	hex_encode(goal->previous, sizeof(goal->previous), list);
	if (memcmp(plan_rollback_list(s, true), goal->previous, sizeof(goal->previous)) == 0)
		console_note(c, "to lead back, run dht publish with --rollback, --batch and "
				"--wait; without --batch, all go back at once");
	else
		console_note(c, "to lead back, run dht publish with --batch, --wait and --list %s",
			list);
}
