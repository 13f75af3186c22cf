/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * history: the last records of a channel, one for each number. Pure.
 *
 * As text, in a file and between machines, each record is a line of hexadecimal digits. A request
 * to /v1/releases/ID begins with a line that has a release number. Further lines may carry records
 * for the receiver to keep. The response has the next HISTORY_PAGE records below that number, the
 * highest first.
 *
 * Labels are lines too, which follow all records. A response has them only if HISTORY_LABELS
 * follows the request's number.
 */
#ifndef DHT_SHARE_CHANNEL_HISTORY_H
#define DHT_SHARE_CHANNEL_HISTORY_H

#include "share/channel/channel_state.h"

#define HISTORY_ROUTE  "releases"
#define HISTORY_LABELS " labels"
#define HISTORY_MAX    100 /* when full, the lowest number is dropped */
#define HISTORY_PAGE   12
#define HISTORY_LINE   (2 * RECORD_STAGED_LEN + 1)
#define HISTORY_ENTRY  (HISTORY_LINE + LABEL_LINE) /* a record and its label */

/* Initialize it with zeros. */
struct history {
	struct record records[HISTORY_MAX]; /* highest number first */
	size_t count;
};

/* These return whether the history has changed. */
bool history_add(struct history *h, const struct record *r);
bool history_add_state(struct history *h, const struct channel_state *n);

/* Accepts any bytes, and skips each line that is no record or label of this channel. */
[[nodiscard]] bool history_read(
	struct history *h, const struct channel *c, const char *text, size_t len);

/* Writes up to `most` records below this number, and a NUL. Returns the length. */
size_t history_write(const struct history *h, uint32_t below, size_t most, char *out);

/* Like history_write(), but also writes the labels of those records, after the records. */
size_t history_write_labelled(const struct history *h, uint32_t below, size_t most, char *out);

/* Returns the highest number that the history lacks, although it has room for it; or 0. */
uint32_t history_find_gap(const struct history *h);

const struct record *history_find(const struct history *h, uint32_t sequence);

enum change_kind {
	CHANGE_RELEASE,
	/* It leaves a finished release for earlier files. An ordinary record does not say whether
	 * those came from --rollback, or from a job that has published them again. */
	CHANGE_ROLLBACK,
	CHANGE_REVERT, /* it ends an unfinished release, and keeps the files of the finished one */
};

/* What a record has done to the channel. A number is 0 if the history does not show it. */
struct change {
	enum change_kind kind;
	uint32_t replaces; /* the newest unfinished release with other files that it has ended */
	uint32_t undoes;   /* for a revert, that release; otherwise the last finished one */
	bool is_given_up;  /* it was aborted, was replaced before it was finished, or has failed */
	/* An earlier record has its files. If that was never finished, `kind` cannot tell a second
	 * try from a rollback with --to. */
	bool repeats_files;
};

/* r need not be in the history. An ordinary record counts as a rollback if the history has no
 * earlier release that could show otherwise. */
struct change history_classify(const struct history *h, const struct record *r);

#endif
