/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/advice.h"

#include "base/secretfile.h"

#define NAMED_MAX 20 /* machines in the line about one release */
#define COMMAND   "%s, run: dht publish %s %s %u%s"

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
		else if (m->has_failed)
			len += (size_t)sprintf(names + len, " (failed)");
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

void advice_tell(const struct console *c, const struct advice *a, const char *purpose,
	const char *option, uint32_t sequence)
{
	console_note(c, COMMAND, purpose, a->name, option, sequence, a->options);
}

/* A command must not be cut off, because it would then mean something else. */
void advice_hint(struct fault *f, const struct advice *a, const char *purpose, const char *option,
	uint32_t sequence)
{
	int len = snprintf(
		f->hint, sizeof(f->hint), COMMAND, purpose, a->name, option, sequence, a->options);

	if (len >= (int)sizeof(f->hint))
		fault_hint(f, "%s, run dht publish with %s %u", purpose, option, sequence);
}

/* The command is not bound to the rollback, so the words say what it does when it is run late. */
static void tell_cancellation(const struct console *c, const struct advice *a, uint32_t left)
{
	char purpose[160];

	snprintf(purpose, sizeof(purpose),
		"to cancel the rollback if its files do not work (this switches all machines to "
		"release %u, even after a later release)",
		left);
	if (left != 0)
		advice_tell(c, a, purpose, "--rollback --to", left);
}

void advice_tell_way(
	const struct console *c, const struct advice *a, struct way way, const char *purpose)
{
	static const struct {
		const char *purpose, *option;
	} words[] = {
		[WAY_CONTINUE] = {"to continue the rollout", "--continue"},
		[WAY_FINISH_ROLLBACK] = {"to finish the rollback", "--continue"},
		[WAY_FINISH_ABORT] = {"to finish the rollback", "--abort"},
		[WAY_ABORT] = {"to roll back", "--abort"},
		[WAY_UNDO] = {"to roll back if the release is bad", "--rollback --to"},
	};

	if (way.kind == WAY_CANCEL)
		tell_cancellation(c, a, way.sequence);
	else if (way.kind == WAY_CORRECT)
		console_note(c, "if the release is bad, publish corrected files instead");
	else if (way.kind == WAY_UNDO && way.sequence == 0)
		console_note(c, "%s, run: dht publish %s --rollback%s", words[way.kind].purpose,
			a->name, a->options);
	else if (way.kind != WAY_NONE)
		advice_tell(c, a, purpose ? purpose : words[way.kind].purpose,
			words[way.kind].option, way.sequence);
}

void advice_tell_commands(const struct console *c, const struct advice *a, struct way_out ways)
{
	advice_tell_way(c, a, ways.on, NULL);
	advice_tell_way(c, a, ways.back, NULL);
}
