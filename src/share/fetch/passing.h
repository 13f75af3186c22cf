/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * passing: finds out whether a fetch in a line passes its file on, and if not, why.
 *
 * Either this machine's dht share has not taken the partial file, or other machines cannot connect
 * to it. Only another machine can see the latter, so the head of the line is asked to try, once for
 * each command.
 */
#ifndef DHT_SHARE_FETCH_PASSING_H
#define DHT_SHARE_FETCH_PASSING_H

#include "share/download/download.h"

#define PASSING_TEXT_MAX 400

/* Initialize it with zeros. It must not move. */
struct passing {
	char why[PASSING_TEXT_MAX]; /* why nothing is passed on; "": nothing is known against it */
	struct line_client call;
	bool has_asked;
	struct addr head, self;
};

/* Call it at each step of a download. file: its partial file, or a small one that has arrived.
 * Returns true once, when it has set p->why. */
bool passing_step(struct passing *p, const struct download *d, const char *file);

void passing_fini(struct passing *p);

#endif
