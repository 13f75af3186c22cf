/* SPDX-License-Identifier: BSD-2-Clause */
/* Waits until the running server has met its cluster, is healthy, or is drained. */
#include "tools/dhtctl/setup/server_setup_impl.h"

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
	struct fault ignored = {};

	return varlink_call(&s->dhtd->admin->varlink, method, parameters, &ignored);
}

bool await_is_current(struct setup *s)
{
	json_t *reply = ask(s, CONTROL "Reload", json_pack("{s:b}", "dryRun", 1));
	bool is_current = reply && !reply_is(reply, "outcome", "needsRestart");

	if (is_current && json_array_size(json_object_get(reply, "applied")) > 0)
		setup_warn(s, "edited settings are not in effect yet: run 'dhtctl reload'");
	json_decref(reply);
	return is_current;
}

/* Checks a condition once. Returns true if it holds; otherwise describes in `why` what is
 * missing. */
typedef bool await_check(struct setup *s, struct fault *why);

static uint64_t partial_count(const struct setup *s)
{
	return reply_number(json_object_get(s->dhtd->status, "partitions"), "partial");
}

static int await(struct setup *s, await_check *check, const char *what)
{
	uint64_t note_ms = clock_ms() + NOTE_MS, end_ms = clock_ms() + s->args->timeout_ms;
	char span[UNITS_TEXT_MAX];

	duration_format(s->args->timeout_ms, span);
	for (;;) {
		uint64_t partial = partial_count(s);
		struct fault why = {};

		if (check(s, &why))
			return 0;
		if (admin_pause(s->dhtd->admin, clock_ms() + LOOK_MS))
			return fault_set(s->fault, EXIT_FAILED, "interrupted", NULL, "interrupted");
		if (partial_count(s) < partial)
			end_ms = clock_ms() + s->args->timeout_ms;
		if (clock_left_ms(end_ms) == 0)
			return fault_set(s->fault, EXIT_NO_ANSWER, "notInTime", why.hint,
				"after %s: %s", span, why.message);
		if (clock_left_ms(note_ms) == 0) {
			console_note(s->console, "waiting up to %s %s", span, what);
			note_ms = CLOCK_NEVER;
		}
	}
}

static bool is_at(const json_t *peer, const struct addr *at)
{
	struct ip ip;

	return ip_parse(reply_text(peer, "address"), &ip) == 0 && ip_equal(&ip, &at->ip);
}

bool await_renew_seeds(struct setup *s)
{
	json_t *reply = ask(s, CONTROL "ListPeers", NULL);
	const json_t *peers = json_object_get(reply, "peers");
	struct token_server live[TOKEN_SERVERS_MAX] = {};
	struct dhtd_setup *d = s->dhtd;
	size_t count = 0, found = 0;

	for (size_t i = 0; i < json_array_size(peers); i++) {
		const json_t *peer = json_array_get(peers, i);

		if (!reply_is(peer, "state", "alive"))
			continue;
		for (size_t k = 0; k < d->seed_count; k++)
			found += is_at(peer, &d->seeds[k].peer);
		if (count < TOKEN_SERVERS_MAX &&
			ip_parse(reply_text(peer, "address"), &live[count].peer.ip) == 0)
			live[count++].peer.port = (uint16_t)reply_number(peer, "port");
	}
	json_decref(reply);
	if (count == 0 || found >= d->seed_count)
		return false;
	memcpy(d->seeds, live, sizeof(live));
	d->seed_count = count;
	return true;
}

/* Whether a link to the cluster has been up for long enough. Servers connect even if one of their
 * two ports is blocked, and need some seconds to detect that. */
static bool has_proved_link(struct setup *s)
{
	uint64_t half_ms = s->args->timeout_ms / 2;

	if (s->dhtd->met_ms == 0)
		s->dhtd->met_ms = clock_ms();
	return clock_ms() - s->dhtd->met_ms >= (PROOF_MS < half_ms ? PROOF_MS : half_ms);
}

