/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dht/announce.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/exitcode.h"
#include "base/hex.h"
#include "session/connect.h"

#define SCREEN_ROWS 20
#define NOT_THERE   "notThere"
#define WHERE_MAX   512 /* the length of the provider addresses as text */

const struct opt announce_options[] = {
	{"ip", 0, OPT_TEXTS, "A", "the provider's address (this machine's)",
		offsetof(struct announce_args, ips), 0, 0, NULL},
	{"port", 0, OPT_NUMBER, "P", "the provider's port (none)",
		offsetof(struct announce_args, port), 1, 65535, NULL},
	{},
};

/* The name of each status, and the exit status when all hashes have it. */
struct outcome {
	uint8_t status;
	const char *name;
	int exit;
	const char *cause, *cure; /* the cause and a hint for the user; NULL: the name is enough */
};

static const struct outcome outcomes[] = {
	{DHT_STORED, "stored", EXIT_DONE, NULL, NULL},
	{DHT_BELOW_QUORUM, "belowQuorum", EXIT_NO_ANSWER, NULL, NULL},
	{DHT_REFUSED, "refused", EXIT_NOT_PERMITTED, "refused by the server's policy",
		"a client may announce only its own address if dht.conf says third_party_put = "
		"false"},
	{DHT_FULL, "full", EXIT_FAILED, "the server is full",
		"one of " CONNECT_FULL " is reached, or memory is short"},
	{DHT_NOT_IN_TIME, "notInTime", EXIT_NO_ANSWER, NULL, NULL},
	{DHT_NO_ANSWER, "noAnswer", EXIT_NO_ANSWER, NULL, NULL},
};

static const struct outcome blocked = {
	DHT_REFUSED, "blocked", EXIT_NOT_PERMITTED, "the server blocks it", CONNECT_LISTS};

#define OUTCOMES countof(outcomes)

static_assert(OUTCOMES == ANNOUNCE_OUTCOMES, "a tally needs a count for each outcome");

static const struct outcome *outcome(uint8_t status)
{
	for (size_t i = 0; i < OUTCOMES; i++)
		if (outcomes[i].status == status)
			return &outcomes[i];
	return &outcomes[OUTCOMES - 1];
}

static enum tone status_tone(const char *text)
{
	if (strcmp(text, outcomes[1].name) == 0)
		return TONE_WARN;
	for (size_t i = 2; i < OUTCOMES; i++)
		if (strcmp(text, outcomes[i].name) == 0)
			return TONE_BAD;
	return strcmp(text, NOT_THERE) == 0 ? TONE_WARN : TONE_GOOD;
}

void announce_count(struct announce_tally *t, const uint8_t *statuses, size_t count)
{
	for (size_t i = 0; i < count; i++)
		t->of[outcome(statuses[i]) - outcomes]++;
	t->count += count;
}

static size_t count_of(const struct announce_tally *t, uint8_t status)
{
	return t->of[outcome(status) - outcomes];
}

size_t announce_kept(const struct announce_tally *t)
{
	return count_of(t, DHT_STORED) + count_of(t, DHT_BELOW_QUORUM);
}

int announce_status(const struct announce_tally *t)
{
	size_t kept = announce_kept(t);

	for (size_t i = 0; i < OUTCOMES; i++)
		if (t->of[i] == t->count)
			return outcomes[i].exit;
	if (kept == t->count)
		return outcome(DHT_BELOW_QUORUM)->exit;
	return kept > 0 ? EXIT_PARTIAL : EXIT_FAILED;
}

static int parse_where(struct announce *a, const struct announce_args *args, struct fault *f)
{
	a->options.port = (uint16_t)args->port;
	a->options.ttl_s = args->ttl_s;
	if (args->ips.count == 0)
		return 0;
	a->ips = calloc(args->ips.count, sizeof(*a->ips));
	if (!a->ips)
		return fault_no_memory(f);
	for (; a->ip_count < args->ips.count; a->ip_count++)
		if (dht_ip_parse(args->ips.items[a->ip_count], a->ips[a->ip_count]) != 0)
			return fault_set(f, EXIT_USAGE, "usage", "such as 192.0.2.7 or 2001:db8::7",
				"'%s' is not an IP address", args->ips.items[a->ip_count]);
	/* In the protocol, zeros stand for the address that a request comes from. */
	static const uint8_t zero[16];
	if (a->ip_count == 1 && memcmp(a->ips[0], zero, sizeof(zero)) == 0)
		a->ip_count = 0;
	return 0;
}

