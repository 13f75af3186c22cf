/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/connect.h"

#include <errno.h>
#include <stdcountof.h>
#include <string.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/exitcode.h"
#include "client/server_names.h"
#include "sys/clock.h"
#include "sys/local_user.h"
#include "cli/secret.h"
#include "cli/text.h"
#include "cli/waiting.h"

#define KEY_LINE_MAX 512
#define SKIP_MS      1000
#define SKIP_LEAST   1000       /* a smaller batch may time out by bad luck alone */
#define RUN_FOLDER   "/run/dht" /* it exists once dht.service has run */
#define HINT_HERE    "is dhtd running, and on this address? dhtctl status"

/* How a libdht error is shown: the user sees the server's address, then message, then hint. */
struct meaning {
	int error;
	int status;
	const char *code;
	const char *message;
	const char *hint;
	/* The verb for the message "none of SERVERS …", or NULL if the error concerns a single
	 * server. */
	const char *none;
};

static const struct meaning meanings[] = {
	{DHT_ERR_RESOLVE, EXIT_UNREACHABLE, "unresolved", "has no address",
		"is the name right, and does name resolution work? (getent hosts NAME)",
		"has an address"},
	{DHT_ERR_UNREACHABLE, EXIT_UNREACHABLE, "unreachable", "cannot be reached",
		"is dhtd running there, and do firewalls let UDP through?", "can be reached"},
	{DHT_ERR_SHUTTING_DOWN, EXIT_UNREACHABLE, "shuttingDown", "is shutting down",
		"try again, or name another server with -S", NULL},
	{DHT_ERR_TIMEOUT, EXIT_NO_ANSWER, "noAnswer", "does not answer",
		"does a dhtd listen there, do firewalls let UDP through, and does its "
		"clients.allow let this machine in? --timeout and --tries wait longer",
		"answers"},
	{DHT_ERR_REFUSED, EXIT_NOT_PERMITTED, "refused", "refuses this request",
		"'clients' in its dht.conf does not allow it", NULL},
	{DHT_ERR_AUTH_NEEDED, EXIT_NOT_PERMITTED, "authNeeded", "requires a key",
		"set key = FILE in client.ini, or give --key FILE", NULL},
	{DHT_ERR_AUTH_FAILED, EXIT_NOT_PERMITTED, "authFailed", "does not accept this key",
		"compare the key and its name with the server's, and the two clocks (60 s apart at "
		"most)",
		NULL},
	{DHT_ERR_RATE_LIMITED, EXIT_NOT_PERMITTED, "rateLimited", "is rate-limiting this client",
		"wait a little, or raise clients.rate there", NULL},
	{DHT_ERR_FULL, EXIT_FAILED, "full", "is full",
		"one of " CONNECT_FULL
		" is reached there, its memory is short, or it has too many watchers",
		NULL},
	{DHT_ERR_PROTOCOL, EXIT_FAILED, "protocol", "and this program do not understand each other",
		"is it a dhtd? With an old one, try --base", NULL},
	{DHT_ERR_ARGUMENT, EXIT_USAGE, "argument",
		"is not a valid server, or the request is invalid",
		"write HOST, HOST:PORT or [IPV6]:PORT, with commas between several", NULL},
};

static const struct meaning *find_meaning(int error)
{
	for (size_t i = 0; i < countof(meanings); i++)
		if (meanings[i].error == error)
			return &meanings[i];
	return NULL;
}

static const char *servers_of(const struct session *s)
{
	return s->settings.server ? s->settings.server : CONNECT_DEFAULT_SERVER;
}

/* Whether the first server is this machine's, and has published a placeholder for its address. */
static bool lacks_address(const char *servers)
{
	char first[ADDR_TEXT_MAX];
	struct addr a;

	snprintf(first, sizeof(first), "%.*s", (int)strcspn(servers, ","), servers);
	return addr_parse(first, DHT_PORT, &a) == 0 && ip_is_dummy(&a.ip);
}

bool connect_finds_address(struct session *s)
{
	char now[ADDR_TEXT_MAX], *local = s->profile.local_server;

	if (s->flags.settings.server || !lacks_address(local) || !profile_local_server(now) ||
		lacks_address(now))
		return false;
	s->settings.server = strcpy(local, now);
	return true;
}

void connect_waiting(const struct session *s)
{
	waiting_start("for an answer from %s",
		lacks_address(servers_of(s)) ? "dhtd " IP_DUMMY_TEXT : servers_of(s));
}

void connect_server(const struct session *s, char out[static CONNECT_SERVER_TEXT])
{
	const char *configured = servers_of(s);
	struct dht_trip trip = {};

	if (s->dht)
		dht_last_trip(s->dht, &trip);
	if (trip.server[0])
		snprintf(out, CONNECT_SERVER_TEXT, "%s", trip.server);
	else if (strpbrk(configured, ":,"))
		snprintf(out, CONNECT_SERVER_TEXT, "%s", configured);
	else
		snprintf(out, CONNECT_SERVER_TEXT, "%s:%d", configured, DHT_PORT);
	text_clean(out, true);
}

/* Whether several servers were tried. If so, writes them to out as "a, b". */
static bool several(const struct session *s, char out[static CONNECT_SERVER_TEXT])
{
	const char *servers = s->settings.server ? s->settings.server : "";
	size_t n = 0;

	if ((s->dht && s->first_only) || !strchr(servers, ','))
		return false;
	for (const char *c = servers; *c && n + 3 < CONNECT_SERVER_TEXT; c++) {
		out[n++] = *c;
		if (*c == ',' && c[1] != ' ')
			out[n++] = ' ';
	}
	out[n] = '\0';
	text_clean(out, true);
	return true;
}

