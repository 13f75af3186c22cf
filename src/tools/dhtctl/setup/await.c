/* SPDX-License-Identifier: BSD-2-Clause */
/* Waits until the running server has met its cluster, is healthy, or is drained. */
#include "tools/dhtctl/setup/setup_impl.h"

#include "base/exitcode.h"
#include "base/units.h"
#include "sys/clock.h"

#define LOOK_MS  100
#define NOTE_MS  1000
#define LEAVE_MS 5000
#define PROOF_MS 6500

/* Calls a method. Returns NULL on any error. */
static json_t *ask(struct setup *s, const char *method, json_t *parameters)
{
	struct fault ignored = {0};

	return varlink_call(&s->admin->varlink, method, parameters, &ignored);
}

bool await_is_current(struct setup *s)
{
	json_t *reply = ask(s, CONTROL "Reload", json_pack("{s:b}", "dryRun", 1));
	bool is_current = reply && strcmp(reply_text(reply, "outcome"), "needsRestart") != 0;

	json_decref(reply);
	return is_current;
}

/* Checks a condition once. Returns true if it holds; otherwise describes in `why` what is
 * missing. */
typedef bool await_check(struct setup *s, struct fault *why);

static uint64_t partial_count(const struct setup *s)
{
	return reply_number(json_object_get(s->status, "partitions"), "partial");
}

static int await(struct setup *s, await_check *check, const char *what)
{
	uint64_t note_ms = clock_ms() + NOTE_MS, end_ms = clock_ms() + s->args->timeout_ms;
	char span[UNITS_TEXT_MAX];

	duration_format(s->args->timeout_ms, span);
	for (;;) {
		uint64_t partial = partial_count(s);
		struct fault why = {0};

		if (check(s, &why))
			return 0;
		if (admin_pause(s->admin, clock_ms() + LOOK_MS))
			return fault_set(s->fault, EXIT_FAILED, "interrupted", NULL, "interrupted");
		if (partial_count(s) < partial)
			end_ms = clock_ms() + s->args->timeout_ms;
		if (clock_left_ms(end_ms) == 0)
			return fault_set(s->fault, EXIT_NO_ANSWER, "notInTime", why.hint,
				"after %s: %s", span, why.message);
		if (clock_left_ms(note_ms) == 0) {
			console_note(&s->admin->console, "waiting up to %s %s", span, what);
			note_ms = CLOCK_NEVER;
		}
	}
}

static bool is_seed(const struct setup *s, const json_t *peer)
{
	struct ip ip;

	return ip_parse(reply_text(peer, "address"), &ip) == 0 &&
	       ip_equal(&ip, &s->token.server.ip);
}

/* Whether the link to the seed has been up for long enough. Servers connect even if one of their
 * two ports is blocked, and need some seconds to detect that. */
static bool has_proved_link(struct setup *s)
{
	uint64_t half_ms = s->args->timeout_ms / 2;

	if (s->met_ms == 0)
		s->met_ms = clock_ms();
	return clock_ms() - s->met_ms >= (PROOF_MS < half_ms ? PROOF_MS : half_ms);
}

static bool has_met_cluster(struct setup *s, struct fault *why)
{
	json_t *reply = varlink_call(&s->admin->varlink, CONTROL "ListPeers", NULL, why);
	const json_t *peers = json_object_get(reply, "peers");
	char server[ADDR_TEXT_MAX], network[PREFIX_TEXT_MAX];
	bool met = false;

	addr_format(&s->token.server, server);
	prefix_format(&s->token.network, network);
	for (size_t i = 0; i < json_array_size(peers); i++) {
		const json_t *peer = json_array_get(peers, i);
		const char *trouble = reply_text(peer, "linkFault");

		if (is_seed(s, peer) && *trouble)
			fault_set(why, EXIT_NO_ANSWER, "link", NULL, "%s", trouble);
		else if (!*trouble && strcmp(reply_text(peer, "link"), "good") == 0)
			met |= (s->is_member && !s->resumes) ||
			       (is_seed(s, peer) && has_proved_link(s));
	}
	json_decref(reply);
	if (why->status != 0)
		return met;
	fault_set(why, EXIT_NO_ANSWER, "silent", NULL, "%s does not answer", server);
	fault_hint(why,
		"check that dhtd runs there, that the firewalls of both machines allow %s on %s, "
		"and that the token has the current key",
		network, s->ports);
	return met;
}

int await_cluster(struct setup *s)
{
	return await(s, has_met_cluster, "until the cluster has answered at both its ports");
}

static bool is_healthy(struct setup *s, struct fault *why)
{
	json_decref(s->status);
	s->status = varlink_call(&s->admin->varlink, CONTROL "GetStatus", NULL, why);

	const char *reason = json_string_value(
		json_array_get(json_object_get(s->status, "reasons"), 0));
	fault_set(why, EXIT_NO_ANSWER, "degraded", NULL, "degraded: %s",
		reason ? reason : "it does not have all its records yet");
	return strcmp(reply_text(s->status, "health"), "healthy") == 0 &&
	       !json_is_true(json_object_get(s->status, "starting")) && partial_count(s) == 0;
}

int await_health(struct setup *s)
{
	return await(s, is_healthy, "until the server is healthy");
}

void await_leaving(struct setup *s)
{
	uint64_t end_ms = clock_ms() + LEAVE_MS;
	json_t *reply = ask(s, CONTROL "Drain", NULL); /* refused if the server is alone */

	while (reply && !json_is_true(json_object_get(reply, "drained")) &&
		clock_left_ms(end_ms) > 0) {
		admin_pause(s->admin, clock_ms() + LOOK_MS);
		json_decref(reply);
		reply = ask(s, CONTROL "GetStatus", NULL);
	}
	if (reply && !json_is_true(json_object_get(reply, "drained")))
		console_note(&s->admin->console,
			"the other servers may go on waiting for this one: join again, or run "
			"'dhtctl drop-peer' there");
	json_decref(reply);
}
