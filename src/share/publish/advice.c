/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/advice.h"

#include "base/hex.h"
#include "base/secretfile.h"

#define NAMED_MAX 20 /* machines in the line about one release */

void advice_add_option(struct advice *a, const char *option, const char *value)
{
	size_t len = strlen(a->options);
	char word[ADVICE_OPTIONS_MAX / 4] = "-";

	if (!value)
		return;
	if (strcmp(value, "-") != 0 && !secretfile_shell_word(word, sizeof(word), value))
		strcpy(word, "...");
	if (len + strlen(option) + strlen(word) + 2 < sizeof(a->options))
		sprintf(a->options + len, " %s %s", option, word);
}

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

void advice_tell_rollback(
	const struct console *c, const struct advice *a, const char *purpose, uint32_t to)
{
	char number[24] = "";

	if (to != 0)
		sprintf(number, " --to %u", to);
	console_note(
		c, "%s, run: dht publish %s --rollback%s%s", purpose, a->name, number, a->options);
}

/* The list's hash stands for the folder, which another machine may not have. */
static void tell_continuation(
	const struct console *c, const struct record *staged, const struct advice *a)
{
	char list[13];

	hex_encode(staged->list, sizeof(list) / 2, list);
	if (a->is_repeatable)
		console_note(c, "to continue the rollout, run the same dht publish again");
	else
		console_note(c, "to continue the rollout, run: dht publish %s --list %s%s", a->name,
			list, a->options);
}

/* With --to, a command means the same however often it is run. */
void advice_tell_commands(
	const struct console *c, const struct channel_state *s, const struct advice *a)
{
	const struct record *goal = channel_state_goal(s);
	uint32_t former = record_has_list(&s->record, goal->previous) ? s->record.sequence : 0;

	if (s->record.sequence == 0 && a->is_repeatable) {
		console_note(c, "to continue, run the same dht publish again, with corrected files "
				"if they were the cause");
	} else if (s->record.sequence == 0) {
		tell_continuation(c, goal, a);
		console_note(c, "if the release is bad, publish corrected files instead");
	} else if (!record_is_rollback(goal)) {
		if (goal->is_staged)
			tell_continuation(c, goal, a);
		if (former == 0 && record_has_list(&s->before, goal->previous))
			former = s->before.sequence;
		advice_tell_rollback(c, a, "to roll back", former);
	} else if (former != 0) {
		char purpose[64];
		sprintf(purpose, "to finish the rollback to release %u", former);
		advice_tell_rollback(c, a, purpose, former);
	} else {
		advice_tell_rollback(c, a, "to finish the rollback", goal->sequence);
		advice_tell_rollback(c, a, "to cancel it, and keep the release that it leaves",
			s->record.sequence);
	}
}
