/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/terminal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "sys/clock.h"
#include "cli/text.h"
#include "cli/waiting.h"

#define SHOW_AFTER_MS  300
#define DRAW_EVERY_MS  100
#define DEFAULT_WIDTH  80
#define WIDEST_BAR     40
#define NARROWEST_BAR  8
#define LINE_BYTES_MAX 256

bool terminal_colour(int fd)
{
	const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");

	if (no_color && *no_color)
		return false;
	return isatty(fd) && term && *term && strcmp(term, "dumb") != 0;
}

int terminal_width(int fd)
{
	struct winsize size;

	if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0)
		return size.ws_col;
	return DEFAULT_WIDTH;
}

void progress_start(struct progress *p, const char *label)
{
	*p = (struct progress){
		.file = isatty(STDERR_FILENO) ? stderr : NULL,
		.label = label,
		.start_ms = clock_ms(),
	};
}

static void format_bar(
	const char *label, const char *counts, double part, int width, char *out, size_t size)
{
	int room = width - (int)strlen(label) - (int)strlen(counts) - 7;
	int cells = room > WIDEST_BAR ? WIDEST_BAR : room;
	char bar[WIDEST_BAR + 1];

	if (cells < NARROWEST_BAR || part < 0) {
		snprintf(out, size, "%s  %s", label, counts);
		return;
	}
	for (int i = 0; i < cells; i++)
		bar[i] = i < part * cells ? '#' : '.';
	bar[cells] = '\0';
	snprintf(out, size, "%.*s  [%s]  %.*s", LINE_BYTES_MAX, label, bar, LINE_BYTES_MAX, counts);
}

/* Returns the fraction done, or -1 if the total is unknown. */
static double part_of(uint64_t done, uint64_t total)
{
	return total > 0 ? (double)done / (double)total : -1;
}

void progress_format(
	const char *label, size_t done, size_t total, int width, char *out, size_t size)
{
	char counts[64];

	snprintf(counts, sizeof(counts), "%zu/%zu", done, total);
	format_bar(label, counts, part_of(done, total), width, out, size);
}

static void end_waiting(struct progress *p)
{
	if (p->waiting)
		waiting_end();
	p->waiting = false;
}

bool progress_is_due(const struct progress *p)
{
	if (!p->file)
		return false;
	uint64_t now = clock_ms();
	return now - p->start_ms >= SHOW_AFTER_MS && now - p->drawn_ms >= DRAW_EVERY_MS;
}

/* Whether to redraw the bar. A bar that would first appear at 100% is not shown. */
static bool is_due(const struct progress *p, bool complete)
{
	return (p->visible || !complete) && progress_is_due(p);
}

void progress_draw(struct progress *p, const char *line)
{
	end_waiting(p);
	p->drawn_ms = clock_ms();
	p->visible = true;
	fprintf(p->file, "\r%s\033[K", line);
	fflush(p->file);
}

void progress_step(void *progress, size_t done, size_t total)
{
	struct progress *p = progress;
	char line[LINE_BYTES_MAX];

	if (!is_due(p, done == total))
		return;
	progress_format(p->label, done, total, terminal_width(STDERR_FILENO), line, sizeof(line));
	progress_draw(p, line);
}

void progress_bytes(void *progress, uint64_t done, uint64_t total)
{
	char line[LINE_BYTES_MAX], counts[2 * TEXT_DURATION_MAX];
	struct progress *p = progress;

	if (!is_due(p, done == total))
		return;
	text_bytes(done, counts);
	if (total >= done)
		text_bytes(total, stpcpy(counts + strlen(counts), "/"));
	format_bar(p->label, counts, part_of(done, total >= done ? total : 0),
		terminal_width(STDERR_FILENO), line, sizeof(line));
	progress_draw(p, line);
}

void progress_end(struct progress *p)
{
	end_waiting(p);
	if (p->file && p->visible)
		fputs("\r\033[K", p->file);
	p->visible = false;
}
