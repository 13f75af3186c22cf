/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * faults: the list of all errors in a configuration.
 *
 * The reader does not stop at the first error. It adds a line here and continues, so that the user
 * sees all errors at once. A line reads
 *
 *   FILE:LINE: setting: what is wrong
 *
 * Unknown parts are left out, and "dhtd" replaces the file if there is none. At most FAULTS_MAX
 * lines are kept; the rest are only counted.
 */
#ifndef DHT_CONF_FAULTS_H
#define DHT_CONF_FAULTS_H

#include <stddef.h>

#define FAULTS_MAX     200
#define FAULT_TEXT_MAX 512

#define FAULTS_NOTES_MAX 16

/* The file and line that set a value. file is NULL for a default. line is 0 if the whole file is
 * meant. */
struct place {
	const char *file;
	unsigned line;
};

/* One error: the line for people, and its parts for JSON. */
struct one_fault {
	char *text;    /* "FILE:LINE: setting: message" */
	char *file;    /* NULL: not known */
	unsigned line; /* 0: not known */
	char *setting; /* NULL: not known */
	char *message;
};

/* All zero is an empty list. */
struct faults {
	struct one_fault v[FAULTS_MAX];
	size_t count;
	size_t untold; /* errors dropped: the list was full, or out of memory */
	char *notes[FAULTS_NOTES_MAX];
	size_t note_count;
};

/* Adds an error. setting may be NULL. All arguments are copied, and the text is truncated to
 * FAULT_TEXT_MAX. */
[[gnu::format(printf, 4, 5)]] void faults_add(
	struct faults *f, struct place at, const char *setting, const char *format, ...);

/* Sorts the errors from index first on by file, then by line. The callback rank returns a file's
 * sort key; it is also called with NULL for an unknown file. The sort is stable. */
void faults_sort(struct faults *f, size_t first,
	unsigned (*rank)(const char *file, const void *user), const void *user);

/* Adds a warning, which does not make the configuration invalid. Warnings beyond FAULTS_NOTES_MAX
 * are dropped. */
[[gnu::format(printf, 2, 3)]] void faults_note(struct faults *f, const char *format, ...);

size_t faults_count(const struct faults *f);

/* Returns error i, where i is below f->count. */
const struct one_fault *faults_at(const struct faults *f, size_t i);

/* Calls show with each error's line. If errors were dropped, a last line says how many. */
void faults_each(const struct faults *f, void (*show)(const char *line));

void faults_fini(struct faults *f);

#endif
