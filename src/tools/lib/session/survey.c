/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/survey.h"

#include <stdlib.h>
#include <string.h>

#include "sys/thread.h"

#define TIMEOUT_MS 400
#define TRIES      2

static void *ask_server(void *arg)
{
	struct survey_answer *a = arg;
	struct dht_options options = {
		.servers = a->server, .timeout_ms = TIMEOUT_MS, .tries = TRIES};
	struct dht_provider *members = NULL;
	char text[DHT_ADDRESS_TEXT];
	struct dht *d = NULL;
	size_t count = 0;

	a->error = dht_open(&d, &options);
	if (a->error == 0)
		a->error = dht_ping(d, &a->info);
	if (a->error == 0)
		a->error = dht_servers(d, &members, &count);
	a->members.count = 0;
	for (size_t i = 0; a->error == 0 && i < count; i++) {
		dht_provider_format(&members[i], text);
		server_names_add(&a->members, text);
	}
	free(members);
	dht_close(d);
	return NULL;
}

void survey_run(struct survey *s)
{
	pthread_t threads[SERVER_NAMES_MAX];
	bool started[SERVER_NAMES_MAX];
	size_t count = s->asked.count;

	for (size_t i = 0; i < count; i++) {
		s->answers[i].server = s->asked.names[i];
		started[i] = count > 1 &&
		             thread_start(&threads[i], ask_server, &s->answers[i]) == 0;
		if (!started[i])
			ask_server(&s->answers[i]);
	}
	for (size_t i = 0; i < count; i++)
		if (started[i])
			pthread_join(threads[i], NULL);
}

const struct survey_answer *survey_find(const struct survey *s, const char *server)
{
	for (size_t i = 0; i < s->asked.count; i++)
		if (strcmp(s->asked.names[i], server) == 0)
			return &s->answers[i];
	return NULL;
}

bool survey_agree(const struct survey_answer *a, const struct survey_answer *b)
{
	if (!a || !b || a->error || b->error || strcmp(a->info.name, b->info.name) != 0)
		return false;
	for (size_t i = 0; i < a->members.count; i++)
		if (server_names_has(&b->members, a->members.names[i]))
			return true;
	return false;
}

/* How many of the expected servers are in the cluster of the one that gave this answer. */
static size_t count_expected(
	const struct survey *s, const struct survey_answer *a, const struct server_names *expected)
{
	size_t n = 0;

	for (size_t i = 0; i < expected->count; i++)
		n += server_names_has(&a->members, expected->names[i]) ||
		     survey_agree(a, survey_find(s, expected->names[i]));
	return n;
}

const struct survey_answer *survey_choose(const struct survey *s,
	const struct server_names *expected, const char *name, const struct survey_answer **rival)
{
	const struct survey_answer *best = NULL;
	size_t most = 0;

	*rival = NULL;
	for (size_t i = 0; i < expected->count; i++) {
		const struct survey_answer *a = survey_find(s, expected->names[i]);

		if (!a || a->error || (name && strcmp(a->info.name, name) != 0))
			continue;
		size_t n = count_expected(s, a, expected);
		if (n > most) {
			most = n;
			best = a;
			*rival = NULL;
		} else if (best && n == most && !survey_agree(a, best)) {
			*rival = a;
		}
	}
	return best;
}
