/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * survey: asks several servers at once which cluster they are in.
 *
 * An address that was a server's long ago may be dead now, or belong to another cluster. Servers
 * are taken to be in one cluster if they have the same cluster.name, and their lists of members
 * overlap. Of several clusters, the one that has most of the expected servers counts.
 *
 * A survey takes as long as the slowest server: about a second if one is dead.
 */
#ifndef DHT_SESSION_SURVEY_H
#define DHT_SESSION_SURVEY_H

#include "client/dht.h"
#include "client/server_names.h"

struct survey_answer {
	const char *server; /* the one that was asked */
	int error;          /* libdht's; 0: the rest is valid */
	struct dht_server_info info;
	struct server_names members; /* the live ones; the first is that server itself */
};

struct survey {
	struct server_names asked;
	struct survey_answer answers[SERVER_NAMES_MAX]; /* in the order of `asked` */
};

/* Asks all servers in s->asked, each from a thread of its own. */
void survey_run(struct survey *s);

/* The answer of a server, or NULL if it was not asked. */
const struct survey_answer *survey_find(const struct survey *s, const char *server);

/* Whether both have answered, and are in the same cluster. Either may be NULL. */
bool survey_agree(const struct survey_answer *a, const struct survey_answer *b);

/* Finds the cluster that has most of the `expected` servers, and returns the answer of the first of
 * them that is in it. With `name`, only clusters of that name count. Returns NULL if there is none.
 * *rival is a server of another cluster that has as many, or NULL. */
const struct survey_answer *survey_choose(const struct survey *s,
	const struct server_names *expected, const char *name, const struct survey_answer **rival);

#endif
