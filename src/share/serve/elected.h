/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * elected: the work of a machine that has been elected to pull a blob from the registry (relay.h).
 *
 *     the registry ─▶ containerd ─▶ ingest.h ─▶ upload.h ─▶ a line of other machines
 *
 * Until the blob is in a shared folder, the machine keeps renewing two announcements: as the winner
 * for the blob, and as the leader of the repository. It is also the head of a line, and serves the
 * blob from the file that containerd is downloading. If that download stops, it withdraws the
 * announcements, and the other machines hold a new election. If it cannot see containerd's file,
 * they wait until the blob is complete.
 */
#ifndef DHT_SHARE_SERVE_ELECTED_H
#define DHT_SHARE_SERVE_ELECTED_H

#include "share/containerd/ingest.h"
#include "share/peers/election.h"
#include "share/upload/upload.h"

struct elected {
	/* The caller sets these, and zeros the rest. */
	uint8_t sha256[32];
	struct election election; /* a copy of the election that this machine has won */
	uint8_t repository[32];
	struct folders *folders;
	struct uploads *uploads;
	struct ingest_stores stores;
	uint64_t first_ms; /* how long to keep the win without seeing a download */

	struct election lead; /* the election of the repository's leader */
	struct ingest ingest;
	struct upload *part; /* the download as offered to other machines, or NULL */
	/* How long the download has been open without growing at all. Any thread may read it. */
	_Atomic(uint64_t) queued_ms;
};

/* Offers a running download to other machines. Returns NULL if there is none, or at a limit. */
struct upload *elected_offer(
	struct uploads *uploads, const struct ingest *i, const uint8_t sha256[static 32]);

/* Looks for containerd's download. Call it before the client is sent to the registry, because a
 * download that fails at once could not be found afterwards. */
void elected_begin(struct elected *e);

/* Renews the announcements, and waits up to 100 ms for the download to change. Disk I/O may add to
 * that time. Call it in a loop, until it returns false. */
bool elected_step(struct elected *e);

/* Cleans up. Returns true if the download has stopped before its end. */
bool elected_end(struct elected *e);

#endif
