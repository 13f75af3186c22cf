/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/report.h"

#include <stdio.h>
#include <string.h>

#include "base/sha256.h"
#include "sys/text_json.h"

#define PORT_STEP  1000 /* a port is PORT_STEP * (state + 1) + percentage */
#define NO_PERCENT 999

static const char *const states[REPORT_STATES] = {
	"failed", "interrupted", "unreachable", "stuck", "waiting", "fetching", "complete", "none"};

struct dht_hash report_key(const uint8_t sha256[static 32], enum report_key kind)
{
	static const char *const all[] = {
		"dht progress served ", "dht progress unserved ", "dht progress begun "};
	const char *words = all[kind];
	struct dht_hash key = {.len = 32};
	struct sha256_ctx hash;

	sha256_init(&hash);
	sha256_update(&hash, strlen(words), (const uint8_t *)words);
	sha256_update(&hash, 32, sha256);
	sha256_result(&hash, key.bytes);
	return key;
}

const char *report_state_name(enum report_state state)
{
	return states[state];
}

bool report_is_running(const struct report *r)
{
	return r->state == REPORT_STUCK || r->state == REPORT_WAITING ||
	       r->state == REPORT_FETCHING;
}

int report_percent(const struct report *r)
{
	if (r->state == REPORT_COMPLETE)
		return 100;
	if (r->total == 0)
		return -1;
	double percent = 100 * (double)r->bytes / (double)r->total;
	return percent < 99 ? (int)percent : 99;
}

static json_t *number_if(bool is_known, uint64_t number)
{
	return is_known ? json_integer((json_int_t)number) : NULL;
}

static json_t *text_if_any(const char *text)
{
	return *text ? text_json(text) : NULL;
}

json_t *report_json(const struct report *r)
{
	int percent = report_percent(r);

	return json_pack("{s:o*, s:s, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}",
		"zone", text_if_any(r->zone), "state", states[r->state], "percent",
		number_if(percent >= 0, (uint64_t)percent), "bytes",
		number_if(r->bytes > 0 || r->total > 0, r->bytes), "totalBytes",
		number_if(r->total > 0, r->total), "bytesPerSecond",
		number_if(report_is_running(r), r->rate), "source", text_if_any(r->source),
		"reason", text_if_any(r->reason), "list", r->is_list ? json_true() : NULL, "target",
		number_if(r->target != 0, r->target), "shared", r->is_shared ? json_true() : NULL,
		"hindered", r->is_hindered ? json_true() : NULL);
}

bool report_unpack(json_t *all, struct report *out)
{
	const char *state = "", *zone = "", *source = "", *reason = "";
	json_int_t bytes = 0, total = 0, rate = 0, target = 0;
	int is_list = 0, is_shared = 0;
	bool ok = json_unpack(all, "{s:s, s?s, s?I, s?I, s?I, s?s, s?s, s?b, s?I, s?b}", "state",
			  &state, "zone", &zone, "bytes", &bytes, "totalBytes", &total,
			  "bytesPerSecond", &rate, "source", &source, "reason", &reason, "list",
			  &is_list, "target", &target, "shared", &is_shared) == 0 &&
	          bytes >= 0 && total >= 0 && rate >= 0;

	*out = (struct report){.is_list = is_list,
		.bytes = (uint64_t)bytes,
		.total = (uint64_t)total,
		.rate = (uint64_t)rate,
		.target = (uint32_t)target,
		.is_hindered = json_is_true(json_object_get(all, "hindered")),
		.is_shared = is_shared};
	while (out->state < REPORT_NONE && strcmp(state, states[out->state]) != 0)
		out->state++;
	ok = ok && strcmp(state, states[out->state]) == 0;
	snprintf(out->zone, sizeof(out->zone), "%s", zone);
	snprintf(out->source, sizeof(out->source), "%s", source);
	snprintf(out->reason, sizeof(out->reason), "%s", reason);
	return ok;
}

bool report_read(const char *text, size_t len, struct report *out)
{
	json_t *all = json_loadb(text, len, 0, NULL);
	bool ok = report_unpack(all, out);

	json_decref(all);
	return ok;
}

uint16_t report_to_port(const struct report *r)
{
	int percent = report_percent(r);

	return (uint16_t)(PORT_STEP * ((int)r->state + 1) + (percent < 0 ? NO_PERCENT : percent));
}

bool report_from_port(uint16_t port, struct report *out)
{
	unsigned step = port / PORT_STEP, percent = port % PORT_STEP;

	if (step == 0 || step > REPORT_NONE || (percent > 100 && percent != NO_PERCENT))
		return false;
	*out = (struct report){.state = (enum report_state)(step - 1),
		.bytes = percent == NO_PERCENT ? 0 : percent,
		.total = percent == NO_PERCENT ? 0 : 100};
	return true;
}
