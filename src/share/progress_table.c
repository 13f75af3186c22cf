/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress_table.h"

#include <stdcountof.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "cli/cells.h"
#include "cli/render.h"
#include "cli/text.h"

#define CLEAR       "\033[H\033[J"
#define SPARE_LINES 7 /* of the terminal: the header, the lines below the table, and the cursor */

static json_t *cell_machine(const json_t *row, const char *key)
{
	return json_object_get(row, "port") ? cell_place(row, key) : cell_text(row, key);
}

static json_t *cell_percent(const json_t *row, const char *key)
{
	return json_object_get(row, key) ? json_sprintf("%u%%", (unsigned)reply_number(row, key))
	                                 : NULL;
}

static json_t *cell_speed(const json_t *row, const char *key)
{
	char text[TEXT_DURATION_MAX];

	text_bytes(reply_number(row, key), text);
	return json_object_get(row, key) ? json_sprintf("%s/s", text) : NULL;
}

static enum tone tone_of_state(const char *text)
{
	for (int state = 0; state < REPORT_FETCHING; state++)
		if (strcmp(text, report_state_name((enum report_state)state)) == 0)
			return state < REPORT_STUCK ? TONE_BAD : TONE_WARN;
	return strcmp(text, report_state_name(REPORT_COMPLETE)) == 0 ? TONE_GOOD : TONE_NONE;
}

static const struct column columns[] = {
	{.key = "ip", .title = "MACHINE", .value = cell_machine},
	{.key = "zone", .title = "ZONE"},
	{.key = "host", .title = "HOST", .only = OUTPUT_TABLE, .cut = CUT_END},
	{.key = "sequence", .title = "RELEASE", .right = true},
	{.key = "label", .title = "LABEL", .only = OUTPUT_TABLE, .cut = CUT_END},
	{.key = "state", .title = "STATE", .tone = tone_of_state},
	{.key = "percent",
		.title = "DONE",
		.right = true,
		.cut = CUT_COLUMN,
		.value = cell_percent},
	{.key = "bytesPerSecond",
		.title = "SPEED",
		.right = true,
		.cut = CUT_COLUMN,
		.only = OUTPUT_TABLE,
		.value = cell_speed},
	{.key = "bytesPerSecond", .only = OUTPUT_PLAIN},
	{.key = "source", .title = "FROM", .cut = CUT_COLUMN},
	{.key = "reason", .title = "WHY"},
	{},
};

json_t *progress_table_machine(const struct rollout_machine *m)
{
	char ip[IP_TEXT_MAX];

	ip_format(&m->at.ip, ip);
	json_t *row = json_pack(
		"{s:s, s:o*}", "ip", ip, "port", m->at.port ? json_integer(m->at.port) : NULL);
	json_t *report = report_json(&m->report);
	json_object_update(row, report);
	json_decref(report);
	json_object_del(row, "list");
	json_object_del(row, "hindered");
	if (m->release != 0)
		json_object_set_new(row, "sequence", json_integer(m->release));
	if (m->names.host[0])
		json_object_set_new(row, "host", json_string(m->names.host));
	if (m->names.label[0])
		json_object_set_new(row, "label", json_string(m->names.label));
	if (m->percent >= 0)
		json_object_set_new(row, "percent", json_integer(m->percent));
	if (m->at.port == 0)
		json_object_del(row, "bytesPerSecond");
	return row;
}

/* Prints a line like "9 machines: 1 failed, 6 fetching, 2 complete". */
static void print_summary(const struct console *c, const struct rollout *found)
{
	size_t counts[REPORT_STATES] = {};
	const char *gap = ": ";

	for (size_t i = 0; i < found->count; i++)
		counts[found->machines[i].report.state]++;
	fprintf(c->out, "%zu machine%s", found->count, found->count == 1 ? "" : "s");
	for (int state = 0; state < REPORT_STATES; state++)
		if (counts[state] > 0) {
			fprintf(c->out, "%s%zu %s", gap, counts[state],
				report_state_name((enum report_state)state));
			gap = ", ";
		}
	fputc('\n', c->out);
}

/* How many machines fit on the terminal. A reason may take two more lines. */
static size_t rows_that_fit(const struct rollout *found, const char *notes)
{
	struct winsize size = {};
	size_t rows = 0, lines = SPARE_LINES;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0)
		return found->count;
	for (const char *end; notes && (end = strchr(notes, '\n')); notes = end + 1)
		lines += 1 + (size.ws_col ? (size_t)(end - notes) / size.ws_col : 0);
	while (rows < found->count &&
		(lines += found->machines[rows].report.reason[0] ? 3 : 1) <= size.ws_row)
		rows++;
	return rows;
}

