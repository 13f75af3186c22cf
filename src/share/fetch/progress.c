/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/progress.h"

#include <string.h>
#include <unistd.h>

#include "sys/clock.h"
#include "tools/common/text.h"
#include "tools/common/waiting.h"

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

/* Returns the tail of the name that fits into `columns`. It counts bytes, because a non-ASCII
 * character may take two columns. */
static const char *end_of(const char *name, size_t columns)
{
	const char *at = name + strlen(name);

	for (size_t used = 0; at > name && used < columns; used++)
		at--;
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
static uint64_t measure(struct progress_bar *m, uint64_t bytes)
{
	struct progress_bar_sample now = {clock_ms(), bytes};

	if (!m->has_bytes || bytes < m->newer.bytes)
		m->older = m->newer = now;
	m->has_bytes = true;
	if (now.ms - m->newer.ms >= SAMPLE_MS) {
		m->older = m->newer;
		m->newer = now;
	}
	return now.ms > m->older.ms ? (bytes - m->older.bytes) * 1000 / (now.ms - m->older.ms) : 0;
}

void progress_bar_show(void *bar, const struct fetch_progress *p)
{
	struct progress_bar *m = bar;
	char line[PROGRESS_BAR_MAX];

	if (!p) {
		progress_end(&m->progress);
		m->is_on = m->has_bytes = false;
		return;
	}
	if (!m->is_on) {
		progress_start(&m->progress, "");
		m->is_on = m->progress.waiting = true;
		waiting_start("for a provider to send the file");
	}
	if (!m->progress.file || (!p->from && !m->has_bytes))
		return;
	uint64_t rate = measure(m, p->bytes);
	if (!progress_is_due(&m->progress))
		return;
	progress_bar_format(p, rate, (size_t)terminal_width(STDERR_FILENO), line);
	progress_draw(&m->progress, line);
}