int announce_init(struct announce *a, const struct invocation *v, const char *done)
{
	const struct announce_args *args = v->args;
	struct session *s = v->context;
	struct fault *f = &s->console.fault;

	*a = (struct announce){.done = done};
	if (parse_where(a, args, f) != 0 ||
		input_open(&a->input, &args->input, v->argc, v->argv, STDIN_FILENO, f) != 0)
		return f->status;
	if (!args->input.dirs_apart && !a->input.lines &&
		input_some(&a->input, &args->input, f) != 0)
		return f->status;
	return connect_open(s);
}

bool announce_prepare(struct announce *a, struct fault *f)
{
	size_t room = 2 * a->input.capacity;

	if (a->room >= room)
		return true;
	uint8_t *statuses = realloc(a->statuses, room);
	if (!statuses) {
		fault_no_memory(f);
		return false;
	}
	a->statuses = statuses;
	a->room = room;
	return true;
}

int announce_add(struct announce *a, const struct dht_hash *hash, const char *file, uint8_t status,
	struct fault *f)
{
	if (input_add(&a->input, hash, file, f) != 0 || !announce_prepare(a, f))
		return f->status;
	a->statuses[a->input.count - 1] = status;
	return 0;
}

static void send_one(struct announce *a, struct session *s, bool withdraws)
{
	size_t count = a->input.count;
	uint8_t *statuses = a->statuses + count;
	uint32_t granted_ttl_s = 0;

	memset(statuses, DHT_NO_ANSWER, count);
	int err = connect_skips(s);
	if (err == 0) {
		if (withdraws)
			err = dht_drop(s->dht, a->input.hashes, count, &a->options, statuses);
		else
			err = dht_put(s->dht, a->input.hashes, count, &a->options, statuses,
				&granted_ttl_s);
		connect_heard(s, err, count);
	}
	if (a->error == 0)
		a->error = err;
	if (granted_ttl_s && (a->granted_ttl_s == 0 || granted_ttl_s < a->granted_ttl_s))
		a->granted_ttl_s = granted_ttl_s;
	for (size_t i = 0; i < count; i++)
		if (statuses[i] > a->statuses[i])
			a->statuses[i] = statuses[i];
}

void announce_send(struct announce *a, struct session *s, bool withdraws)
{
	struct progress progress;
	size_t i = 0;

	if (a->input.count == 0)
		return;
	static_assert(DHT_STORED == 0 && DHT_NO_ANSWER == UINT8_MAX,
		"a worse status must have a higher value");
	memset(a->statuses, DHT_STORED, a->input.count);
	a->error = 0;
	session_progress(s, &progress, "sending");
	do {
		a->options.ip = a->ip_count > 0 ? a->ips[i] : NULL;
		send_one(a, s, withdraws);
	} while (++i < a->ip_count);
	progress_end(&progress);
}

int announce_ping(struct session *s)
{
	struct progress progress;

	session_progress(s, &progress, "asking");
	int err = dht_ping(s->dht, NULL);
	progress_end(&progress);
	if (err == DHT_ERR_TIMEOUT || err == DHT_ERR_UNREACHABLE)
		return connect_fault(s, err);
	return 0;
}

void announce_look(struct announce *a, struct session *s)
{
	struct progress progress;

	if (connect_skips(s))
		return;
	session_progress(s, &progress, "looking");
	/* If the lookup fails, the output just does not say which hashes had not been announced. */
	(void)dht_get(s->dht, a->input.hashes, a->input.count, &a->before);
	progress_end(&progress);
}

void announce_fini(struct announce *a)
{
	dht_answers_free(a->before, a->input.count);
	free(a->ips);
	free(a->statuses);
	input_free(&a->input);
}

/* ---- The provider's addresses ---- */

size_t announce_places(const struct announce *a, struct dht_put_options out[static OPTS_TEXTS_MAX])
{
	out[0] = a->options;
	for (size_t i = 0; i < a->ip_count; i++) {
		out[i] = a->options;
		out[i].ip = a->ips[i];
	}
	return a->ip_count > 0 ? a->ip_count : 1;
}

/* Writes the provider's i-th address to out. Returns false if i is past the last one, or if only
 * the server knows the address. */
