/* SPDX-License-Identifier: BSD-2-Clause */
#include "conf/faults.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Replaces control characters with spaces, because a quoted value may contain newlines. */
static void make_one_line(char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < ' ' || *text == 0x7f)
			*text = ' ';
}

static void free_fault(struct one_fault *one)
{
	free(one->text);
	free(one->file);
	free(one->setting);
	free(one->message);
}

void faults_add(struct faults *f, struct place at, const char *setting, const char *format, ...)
{
	char message[FAULT_TEXT_MAX], line[16] = "";
	va_list args;

	va_start(args, format);
	vsnprintf(message, sizeof(message), format, args);
	va_end(args);
	make_one_line(message);
	if (at.file && at.line)
		snprintf(line, sizeof(line), ":%u", at.line);
	struct one_fault one = {
		.file = at.file ? strdup(at.file) : NULL,
		.line = at.file ? at.line : 0,
		.setting = setting ? strdup(setting) : NULL,
		.message = strdup(message),
	};
	if (asprintf(&one.text, "%s%s: %s%s%s", at.file ? at.file : "dhtd", line,
		    setting ? setting : "", setting ? ": " : "", message) < 0)
		one.text = NULL;
	if (f->count == FAULTS_MAX || !one.text || !one.message || !one.file != !at.file ||
		!one.setting != !setting) {
		free_fault(&one);
		f->untold++;
		return;
	}
	if (strlen(one.text) >= FAULT_TEXT_MAX)
		one.text[FAULT_TEXT_MAX - 1] = '\0';
	make_one_line(one.text);
	f->v[f->count++] = one;
}

void faults_note(struct faults *f, const char *format, ...)
{
	char text[FAULT_TEXT_MAX];
	va_list args;

	if (f->note_count == FAULTS_NOTES_MAX)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	make_one_line(text);
	f->notes[f->note_count] = strdup(text);
	if (f->notes[f->note_count])
		f->note_count++;
}

void faults_sort(struct faults *f, size_t first,
	unsigned (*rank)(const char *file, const void *user), const void *user)
{
	unsigned ranks[FAULTS_MAX];

	for (size_t i = first; i < f->count; i++) {
		struct one_fault one = f->v[i];
		unsigned own = rank(one.file, user);
		size_t to = i;
		for (; to > first && (ranks[to - 1] > own || (ranks[to - 1] == own &&
								     f->v[to - 1].line > one.line));
			to--) {
			f->v[to] = f->v[to - 1];
			ranks[to] = ranks[to - 1];
		}
		f->v[to] = one;
		ranks[to] = own;
	}
}

size_t faults_count(const struct faults *f)
{
	return f->count + f->untold;
}

const struct one_fault *faults_at(const struct faults *f, size_t i)
{
	assert(i < f->count);
	return &f->v[i];
}

void faults_each(const struct faults *f, void (*show)(const char *line))
{
	char rest[64];

	for (size_t i = 0; i < f->count; i++)
		show(f->v[i].text);
	if (f->untold == 0)
		return;
	snprintf(rest, sizeof(rest), "%zu more errors are not shown", f->untold);
	show(rest);
}

void faults_fini(struct faults *f)
{
	for (size_t i = 0; i < f->count; i++)
		free_fault(&f->v[i]);
	for (size_t i = 0; i < f->note_count; i++)
		free(f->notes[i]);
	*f = (struct faults){};
}
