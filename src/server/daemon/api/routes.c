/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/api/api.h"

#include <errno.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "base/exitcode.h"
#include "base/suggest.h"
#include "client/dht.h"
#include "daemon/cluster/statistics.h"
#include "daemon/log/log.h"
#include "daemon/sockets.h"
#include "daemon/web/page.h"
#include "sys/clock.h"
#include "sys/number_json.h"

#define PARSED_MAX 8 /* the most hashes taken from one magnet link */

/* ---- Metrics and the overview ---- */

static void answer_metrics(void *owner, struct http_request *r, const char *)
{
	enum exposition_form form = exposition_form_of(http_header(r, "Accept"));
	size_t length = 0;
	char *text = daemon_metrics(owner, form, &length);

	if (text)
		web_body(r, exposition_types[form], text, length);
	else
		web_json(r, NULL);
	free(text);
}

/* Returns the latency histogram with cumulative buckets. The unbounded last bucket is left out,
 * because it equals `count`. */
static json_t *latency_json(const struct daemon *d)
{
	struct latency_sum sum = daemon_latency(d);
	json_t *buckets = json_array();
	uint64_t count = 0;
	int err = 0;

	for (size_t i = 0; i < LATENCY_BUCKETS - 1; i++) {
		count += sum.buckets[i];
		err |= json_array_append_new(
			buckets, json_pack("{s:f, s:o}", "le", (double)latency_bound_us(i) / 1e6,
					 "count", number_json(count)));
	}
	return json_pack("{s:o, s:f, s:o}", "count", number_json(sum.count), "sumSeconds",
		(double)sum.sum_us / 1e6, "buckets", control_whole(buckets, err));
}

static void answer_overview(void *owner, struct http_request *r, const char *)
{
	json_t *overview = daemon_overview(owner, latency_json(owner));
	const struct figures *f = daemon_figures(owner);
	int err = json_object_set_new(overview, "cluster", figures_cluster_json(f, clock_now_us()));

	web_json(r, control_whole(overview, err));
}

/* Parses what the user typed into the status page's search field. Replies with the hashes in it; a
 * magnet link may have several. For a mistyped hash, "hint" says what is wrong. */
static void answer_parse(void *, struct http_request *r, const char *)
{
	struct dht_hash hashes[PARSED_MAX];
	const char *text = http_query(r, "text");
	int count = dht_hash_parse_all(text, hashes, PARSED_MAX), err = 0;
	char hex[2 * DHT_HASH_MAX + 1], flaw[SUGGEST_FLAW_MAX];
	bool has_flaw = count < 1 && text && suggest_hash_flaw(text, flaw);
	json_t *list = json_array();

	for (int i = 0; i < count && i < PARSED_MAX; i++) {
		dht_hash_format(&hashes[i], hex);
		err |= json_array_append_new(list, json_string(hex));
	}
	web_json(r, json_pack("{s:o, s:s*}", "hashes", control_whole(list, err), "hint",
			    has_flaw ? flaw : NULL));
}

/* Serves the status page. It is static: its script fetches the data from /v1/overview. */
static void answer_page(void *, struct http_request *r, const char *)
{
	char policy[WEB_PAGE_POLICY_MAX];
	const struct http_header headers[] = {
		{"Content-Security-Policy", policy},
		{"Referrer-Policy", "no-referrer"},
		{"Cache-Control", "no-store"},
	};

	web_page_policy(policy);
	http_answer(r, &(struct http_answer){.status = 200,
			       .type = "text/html; charset=utf-8",
			       .headers = headers,
			       .header_count = countof(headers),
			       .body = web_page,
			       .length = web_page_length});
}

/* ---- Start and stop ---- */

static const struct web_route routes[] = {
	{"/", answer_page},
	{"/metrics", answer_metrics},
	{"/v1/overview", answer_overview},
	{"/v1/parse", answer_parse},
	{"/v1/hashes/", daemon_answer_hash},
};

int daemon_start_web(struct daemon *d)
{
	char told[HEALTH_FAULT_MAX];

	d->web = web_new(loop_event(d->loop), routes, countof(routes), d);
	if (!d->web) {
		log_error("cannot prepare metrics.listen: %s", strerror(errno));
		return EXIT_FAILED;
	}
	daemon_web_trouble(d, told); /* binds the port; the first health check logs a failure */
	return EXIT_DONE;
}

void daemon_stop_web(struct daemon *d)
{
	web_free(d->web);
	d->web = NULL;
	daemon_forget_hashes(d);
}
