/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * passing: in a line (a chain of machines), each fetch passes its file on to the next machine. This
 * module finds out whether this fetch does so, and if not, why.
 *
 * There are two possible causes. Either this machine's dht share has not accepted the partial file,
 * or other machines cannot connect to that dht share. Only another machine can test the connection,
 * so the head of the line is asked to try, once for each command.
 *
 * The user is told only if another machine is fetching the same file or list. Such machines are
 * found by the records that fetches announce for `dht progress` (progress/report.h).
 */
#ifndef DHT_SHARE_PROGRESS_PASSING_H
#define DHT_SHARE_PROGRESS_PASSING_H

#include "share/line/client.h"
#include "share/progress/snapshot.h"

#define PASSING_TEXT_MAX 400

/* Initialize it with zeros. It must not move, and must outlive the download's lookup. */
struct passing {
	char why[PASSING_TEXT_MAX]; /* why nothing is passed on; "": no problem is known */
	struct line_client call;
	bool has_asked;
	struct addr head, self;

	const uint8_t *list; /* the caller may set this: the hash of the list that is fetched */
	struct addr service; /* this machine's dht share; port 0: none */
	uint64_t begun_ms, looked_ms;
	_Atomic(bool) has_company; /* another machine fetches the same; set by the lookup thread */
	bool was_told;
};

/* Call it at each step of a download. May set p->why. */
void passing_step(struct passing *p, const struct snapshot *now);

/* Call it after passing_step(). Returns true once, when p->why is set and another machine is there
 * that could have taken the file. */
bool passing_is_news(struct passing *p, const struct snapshot *now);

void passing_fini(struct passing *p);

#endif
