/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * survey: asks several servers at once which cluster they are in.
 *
 * An old address of a server may be dead now, or belong to a server of another cluster. Two servers
 * are assumed to be in the same cluster if they have the same cluster.name, and their lists of
 * members overlap. If several clusters answer, the cluster with the largest number of the expected
 * servers is chosen.
 *
 * A survey takes as long as the slowest server: about a second if one is dead.
 */
#ifndef DHT_SESSION_SURVEY_H
#define DHT_SESSION_SURVEY_H

#include "client/dht.h"
#include "client/server_names.h"

struct survey_answer {
	const char *server; /* the server that was asked */
	int error;          /* an error of libdht; if 0, the fields below are valid */
	struct dht_server_info info;
	struct server_names members; /* the live members; the first is that server itself */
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

/* Finds the cluster that has the largest number of the `expected` servers. Returns the answer of
 * the first expected server in that cluster, or NULL if there is no such cluster. If `name` is not
 * NULL, only clusters with that name are considered. If another cluster ties with the chosen one,
 * *rival is the answer of one of its servers; otherwise it is NULL. */
const struct survey_answer *survey_choose(const struct survey *s,
	const struct server_names *expected, const char *name, const struct survey_answer **rival);

#endif
