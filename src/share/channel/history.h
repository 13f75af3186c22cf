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
 * follows the request's number. With HISTORY_SIGNERS there, it has only the grants of the newest
 * term, which are lines as well.
 *
 * A removed key can still sign any files for its old numbers, and --rollback --to would sign those
 * anew. So a history drops the records of signers when it hears of a later term, and keeps the
 * copies that the owner has confirmed instead.
 */
#ifndef DHT_SHARE_CHANNEL_HISTORY_H
#define DHT_SHARE_CHANNEL_HISTORY_H

#include "share/channel/channel_state.h"

#define HISTORY_ROUTE   "releases"
#define HISTORY_LABELS  " labels"
#define HISTORY_SIGNERS " signers"
#define HISTORY_MAX     100 /* when full, the lowest number is dropped */
#define HISTORY_PAGE    12
#define HISTORY_ENTRY   (RECORD_LINE + LABEL_LINE) /* a record and its label */

/* The most bytes of lines in a request; and of a response or a whole history, with a NUL. */
#define HISTORY_REQUEST_MAX  (HISTORY_PAGE * (2 * RECORD_STAGED_LEN + 1))
#define HISTORY_RESPONSE_MAX (HISTORY_PAGE * HISTORY_ENTRY + 1)
#define HISTORY_TEXT_MAX     ((HISTORY_MAX + 1) * HISTORY_ENTRY + GRANTS_MAX * GRANT_LINE + 1)

/* Initialize it with zeros. */
struct history {
	struct record records[HISTORY_MAX]; /* highest number first */
	size_t count;
	struct grants signers; /* of the term of records[0] */
};

/* These return whether the history has changed. */
bool history_add(struct history *h, const struct record *r);
bool history_add_state(struct history *h, const struct channel_state *n);
bool history_add_signer(struct history *h, const struct grant *g);

/* Replaces the records of signers by copies that the owner confirms. secret: the owner's. */
void history_confirm(struct history *h, const struct channel *c, const uint8_t secret[static 64]);

/* Accepts any bytes, and skips each line that is no record, label or grant of this channel. */
[[nodiscard]] bool history_read(
	struct history *h, const struct channel *c, const char *text, size_t len);

/* Writes up to `most` records below this number, and a NUL. Returns the length. */
size_t history_write(const struct history *h, uint32_t below, size_t most, char *out);

/* Like history_write(), but also writes the labels of those records, after the records. */
size_t history_write_labelled(const struct history *h, uint32_t below, size_t most, char *out);

/* These write the grants, or the whole history, and a NUL. They return the length. The grants
 * come early, because signers wait for them, behind one record that tells the reader their term. */
size_t history_write_signers(const struct history *h, char *out);
size_t history_write_all(const struct history *h, char out[static HISTORY_TEXT_MAX]);

/* Returns the highest number that the history lacks, although it has room for it; or 0. The numbers
 * that a change of signers has skipped do not count. */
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
