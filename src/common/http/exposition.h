/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * exposition: writes metrics as text, in Prometheus' format 0.0.4 or as OpenMetrics 1.0.0.
 *
 *     exposition_open(&e, form);
 *     exposition_family(&e, EXPOSITION_COUNTER, "dhtd_requests", "Requests, by kind.");
 *     exposition_number(&e, "kind", "get", 17);
 *     text = exposition_close(&e, &length);
 *
 * The two formats differ in names: Prometheus describes a counter as "dhtd_requests_total", and
 * OpenMetrics as "dhtd_requests". So families have their short names here, and this module adds
 * "_total" and "_info". Names end with their unit, which is a base unit: seconds or bytes.
 *
 * Prometheus keeps a series for each value of a label that it ever sees, so there must be few.
 */
#ifndef DHT_HTTP_EXPOSITION_H
#define DHT_HTTP_EXPOSITION_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define EXPOSITION_NAME_MAX 96

enum exposition_form {
	EXPOSITION_PROMETHEUS,
	EXPOSITION_OPENMETRICS,
};

/* The Content-Type of each enum exposition_form. */
extern const char *const exposition_types[];

enum exposition_kind {
	EXPOSITION_COUNTER,   /* only grows */
	EXPOSITION_GAUGE,     /* goes up and down */
	EXPOSITION_INFO,      /* always 1; the information is in its label */
	EXPOSITION_HISTOGRAM, /* only for exposition_bucket() and exposition_sum() */
};

struct exposition {
	FILE *out;
	char *text;
	size_t length;
	enum exposition_form form;
	enum exposition_kind kind;      /* kind of the current metric family */
	char name[EXPOSITION_NAME_MAX]; /* its name */
};

/* Chooses the format from an HTTP client's Accept header, which may be NULL. */
enum exposition_form exposition_form_of(const char *accept);

/* Starts a new text. Returns 0, or -1 when out of memory. */
int exposition_open(struct exposition *e, enum exposition_form form);

/* Returns the text, which the caller frees; NULL: out of memory. */
char *exposition_close(struct exposition *e, size_t *length);

/* Begins a family; all its samples follow. help: one sentence. */
void exposition_family(
	struct exposition *e, enum exposition_kind kind, const char *name, const char *help);

/* Writes one sample of the current family. label is NULL for a sample without a label. */
void exposition_number(struct exposition *e, const char *label, const char *value, uint64_t n);
/* Writes one sample of an EXPOSITION_INFO family, with `count` pairs of a label and its value. */
void exposition_info(struct exposition *e, const char *const labels[][2], size_t count);
/* Like exposition_number(), for a time in microseconds, which is written in seconds. */
void exposition_time(struct exposition *e, const char *label, const char *value, uint64_t us);
/* Writes a limit as a sample without a label. 0 means no limit, and is written as +Inf. */
void exposition_limit(struct exposition *e, uint64_t n);

/* Writes one bucket of a histogram of durations. Call it in the order of the upper bounds le_us,
 * with UINT64_MAX for the last. count is cumulative: all durations up to le_us. */
void exposition_bucket(struct exposition *e, uint64_t le_us, uint64_t count);
/* Ends the histogram. */
void exposition_sum(struct exposition *e, uint64_t sum_us, uint64_t count);

#endif
