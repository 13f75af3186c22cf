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
bool history_read(struct history *h, const struct channel *c, const char *text, size_t len);

/* Writes up to `most` records below this number, and a NUL. Returns the length. */
size_t history_write(const struct history *h, uint32_t below, size_t most, char *out);

/* Like history_write(), but also writes the labels of those records, after the records. */
size_t history_write_labelled(const struct history *h, uint32_t below, size_t most, char *out);

/* Returns the highest number that the history lacks, although it has room for it; or 0. */
uint32_t history_find_gap(const struct history *h);

const struct record *history_find(const struct history *h, uint32_t sequence);

/* Whether `newest` is a rollback from `list`: the history shows that the fleet had the list of
 * `newest` before, and then had `list`. newest: an ordinary record. */
bool history_has_rolled_back(
	const struct history *h, const struct record *newest, const uint8_t list[static 32]);

/* Whether this record of the history was aborted, replaced before it was finished, or has failed.
 */
bool history_is_given_up(const struct history *h, const struct record *r);

/* Returns the latest staged record that is a rollback from the ordinary record `newest`, or
 * NULL. */
const struct record *history_find_rollback(const struct history *h, const struct record *newest);

#endif
