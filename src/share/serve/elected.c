/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/elected.h"

#include <fcntl.h>

#include "folder/folders.h"
#include "sys/clock.h"
#include "sys/fd.h"

/* After so long without a byte the line is told to wait: only this machine judges the registry. */
#define WAITING_MS 500

struct upload *elected_offer(
	struct uploads *uploads, const struct ingest *i, const uint8_t sha256[static 32])
{
	int fd = i->state == INGEST_RUNNING ? fcntl(i->fd, F_DUPFD_CLOEXEC, 0) : -1;
	struct upload *part = fd >= 0 ? upload_open(uploads, sha256, fd) : NULL;

	if (part)
		upload_trust(part);
	return part;
}

/* A small blob gets no line: the others take it when it is complete. */
static void offer(struct elected *e)
{
	const struct ingest *i = &e->ingest;
	bool is_complete = i->size == i->total;

	if (!e->part && i->total >= LINE_FILE_MIN)
		e->part = elected_offer(e->uploads, i, e->sha256);
	if (e->part && i->state != INGEST_STOPPED)
		upload_update(e->part,
			&(struct line_status){.role = i->state == INGEST_DONE && is_complete
		                                              ? LINE_WHOLE
		                                              : LINE_HEAD,
				.size = i->size,
				.total = i->total,
				.is_waiting = !is_complete &&
		                              clock_ms() >= i->grown_ms + WAITING_MS});
}

void elected_begin(struct elected *e)
{
	e->election.sha256 = e->sha256;
	e->lead = e->election;
	e->lead.sha256 = e->repository;
	e->lead.renew_ms = 0;
	ingest_init(&e->ingest, &e->stores, e->sha256);
	offer(e);
}

bool elected_step(struct elected *e)
{
	const struct ingest *i = &e->ingest;

	election_renew(&e->election);
	election_renew(&e->lead);
	ingest_advance(&e->ingest);
	e->queued_ms = i->state == INGEST_RUNNING && i->is_queued ? clock_ms() - i->grown_ms : 0;
	offer(e);
	if (i->state == INGEST_RUNNING || i->state == INGEST_STOPPED)
		return i->state == INGEST_RUNNING;
	int fd = folders_open(e->folders, e->sha256, NULL, FOLDERS_ANY);
	fd_close(fd);
	return fd < 0 && clock_ms() - i->grown_ms < e->first_ms;
}

bool elected_end(struct elected *e)
{
	const struct ingest *i = &e->ingest;

	if (i->state == INGEST_STOPPED) {
		election_resign(&e->lead);
		election_resign(&e->election);
	}
	if (e->part)
		upload_close(e->part);
	ingest_fini(&e->ingest);
	return i->state == INGEST_STOPPED && i->size < i->total;
}