static bool address(const struct announce *a, const struct session *s, size_t i, struct ip *out)
{
	if (a->ip_count == 0)
		return i == 0 && dht_own_ip(s->dht, out->b);
	if (i < a->ip_count)
		memcpy(out->b, a->ips[i], sizeof(out->b));
	return i < a->ip_count;
}

/* Formats the provider's addresses as "192.0.2.7:8000,192.0.2.8:8000", as many as fit. The text is
 * empty if they are not known. */
static void where(const struct announce *a, const struct session *s, char text[static WHERE_MAX])
{
	struct dht_provider p = {.port = a->options.port};
	size_t n = 0;
	struct ip ip;

	text[0] = '\0';
	for (size_t i = 0; n + DHT_ADDRESS_TEXT + 1 < WHERE_MAX && address(a, s, i, &ip); i++) {
		if (n > 0)
			text[n++] = ',';
		memcpy(p.ip, ip.b, sizeof(p.ip));
		dht_provider_format(&p, text + n);
		if (a->ip_count == 0 && ip_is_dummy(&ip))
			strcpy(text + n, IP_DUMMY_TEXT);
		n += strlen(text + n);
	}
}

static json_t *providers_json(const struct announce *a, const struct session *s)
{
	json_t *providers = json_array();
	char text[IP_TEXT_MAX];
	struct ip ip;

	for (size_t i = 0; address(a, s, i, &ip); i++) {
		ip_format(&ip, text);
		json_array_append_new(
			providers, json_pack("{ss si}", "ip", text, "port", (int)a->options.port));
	}
	return providers;
}

/* Writes into `why` the reason why a server refuses this provider address. named: the address was
 * given with --ip. Returns false if nothing is wrong with the address. */
static bool is_nobodys(const struct ip *ip, bool named, char *why, size_t size)
{
	static const uint8_t zero[13];
	char text[IP_TEXT_MAX], v4[IP_TEXT_MAX];
	struct ip meant = ip_from_v4(ip->b + 12);

	ip_format(ip, text);
	ip_format(&meant, v4);
	if (!named && ip_is_dummy(ip))
		snprintf(why, size, FAULT_NO_ADDRESS ": " FAULT_NO_ADDRESS_HINT);
	else if (ip_is_reserved(ip) && memcmp(ip->b, zero, 12) == 0 && memcmp(ip->b, zero, 13) != 0)
		snprintf(why, size, "no host has the address %s: did you mean --ip %s?", text, v4);
	else if (ip_is_reserved(ip) || !ip_is_unicast(ip))
		snprintf(why, size,
			"no host has the address %s: give the provider's address with --ip", text);
	else if (!named && ip_reach(ip) != IP_REACH_WIDE)
		snprintf(why, size,
			"others cannot reach this machine at %s, the address that it sends from: "
			"name another one with --ip (--ip %s announces this one anyway)",
			text, text);
	else
		return false;
	return true;
}

static bool address_fault(const struct announce *a, const struct session *s, char *why, size_t size)
{
	struct ip ip;

	for (size_t i = 0; address(a, s, i, &ip); i++)
		if (is_nobodys(&ip, a->ip_count > 0, why, size))
			return true;
	return false;
}

/* ---- What was there before a withdrawal ---- */

/* Whether the lookup `had` lists one of our addresses, with our port. If not, *port is another port
 * that one of our addresses had announced, or 0. */
static bool was_there(const struct announce *a, const struct session *s,
	const struct dht_answer *had, uint16_t *port)
{
	struct ip ip;

	*port = 0;
	for (size_t i = 0; address(a, s, i, &ip); i++)
		for (size_t k = 0; k < had->provider_count; k++) {
			const struct dht_provider *p = &had->providers[k];
			if (memcmp(p->ip, ip.b, sizeof(p->ip)) != 0)
				continue;
			if (p->port == a->options.port)
				return true;
			*port = p->port;
		}
	return false;
}

/* Whether the lookup before the withdrawal has shown that we had not announced hash i. */
static bool was_not_there(
	const struct announce *a, const struct session *s, size_t i, uint16_t *port)
{
	struct ip ip;

	return a->before && a->before[i].error == 0 && a->statuses[i] <= DHT_BELOW_QUORUM &&
	       address(a, s, 0, &ip) && !was_there(a, s, &a->before[i], port);
}