/* Clearing the screen would lose earlier warnings. So they stay in the terminal's history. */
static void scroll_away(const struct console *c)
{
	struct winsize size = {};

	(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	for (unsigned row = 0; row < size.ws_row; row++)
		fputc('\n', c->out);
}

static void print_label(const struct console *c, const struct record *r)
{
	if (r->label.text[0])
		fprintf(c->out, " (%s)", r->label.text);
}

static void print_release(const struct console *c, const struct channel_state *n)
{
	const struct record *r = &n->record;
	uint64_t now_s = (uint64_t)time(NULL);
	char age[TEXT_DURATION_MAX], list[65];

	text_duration(now_s > r->time_s ? now_s - r->time_s : 0, age);
	hex_encode(r->list, 6, list);
	if (r->sequence != 0) {
		fprintf(c->out, "newest known release: %u", r->sequence);
		print_label(c, r);
		fprintf(c->out, ", list %s, published %s ago\n", list, age);
	}
	text_duration(now_s > n->staged.time_s ? now_s - n->staged.time_s : 0, age);
	if (channel_state_is_staged(n)) {
		fprintf(c->out, "release %u", n->staged.sequence);
		print_label(c, &n->staged);
		fprintf(c->out, " goes out in batches, begun %s ago\n", age);
	}
}

/* A machine that already has the files of a revert keeps its number. */
static void print_left_alone(
	const struct console *c, const struct rollout *found, const struct record *goal)
{
	size_t count = 0;

	for (const struct rollout_machine *m = found->machines; m < found->machines + found->count;
		m++)
		count += m->report.state == REPORT_COMPLETE && m->release != goal->sequence;
	if (count > 0)
		fprintf(c->out, "%zu %s an earlier number, but %s the newest release's files\n",
			count, count == 1 ? "machine shows" : "machines show",
			count == 1 ? "has" : "have");
}

static bool is_shown(const struct progress_table *t, const struct rollout *found, const char *key)
{
	bool has_label = false;

	for (size_t i = 0; i < found->count; i++)
		has_label = has_label || found->machines[i].names.label[0];
	if (strcmp(key, "host") == 0 || strcmp(key, "label") == 0)
		return t->has_names && (has_label || strcmp(key, "host") == 0);
	/* With both of these, a row would not fit in 80 columns. */
	return strcmp(key, t->release ? "zone" : "sequence") != 0;
}

json_t *progress_table_channel(const struct channel *channel, const struct record *r)
{
	char list[65];

	hex_encode(r->list, sizeof(r->list), list);
	return json_pack("{s:s*, s:i, s:s*, s:o*, s:s*}", "channel", channel ? channel->text : NULL,
		"sequence", (int)r->sequence, "list", r->sequence ? list : NULL,
		"publishedUnixSeconds", r->sequence ? json_integer((json_int_t)r->time_s) : NULL,
		"label", r->label.text[0] ? r->label.text : NULL);
}

bool progress_table_is_used(const struct console *c)
{
	return c->output == OUTPUT_TABLE || (c->output == OUTPUT_AUTO && isatty(STDOUT_FILENO));
}

int progress_table_show(
	struct progress_table *t, json_t *document, const struct rollout *found, bool goes_on)
{
	struct console *c = t->console;
	size_t most = t->is_live && goes_on ? rows_that_fit(found, t->notes) : found->count;
	struct column shown[countof(columns)] = {};
	json_t *list = json_array();

	for (size_t i = 0, count = 0; columns[i].key; i++)
		if (is_shown(t, found, columns[i].key))
			shown[count++] = columns[i];
	for (size_t i = 0; i < most; i++)
		json_array_append_new(list, progress_table_machine(&found->machines[i]));
	json_object_set_new(document, "machines", list);
	if (t->is_live && goes_on && !t->was_shown)
		scroll_away(c);
	if (t->is_live && (goes_on || t->was_shown))
		fputs(CLEAR, c->out);
	t->was_shown = true;
	int status = console_json(c) && t->is_stream
	                     ? render_event(c, shown, document)
	                     : render_rows(c, shown, "machines", document, EXIT_DONE);
	if (progress_table_is_used(c))
		print_summary(c, found);
	if (progress_table_is_used(c) && t->release)
		print_release(c, t->release);
	if (progress_table_is_used(c) && t->has_names)
		print_left_alone(c, found, channel_state_goal(t->release));
	return console_written(c, status);
}