static void explain_silence(const struct setup *s, const json_t *wrong_keys, struct fault *why)
{
	char list[TOKEN_SERVERS_MAX * (ADDR_TEXT_MAX + 2)] = "", text[ADDR_TEXT_MAX];
	const struct dhtd_setup *d = s->dhtd;

	for (size_t i = 0; i < d->seed_count; i++) {
		addr_format(&d->seeds[i].peer, text);
		text_append(list, sizeof(list), ", ", text);
		for (size_t k = 0; k < json_array_size(wrong_keys); k++)
			if (is_at(json_array_get(wrong_keys, k), &d->seeds[i].peer))
				fault_set(why, EXIT_NO_ANSWER, "otherKey", "get a new token",
					"%s has another key than the token", text);
	}
	if (why->status != 0)
		return;
	fault_set(why, EXIT_NO_ANSWER, "silent", NULL,
		d->seed_count > 1 ? "none of %s answers" : "%s does not answer", list);
	prefix_format(&s->token.network, text);
	fault_hint(why,
		"check that dhtd runs there, that the firewalls of both machines allow %s on %s, "
		"and that the token has the current key",
		text, d->ports);
}

/* Any member will do, as only the token's cluster has its key. */
static bool has_met_cluster(struct setup *s, struct fault *why)
{
	json_t *reply = varlink_call(&s->dhtd->admin->varlink, CONTROL "ListPeers", NULL, why);
	const json_t *peers = json_object_get(reply, "peers");
	bool is_linked = false;

	for (size_t i = 0; i < json_array_size(peers); i++) {
		const json_t *peer = json_array_get(peers, i);
		const char *trouble = reply_text(peer, "linkFault");

		if (*trouble)
			fault_set(why, EXIT_NO_ANSWER, "link", NULL, "%s", trouble);
		else
			is_linked |= reply_is(peer, "link", "good");
	}
	explain_silence(s, json_object_get(reply, "wrongKeys"), why);
	json_decref(reply);
	return is_linked && ((s->dhtd->is_member && !s->resumes) || has_proved_link(s));
}

int await_cluster(struct setup *s)
{
	return await(s, has_met_cluster, "until the cluster has answered at both its ports");
}

/* Picks the reason to show. A wrong clock comes last in the status, but causes other reasons: the
 * server refuses records that seem to be from the future. */
static const char *main_reason(const json_t *reasons)
{
	for (size_t i = 0; i < json_array_size(reasons); i++) {
		const char *reason = json_string_value(json_array_get(reasons, i));

		if (reason && strstr(reason, "the clock "))
			return reason;
	}
	return json_string_value(json_array_get(reasons, 0));
}

static bool is_healthy(struct setup *s, struct fault *why)
{
	json_decref(s->dhtd->status);
	s->dhtd->status = varlink_call(&s->dhtd->admin->varlink, CONTROL "GetStatus", NULL, why);

	const char *reason = main_reason(json_object_get(s->dhtd->status, "reasons"));
	return admin_check_health(s->dhtd->status, reason, why) == 0;
}

int await_health(struct setup *s)
{
	return await(s, is_healthy, "until the server is healthy");
}

void await_leaving(struct setup *s)
{
	uint64_t end_ms = clock_ms() + LEAVE_MS;
	json_t *reply = ask(s, CONTROL "Drain", NULL); /* refused if the server is alone */

	while (reply && !reply_flag(reply, "drained") && clock_left_ms(end_ms) > 0) {
		admin_pause(s->dhtd->admin, clock_ms() + LOOK_MS);
		json_decref(reply);
		reply = ask(s, CONTROL "GetStatus", NULL);
	}
	if (reply && !reply_flag(reply, "drained"))
		console_note(s->console,
			"the other servers may go on waiting for this one: join again, or run "
			"'dhtctl drop-peer' there");
	json_decref(reply);
}
