/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * elected: what the machine does that was elected to pull a blob from the registry (relay.h).
 *
 *     the registry ─▶ containerd ─▶ ingest.h ─▶ upload.h ─▶ a line of other machines
 *
 * It keeps its win, and its lead of the repository, announced until the blob is in a shared folder,
 * and heads a line from containerd's running download. If that stops, it withdraws the win, and the
 * others elect anew. Where it cannot see the download, they wait for the whole blob.
 */
#ifndef DHT_SHARE_SERVE_ELECTED_H
#define DHT_SHARE_SERVE_ELECTED_H

#include "share/containerd/ingest.h"
#include "share/peers/election.h"
#include "share/serve/upload.h"

struct elected {
	/* The caller sets these, and zeros the rest. */
	uint8_t sha256[32];
	struct election election; /* a copy of the one that was won */
	uint8_t repository[32];
	struct folders *folders;
	struct uploads *uploads;
	struct ingest_stores stores;
	uint64_t first_ms; /* how long to keep the win without seeing a download */

	struct election lead; /* for the repository */
	struct ingest ingest;
	struct upload *part; /* the download as offered to other machines, or NULL */
	/* How long the download has been open without growing at all. Any thread may read it. */
	_Atomic(uint64_t) queued_ms;
};

/* Offers a running download to other machines. Returns NULL if there is none, or at a limit. */
struct upload *elected_offer(
	struct uploads *uploads, const struct ingest *i, const uint8_t sha256[static 32]);

/* Looks for the download. Call it before the client is sent to the registry: a download that fails
 * at once leaves no trace. */
void elected_begin(struct elected *e);

/* Does the work of up to 100 ms. Returns false when it is over. */
bool elected_step(struct elected *e);

/* Returns true if the download has stopped before its end. */
bool elected_end(struct elected *e);

#endif
