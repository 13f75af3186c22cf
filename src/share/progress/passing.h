/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * passing: finds out whether a fetch in a line passes its file on, and if not, why.
 *
 * Either this machine's dht share has not taken the partial file, or other machines cannot connect
 * to it. Only another machine can see the latter, so the head of the line is asked to try, once for
 * each command.
 *
 * That is worth a message only if another machine fetches the same. The records that fetches
 * announce for `dht progress` show those (progress/report.h).
 */
#ifndef DHT_SHARE_PROGRESS_PASSING_H
#define DHT_SHARE_PROGRESS_PASSING_H

#include "share/line/client.h"
#include "share/progress/snapshot.h"

#define PASSING_TEXT_MAX 400

/* Initialize it with zeros. It must not move, and must outlive the download's lookup. */
struct passing {
	char why[PASSING_TEXT_MAX]; /* why nothing is passed on; "": nothing is known against it */
	struct line_client call;
	bool has_asked;
	struct addr head, self;

	const uint8_t *list; /* the caller may set this: the hash of the list that is fetched */
	struct addr service; /* this machine's dht share; port 0: none */
	uint64_t begun_ms, looked_ms;
	_Atomic(bool) has_company; /* the lookup thread sets it */
	bool was_told;
};

/* Call it at each step of a download. May set p->why. */
void passing_step(struct passing *p, const struct snapshot *now);

/* Call it after passing_step(). Returns true once, when p->why is set and another machine is there
 * that could have taken the file. */
bool passing_is_news(struct passing *p, const struct snapshot *now);

void passing_fini(struct passing *p);

#endif