/* ---- Output ---- */

static json_t *outcome_of(const json_t *row, const char *key)
{
	bool missed = json_is_false(json_object_get(row, "wasThere"));

	return missed ? json_string(NOT_THERE) : json_incref(json_object_get(row, key));
}

static const char *status_word(const struct announce *a, size_t i)
{
	if (a->statuses[i] != DHT_STORED)
		return outcome(a->statuses[i])->name;
	return a->input.minus[i] ? "withdrawn" : a->done;
}

/* Prints the row of hash i in plain output. provider is the addresses as text, and may be empty. */
static void print_row(const struct announce *a, size_t i, const char *provider)
{
	char line[HASH_TEXT_MAX + 32 + WHERE_MAX], *end = line + 2 * (size_t)a->input.hashes[i].len;

	hex_encode_public(a->input.hashes[i].bytes, a->input.hashes[i].len, line);
	*end++ = ' ';
	end = stpcpy(end, status_word(a, i));
	if (provider[0])
		*end++ = ' ';
	end = stpcpy(end, provider);
	*end++ = '\n';
	fwrite(line, 1, (size_t)(end - line), a->renderer.console->out);
}

static void print_json_row(struct announce *a, size_t i, bool not_there)
{
	struct renderer *r = &a->renderer;
	const char *file = input_name(&a->input, i);
	char hash[HASH_TEXT_MAX];

	hex_encode_public(a->input.hashes[i].bytes, a->input.hashes[i].len, hash);
	render_json(r, "{s:s, s:s", "hash", hash, "status", status_word(a, i));
	if (file)
		render_json(r, "s:o", "file", render_text(r->console, file));
	render_json(r, not_there ? "s:o}" : "}", "wasThere", json_false());
}

static void write_row(struct announce *a, size_t i, bool not_there, const char *provider)
{
	struct renderer *r = &a->renderer;
	const char *file = input_name(&a->input, i);
	json_t *row = json_pack("{s:o, s:s, s:o*}", "hash", hash_json(&a->input.hashes[i]),
		"status", status_word(a, i), "file", file ? render_text(r->console, file) : NULL);

	if (not_there)
		json_object_set_new(row, "wasThere", json_false());
	json_object_set_new(row, "provider", json_string(provider));
	render_row(r, row);
}

static void start_output(struct announce *a, struct session *s, const char *provider)
{
	const struct input *in = &a->input;
	struct column *c = a->columns;

	*c++ = hash_column;
	*c++ = (struct column){
		.key = "status", .title = "STATUS", .value = outcome_of, .tone = status_tone};
	if (provider[0])
		*c++ = (struct column){.key = "provider", .title = "PROVIDER"};
	if (in->named > 0 && (in->listed || in->count > 1))
		*c++ = file_column;
	render_start(&a->renderer, &s->console, a->columns, "results");
	a->showing = true;
}

static void show_row(struct announce *a, const struct session *s, size_t i, const char *provider)
{
	uint16_t port;
	bool not_there = was_not_there(a, s, i, &port);

	if (not_there && a->not_there++ == 0)
		a->other_port = port;
	a->withdrawn += a->input.minus[i];
	if (render_is_plain(&a->renderer))
		print_row(a, i, provider);
	else if (console_json(&s->console))
		print_json_row(a, i, not_there);
	else if (!a->brief || a->statuses[i] != DHT_STORED || not_there)
		write_row(a, i, not_there, provider);
}

bool announce_show(struct announce *a, struct session *s)
{
	const struct input *in = &a->input;
	char provider[WHERE_MAX];

	announce_count(&a->tally, a->statuses, in->count);
	a->heard |= count_of(&a->tally, DHT_NO_ANSWER) < a->tally.count;
	if (a->error < 0 && !a->heard) {
		connect_fault(s, a->error);
		return false;
	}
	where(a, s, provider);
	if (!a->showing && in->count > 0)
		start_output(a, s, provider);
	a->brief |= s->settings.output == OUTPUT_TABLE && in->count > SCREEN_ROWS;
	for (size_t i = 0; i < in->count; i++)
		show_row(a, s, i, provider);
	dht_answers_free(a->before, in->count);
	a->before = NULL;
	bool last = !in->lines && s->console.fault.status == 0;
	return last || !a->showing || render_flush(&a->renderer) == EXIT_DONE;
}

