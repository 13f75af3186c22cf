/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/checkup.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "share/containerd/audit.h"
#include "share/serve/metrics.h"
#include "share/serve/relay.h"
#include "sys/clock.h"

static void answer(struct http_request *r, unsigned status, const char *type, const char *text)
{
	http_answer(
		r, &(struct http_answer){
			   .status = status, .type = type, .body = text, .length = strlen(text)});
}

static void answer_health(struct checkup *c, struct http_request *r)
{
	uint64_t beat_ms = c->beat_ms;

	if (clock_ms() - beat_ms >= CHECKUP_STUCK_MS)
		answer(r, 503, "text/plain", "The main thread is stuck.\n");
	else if (c->relays && relays_stuck_ms(c->relays) >= CHECKUP_STUCK_MS)
		answer(r, 503, "text/plain", "A relay is stuck.\n");
	else
		answer(r, 200, "text/plain", "ok\n");
}

static void answer_mirror(struct checkup *c, struct http_request *r)
{
	json_t *problems = json_array();
	uint64_t hits = c->hits, requests = c->requests;

	for (int i = 0; c->audit && i < AUDIT_PROBLEMS; i++)
		if (audit_has(c->audit, (enum audit_problem)i))
			json_array_append_new(
				problems, json_pack("{s:s, s:s}", "code", audit_texts[i].code,
						  "message", audit_texts[i].message));
	json_t *all = json_pack("{s:I, s:I, s:I, s:I, s:o}", "requests", (json_int_t)requests,
		"hits", (json_int_t)hits, "misses", (json_int_t)(requests - hits), "receivedBytes",
		(json_int_t)c->counts->relayed_bytes, "problems", problems);
	char *text = json_dumps(all, 0);

	if (text)
		answer(r, 200, "application/json", text);
	else
		answer(r, 503, "text/plain", "Out of memory.\n");
	free(text);
	json_decref(all);
}

bool checkup_answer(struct checkup *c, struct http_request *r)
{
	const char *path = http_path(r), *method = http_method(r);

	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		return false;
	if (strcmp(path, "/v1/health") == 0)
		answer_health(c, r);
	else if (strcmp(path, "/v1/mirror") == 0)
		answer_mirror(c, r);
	else
		return false;
	return true;
}
