/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * faults: the list of all that is wrong with a configuration.
 *
 * A reader of a configuration does not stop at the first mistake. It adds a line here and goes on,
 * so that the person who corrects the file sees everything at once. A line reads
 *
 *     FILE:LINE: setting: what is wrong
 *
 * Parts that are not known are left out, and "dhtd" stands for the file when there is none. At most
 * FAULTS_MAX lines are kept; the rest are only counted.
 */
#ifndef DHT_CONF_FAULTS_H
#define DHT_CONF_FAULTS_H

#include <stddef.h>

#define FAULTS_MAX     200
#define FAULT_TEXT_MAX 512

#define FAULTS_NOTES_MAX 16

/* Where a setting was written. file NULL: nowhere, it is a default. line 0: the file as a whole. */
struct place {
	const char *file;
	unsigned line;
};

/* One fault: the whole line, and its parts for programs. */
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
	size_t untold; /* beyond FAULTS_MAX, or no memory */
	char *notes[FAULTS_NOTES_MAX];
	size_t note_count;
};

/* Adds a fault. setting may be NULL. Copies all that it is given; texts longer than FAULT_TEXT_MAX
 * are cut. */
__attribute__((format(printf, 4, 5))) void faults_add(
	struct faults *f, struct place at, const char *setting, const char *format, ...);

/* Sorts the faults from index first on by file, and within a file by line. rank gives a file's
 * place in the order, also for NULL, a file that is not known. Faults of the same place keep their
 * order. */
void faults_sort(struct faults *f, size_t first,
	unsigned (*rank)(const char *file, const void *user), const void *user);

/* Keeps a note about something that is no fault, but not as it should be. Notes beyond
 * FAULTS_NOTES_MAX are dropped. */
__attribute__((format(printf, 2, 3))) void faults_note(struct faults *f, const char *format, ...);

size_t faults_count(const struct faults *f);

/* The i-th that is kept, 0 to f->count - 1. */
const struct one_fault *faults_at(const struct faults *f, size_t i);

/* Calls show for each line, and for a last one that says how many are not shown. */
void faults_each(const struct faults *f, void (*show)(const char *line));

void faults_fini(struct faults *f);

#endif