/* Returns the first outcome that has occurred and has a hint for the user, or NULL. */
static const struct outcome *curable(const struct announce *a)
{
	for (size_t i = 0; i < OUTCOMES; i++)
		if (outcomes[i].cure && count_of(&a->tally, outcomes[i].status) > 0)
			return &outcomes[i];
	return NULL;
}

static void note_missing(const struct announce *a, const struct session *s, size_t missing)
{
	const struct outcome *o = curable(a);
	const char *done = a->done;
	size_t count = a->tally.count;
	char why[WHERE_MAX];
	bool refused = o && o->status == DHT_REFUSED;

	if (refused && dht_last_refusal(s->dht) == DHT_REFUSAL_BLOCKED)
		o = &blocked;
	if (refused && o != &blocked && address_fault(a, s, why, sizeof(why)))
		console_note(&s->console, "%s %s: %s",
			count == 1 ? "the hash is not" : "the hashes are not", done, why);
	else if (count == 1 && !o)
		console_note(
			&s->console, "the hash is not %s: %s", done, outcome(a->statuses[0])->name);
	else if (count == 1)
		console_note(&s->console, "the hash is not %s: %s: %s", done, o->cause, o->cure);
	else if (o)
		console_note(&s->console, "%zu of %zu hashes are not %s (%zu %s): %s", missing,
			count, done, count_of(&a->tally, o->status), o->name, o->cure);
	else
		console_note(&s->console, "%zu of %zu hashes are not %s", missing, count, done);
}

/* Warns of hashes that are stored on fewer servers than the quorum. The servers add the missing
 * copies when all are back, but a crash before that may lose the hashes. */
static void note_below_quorum(const struct announce *a, const struct session *s, size_t below)
{
	static const char why[] =
		"on fewer servers than the quorum: dhtctl peers shows if some are down";

	if (a->tally.count == 1)
		console_note(&s->console, "the hash is %s %s", a->done, why);
	else
		console_note(&s->console, "%zu of %zu hashes are %s %s", below, a->tally.count,
			a->done, why);
}

static void note_not_there(const struct announce *a, const struct session *s, const char *provider)
{
	char hint[32] = "";

	if (a->other_port)
		snprintf(hint, sizeof(hint), " (--port %u?)", a->other_port);
	if (a->tally.count == 1)
		console_note(&s->console, "%s had not announced the hash%s", provider, hint);
	else
		console_note(&s->console, "%s had not announced %zu of these %zu hashes%s",
			provider, a->not_there, a->tally.count, hint);
}

/* Prints a summary on standard error: of the rows that a long table has left out, and of failures
 * that a script could overlook. */
static void note(const struct announce *a, const struct session *s, const char *provider)
{
	size_t below = count_of(&a->tally, DHT_BELOW_QUORUM), count = a->tally.count;
	size_t missing = count - below - count_of(&a->tally, DHT_STORED);
	char withdrawn[48] = "";

	if (missing > 0)
		note_missing(a, s, missing);
	if (below > 0)
		note_below_quorum(a, s, below);
	if (a->not_there > 0)
		note_not_there(a, s, provider);
	if (a->withdrawn > 0)
		snprintf(withdrawn, sizeof(withdrawn), " and %zu withdrawn", a->withdrawn);
	if (a->not_there + missing + below == 0 && a->brief)
		console_note(&s->console, "%zu hashes are %s%s%s%s", count - a->withdrawn, a->done,
			withdrawn, provider[0] ? ", provider " : "", provider);
}

int announce_end(struct announce *a, struct session *s, bool with_ttl)
{
	int status = input_status(&a->input, announce_status(&a->tally));
	char provider[WHERE_MAX];
	struct ip ip;

	if (!a->showing && s->console.fault.status != 0)
		return s->console.fault.status;
	where(a, s, provider);
	if (!a->showing)
		start_output(a, s, provider);
	if (address(a, s, 0, &ip))
		json_object_set_new(a->renderer.document, "providers", providers_json(a, s));
	if (with_ttl)
		json_object_set_new(
			a->renderer.document, "ttlSeconds", json_integer(a->granted_ttl_s));
	status = render_end(&a->renderer, status);
	note(a, s, provider);
	if (s->console.fault.status == 0)
		session_trip(s);
	return status;
}