/* Whether this is a single server on this machine. */
static bool is_here(const char *server)
{
	struct addr a;

	return addr_parse(server, DHT_PORT, &a) == 0 && ip_is_loopback(&a.ip);
}

/* Whether no server is configured, so that the default is used: this machine's own. */
static bool is_unconfigured(const struct session *s)
{
	return !s->settings.server || s->settings.server == s->profile.local_server;
}

static int describe(const struct session *s, int error, struct fault *f)
{
	const struct meaning *m = find_meaning(error);
	char server[CONNECT_SERVER_TEXT];

	if (!m)
		return fault_set(f, EXIT_FAILED, "failed", NULL, "%s",
			error == DHT_ERR_SYSTEM ? strerror(errno) : dht_strerror(error));
	if (m->none && lacks_address(servers_of(s)))
		return fault_set(f, m->status, m->code, FAULT_NO_ADDRESS_HINT, FAULT_NO_ADDRESS);
	if (m->none && several(s, server))
		return fault_set(f, m->status, m->code, m->hint, "none of %s %s", server, m->none);
	connect_server(s, server);
	bool is_local = is_here(server) || is_unconfigured(s);
	const char *hint = error == DHT_ERR_UNREACHABLE && is_local ? HINT_HERE : m->hint;
	if (error == DHT_ERR_UNREACHABLE && is_unconfigured(s) && access(RUN_FOLDER, F_OK) != 0)
		hint = HINT_HERE ". To use a cluster's servers, run dht join";
	return fault_set(f, m->status, m->code, hint, "%s %s", server, m->message);
}

int connect_fault(struct session *s, int error)
{
	return describe(s, error, &s->console.fault);
}

json_t *connect_error_json(const struct session *s, int error)
{
	struct fault f = {};

	describe(s, error, &f);
	return fault_json(&f);
}

int connect_silence(struct session *s, uint32_t wait_ms)
{
	char server[CONNECT_SERVER_TEXT], span[TEXT_DURATION_MAX];
	int status = connect_fault(s, DHT_ERR_TIMEOUT);
	bool all = several(s, server);

	if (!all)
		connect_server(s, server);
	if (lacks_address(servers_of(s)))
		return status;
	text_micros((uint64_t)wait_ms * 1000, span);
	snprintf(s->console.fault.message, sizeof(s->console.fault.message),
		all ? "none of %s answered within %s" : "%s did not answer within %s", server,
		span);
	return status;
}

/* ---- Opening ---- */

/* A command that only looks up does without a key of client.ini that it may not read. */
static int key_load(struct session *s, struct named_key *key)
{
	const char *path = s->settings.key_file;
	char line[KEY_LINE_MAX];
	struct fault f = {};
	const char *wrong;

	if (secret_file(path, LOCAL_USER_SHARE, line, sizeof(line), &f) != 0) {
		s->lacks_key = f.cause == EACCES && s->only_looks_up && !s->flags.settings.key_file;
		return s->lacks_key ? 0
		                    : fault_set(&s->console.fault, EXIT_BAD_CONFIG, f.code, f.hint,
					      "%s", f.message);
	}
	wrong = secretfile_key(line, key);
	explicit_bzero(line, sizeof(line));
	if (!wrong && key->name_len > 0)
		return 0;
	return fault_set(&s->console.fault, EXIT_BAD_CONFIG, "config",
		"one line, the key's name and 64 hexadecimal digits", "%s:1: %s", path,
		wrong ? wrong : "there is no key on this line");
}

int connect_options(struct session *s, struct named_key *key, struct dht_options *out)
{
	*key = (struct named_key){};
	*out = (struct dht_options){
		.servers = s->settings.server,
		.timeout_ms = s->settings.timeout_ms,
		.tries = s->settings.tries,
		.base_only = s->flags.base,
	};
	if (s->settings.key_file && key_load(s, key) != 0)
		return s->console.fault.status;
	if (key->name_len > 0) {
		out->key_name = key->name;
		out->key = key->key;
	}
	return 0;
}

int connect_open(struct session *s)
{
	struct dht_options options;
	struct named_key key;
	int status = connect_options(s, &key, &options), err = 0;

	waiting_start("for the address of %s", servers_of(s));
	if (status == 0)
		err = dht_open(&s->dht, &options);
	waiting_end();
	explicit_bzero(&key, sizeof(key));
	return err ? connect_fault(s, err) : status;
}

void connect_learn(struct session *s)
{
	dht_set_learning(s->dht, settings_learn(&s->settings));
}

bool connect_is_unjoined(const struct session *s)
{
	struct server_names others = {};

	return is_unconfigured(s) && is_here(servers_of(s)) &&
	       server_names_read(&others, SERVER_NAMES_DHTD_FILE, servers_of(s)) &&
	       others.count == 0;
}

void connect_tell_unjoined(struct session *s)
{
	if (!s->checked_joined && connect_is_unjoined(s))
		console_note(&s->console, CONNECT_UNJOINED);
	s->checked_joined = true;
}

void connect_heard(struct session *s, int error, size_t count)
{
	bool silent = error == DHT_ERR_TIMEOUT || error == DHT_ERR_UNREACHABLE;

	s->silence = silent && count >= SKIP_LEAST ? error : 0;
	s->silence_ms = clock_ms();
}

bool connect_is_lossy(const struct session *s)
{
	struct dht_trip trip;

	dht_last_trip(s->dht, &trip);
	return trip.tries > 1 && trip.round_trip_us > 0;
}

int connect_skips(const struct session *s)
{
	return s->silence && clock_ms() < s->silence_ms + SKIP_MS ? s->silence : 0;
}
