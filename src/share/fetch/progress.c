/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/progress.h"

#include <string.h>
#include <unistd.h>

#include "sys/clock.h"
#include "cli/text.h"
#include "cli/waiting.h"

#define SAMPLE_MS 2000
#define NAME_MIN  12 /* columns */
#define NAME_MOST 120

static void format_figures(const struct fetch_progress *p, uint64_t rate, char *out, size_t size)
{
	char bytes[TEXT_DURATION_MAX], total[TEXT_DURATION_MAX] = "", speed[TEXT_DURATION_MAX];
	char left[TEXT_DURATION_MAX] = "";
	bool has_total = p->total > 0 && p->total >= p->bytes;

	text_bytes(p->bytes, bytes);
	text_bytes(rate, speed);
	if (has_total)
		text_bytes(p->total, total);
	if (has_total && rate > 0)
		text_duration((p->total - p->bytes) / rate + 1, left);
	snprintf(out, size, "  %s%s%s  %s/s%s%s%s%s%s", bytes, has_total ? "/" : "", total, speed,
		*left ? "  " : "", left, *left ? " left" : "", p->from ? "  from " : "",
		p->from ? p->from : "");
}

/* Returns the tail that fits into `columns`, of a name that is longer. It counts bytes, because a
 * non-ASCII character may take two columns. */
static const char *end_of(const char *name, size_t columns)
{
	const char *at = name + strlen(name) - columns;

	while (((unsigned char)*at & 0xc0) == 0x80)
		at++;
	return at;
}

void progress_bar_format(const struct fetch_progress *p, uint64_t rate, size_t width,
	char out[static PROGRESS_BAR_MAX])
{
	char figures[PROGRESS_BAR_MAX / 2];

	format_figures(p, rate, figures, sizeof(figures));
	size_t taken = strlen(figures) + 1;
	size_t room = width > taken + NAME_MIN ? width - taken : NAME_MIN;
	room = room < NAME_MOST ? room : NAME_MOST;
	bool fits = strlen(p->name) <= room;
	snprintf(out, PROGRESS_BAR_MAX, "%s%.*s%s", fits ? "" : "...", NAME_MOST,
		fits ? p->name : end_of(p->name, room - 3), figures);
	if (width > 0 && strlen(out) >= width)
		out[width - 1] = '\0';
	text_clean(out, true);
}

/* Returns the speed in bytes per second, over the last one to two SAMPLE_MS. */
static uint64_t measure(struct progress_bar *b, uint64_t bytes)
{
	struct progress_bar_sample now = {clock_ms(), bytes};

	if (!b->has_bytes || bytes < b->newer.bytes)
		b->older = b->newer = now;
	b->has_bytes = true;
	if (now.ms - b->newer.ms >= SAMPLE_MS) {
		b->older = b->newer;
		b->newer = now;
	}
	return now.ms > b->older.ms ? (bytes - b->older.bytes) * 1000 / (now.ms - b->older.ms) : 0;
}

void progress_bar_show(void *bar, const struct fetch_progress *p)
{
	struct progress_bar *b = bar;
	char line[PROGRESS_BAR_MAX];

	if (!p) {
		progress_end(&b->progress);
		b->is_on = b->has_bytes = false;
		return;
	}
	if (!b->is_on) {
		progress_start(&b->progress, "");
		b->is_on = b->progress.waiting = true;
		waiting_start("for a provider to send the file");
	}
	if (!b->progress.file || (!p->from && !b->has_bytes))
		return;
	uint64_t rate = measure(b, p->bytes);
	if (!progress_is_due(&b->progress))
		return;
	progress_bar_format(p, rate, (size_t)terminal_width(STDERR_FILENO), line);
	progress_draw(&b->progress, line);
}

void progress_format_gain(uint64_t bytes, uint64_t transferred, char out[static PROGRESS_GAIN_MAX])
{
	char text[TEXT_DURATION_MAX];

	out[0] = '\0';
	if (transferred == 0 || transferred > bytes / 10 * 9)
		return;
	text_bytes(transferred, text);
	snprintf(out, PROGRESS_GAIN_MAX, ", %s transferred", text);
}

void progress_tell_no_delta(struct console *c, const struct no_delta *n)
{
	char bytes[TEXT_DURATION_MAX];

	text_bytes(n->bytes, bytes);
	if (n->bytes > 0 && !console_json(c))
		console_note(c, "%s came without a delta, because %s", bytes, no_delta_text(n));
}
