/* SPDX-License-Identifier: BSD-2-Clause */
/* dht join: points this machine at a cluster's servers, and lets it share folders. It runs no
 * server, so the cluster neither knows of it nor misses it. */
#include <sodium.h>
#include <stdlib.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "sys/clock.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "session/survey.h"
#include "setup/machine.h"
#include "setup/setup.h"

#define AGAIN_MS     250
#define NOTE_MS      1000
#define ENOUGH_KNOWN 3 /* live servers in the present settings that make new ones needless */
#define HINT_SILENT                                                                                \
	"check the firewalls (8470/udp) and clients.allow; if these servers were replaced, get a " \
	"new token or name one with -S; in an image, use --offline"

struct joining {
	struct setup setup;
	struct session *session;
	struct server_names given; /* those of -S and of the token */
	struct server_names known; /* those that this machine asks so far */
	struct survey survey;
	const struct survey_answer *cluster; /* a server of the token's cluster; NULL: not met */
};

/* They differ from dhtctl's, because dht has a --timeout of its own. */
static const struct opt options[] = {
	{"wait", 't', OPT_MS, "T",
		"how long to wait for the cluster" OPT_DEFAULT(SETUP_TIMEOUT_S, "s"),
		offsetof(struct setup_args, timeout_ms), 1, SETUP_TIMEOUT_MAX_MS, NULL},
	{"offline", 0, OPT_FLAG, NULL, "do not contact the cluster, for image builds",
		offsetof(struct setup_args, offline), 0, 0, NULL},
	{},
};

static void add_all(struct server_names *to, const struct server_names *from, size_t most)
{
	for (size_t i = 0; i < from->count && i < most; i++)
		server_names_add(to, from->names[i]);
}

/* Whether an earlier run has set this machine up with one of the given servers. */
static bool has_joined_before(const struct joining *j)
{
	struct server_names set = {};

	server_names_add(&set, j->setup.client.defaults.server);
	for (size_t i = 0; i < set.count; i++)
		if (server_names_has(&j->given, set.names[i]))
			return plan_client_is_ours(&j->setup);
	return false;
}

/* ---- Meeting the cluster ---- */

/* Says in `why` that no server of the token's cluster has answered. */
static void explain_absence(const struct joining *j, struct fault *why)
{
	char list[CONNECT_SERVER_TEXT];

	for (size_t i = 0; i < j->given.count; i++) {
		const struct survey_answer *a = survey_find(&j->survey, j->given.names[i]);

		if (a->error == 0)
			fault_set(why, EXIT_NO_ANSWER, "otherCluster", "get a new token",
				"%s is in the cluster '%s', and the token is for '%s'", a->server,
				a->info.name, j->setup.token.name);
	}
	server_names_format(&j->given, list, sizeof(list));
	fault_set(why, EXIT_NO_ANSWER, "notInTime", HINT_SILENT,
		j->given.count > 1 ? "none of %s answers" : "%s does not answer", list);
}

/* Looks for the cluster once. Sets j->cluster, or says in `why` what is missing. */
static void look_for_cluster(struct joining *j, struct fault *why)
{
	struct setup *s = &j->setup;
	const struct survey_answer *rival;

	if (s->args->share.count > 0 && plan_own_address(s, why) != 0)
		return;
	survey_run(&j->survey);
	j->cluster = survey_choose(&j->survey, &j->given, s->token.name, &rival);
	/* The token's servers may all be gone by now, but dht-share has found the new ones. */
	if (!j->cluster && !s->args->force && has_joined_before(j))
		j->cluster = survey_choose(&j->survey, &j->known, s->token.name, &rival);
	if (j->cluster && rival) {
		fault_set(why, EXIT_NO_ANSWER, "otherCluster", "get a new token",
			"%s and %s are in different clusters", j->cluster->server, rival->server);
		j->cluster = NULL;
	}
	if (!j->cluster)
		explain_absence(j, why);
}

/* A machine that is booting may not have its network yet, so this tries until the timeout. */
static int meet_cluster(struct joining *j)
{
	struct setup *s = &j->setup;
	uint64_t note_ms = clock_ms() + NOTE_MS, end_ms = clock_ms() + s->args->timeout_ms;
	char span[UNITS_TEXT_MAX];

	duration_format(s->args->timeout_ms, span);
	add_all(&j->survey.asked, &j->given, SERVER_NAMES_MAX);
	add_all(&j->survey.asked, &j->known, SERVER_NAMES_MAX);
	for (;;) {
		struct fault why = {};

		look_for_cluster(j, &why);
		if (setup_pause(s, j->cluster ? 0 : AGAIN_MS) != 0 || j->cluster)
			return s->fault->status;
		if (clock_left_ms(end_ms) == 0)
			return fault_set(s->fault, why.status, why.code, why.hint, "after %s: %s",
				span, why.message);
		if (clock_left_ms(note_ms) == 0) {
			console_note(s->console, "waiting up to %s: %s", span, why.message);
			note_ms = CLOCK_NEVER;
		}
	}
}

/* Tests whether the cluster wants a key for announcements, and takes that of client.ini. Nothing
 * is announced for that: a random hash is withdrawn. */
static int check_announcing(struct joining *j)
{
	struct session *session = j->session;
	struct dht_hash hash = {.len = 32};
	uint8_t status;

	randombytes_buf(hash.bytes, hash.len);
	session->settings.server = j->cluster->server;
	session->settings.key_file = j->setup.client.defaults.key_file;
	if (connect_open(session) != 0)
		return j->setup.fault->status;
	int err = dht_drop(session->dht, &hash, 1, NULL, &status);
	if (err == DHT_ERR_AUTH_NEEDED || err == DHT_ERR_AUTH_FAILED) {
		int exit_status = connect_fault(session, err);
		/* --key would not help, because the service has to sign too. */
		if (err == DHT_ERR_AUTH_NEEDED)
			fault_hint(j->setup.fault, "set key = FILE in client.ini");
		return exit_status;
	}
	if (err)
		setup_warn(&j->setup,
			"a test request to %s failed (%s), so other machines may not find the "
			"shared files: run 'dhtctl status' there",
			j->cluster->server, dht_strerror(err));
	return 0;
}

/* ---- The plan ---- */

/* The answer of the server that this machine's clients reach so far, or NULL. */
static const struct survey_answer *present_server(const struct joining *j)
{
	for (size_t i = 0; i < j->known.count; i++) {
		const struct survey_answer *a = survey_find(&j->survey, j->known.names[i]);

		if (a && a->error == 0)
			return a;
	}
	return NULL;
}

/* Whether the present settings lead to enough of the cluster's servers and to no other, and will
 * follow them. */
static bool knows_enough(const struct joining *j)
{
	size_t n = 0;

	for (size_t i = 0; i < j->known.count; i++) {
		const struct survey_answer *a = survey_find(&j->survey, j->known.names[i]);

		if (survey_agree(j->cluster, a))
			n++;
		else if (a && a->error == 0)
			return false;
	}
	return j->setup.client.defaults.discover == DISCOVER_YES &&
	       (n >= ENOUGH_KNOWN || n >= j->cluster->members.count);
}

static bool knows_named(const struct joining *j)
{
	struct server_names named = {};

	server_names_add(&named, j->session->flags.settings.server);
	for (size_t i = 0; i < named.count; i++)
		if (!server_names_has(&j->known, named.names[i]))
			return false;
	return true;
}

/* Keeps those of the servers that are set now which are in the cluster: they may be names, or this
 * machine's own server. */
static void keep_present(const struct joining *j, struct server_names *servers)
{
	struct server_names set = {};

	server_names_add(&set, j->setup.client.defaults.server);
	for (size_t i = 0; i < set.count; i++)
		if (survey_agree(j->cluster, survey_find(&j->survey, set.names[i])))
			server_names_add(servers, set.names[i]);
}

static int plan_servers(struct joining *j)
{
	struct setup *s = &j->setup;
	struct server_names servers = {};

	if (!j->cluster)
		return has_joined_before(j) && knows_named(j) ? 0
		                                              : plan_client(s, &j->given, false);
	const struct survey_answer *present = present_server(j);
	bool is_inside = survey_agree(present, j->cluster);
	if (is_inside && knows_enough(j) && knows_named(j))
		return 0;
	if (present && !is_inside && !s->args->force)
		return fault_set(s->fault, EXIT_BAD_CONFIG, "otherCluster", "--force replaces it",
			"%s points to %s, which is in another cluster", s->client.server_place,
			present->server);
	keep_present(j, &servers);
	server_names_add(&servers, j->session->flags.settings.server);
	/* The members' own addresses may be out of this machine's reach. */
	server_names_add(&servers, j->cluster->server);
	add_all(&servers, &j->cluster->members, TOKEN_SERVERS_MAX);
	return plan_client(s, &servers, is_inside || plan_client_is_ours(s));
}

static int plan_joining(struct joining *j)
{
	struct setup *s = &j->setup;
	char text[ADDR_TEXT_MAX];

	server_names_add(&j->given, j->session->flags.settings.server);
	for (size_t i = 0; i < s->token.server_count; i++) {
		token_client_address(&s->token, i, text);
		server_names_add(&j->given, text);
	}
	if (plan_read_client(s, &s->client) != 0 || plan_share(s) != 0 || plan_share_key(s) != 0 ||
		plan_follow(s) != 0)
		return s->fault->status;
	plan_known_servers(s, &j->known);
	if (!s->args->offline && meet_cluster(j) != 0)
		return s->fault->status;
	if (j->cluster && s->args->share.count > 0 && check_announcing(j) != 0)
		return s->fault->status;
	if (j->cluster && verify_token(s, &j->cluster->members) != 0)
		return s->fault->status;
	return plan_servers(j);
}

/* ---- The changes ---- */

/* dht-share runs even if nothing is shared, as it keeps the list of servers current. */
static int start_service(struct setup *s)
{
	struct unit *u = &s->share_unit;

	if (!machine_has_program("dht-share")) {
		setup_warn(s, "without the package dht-share, this machine does not learn of new "
			      "servers: run dht join again when they are replaced");
		return 0;
	}
	if (!setup_has_systemd()) {
		(void)changes_systemctl("enable", u->name, NULL);
		setup_warn(s,
			"systemd is not running, so dht-share was not started: until it is, "
			"nothing is shared%s",
			s->encrypts ? ", and dht fetch needs --key-file" : "");
		return 0;
	}
	/* Early in a boot, a start would wait for the network, and that for this command. */
	u->was_active = changes_systemctl("is-active", u->name, NULL);
	if (s->args->offline && !u->was_active)
		return changes_enable(s, u);
	return changes_start_share(s, true, false);
}

static int apply_joining(struct setup *s)
{
	if (changes_write(s) == 0 && start_service(s) == 0 && changes_follow(s) == 0)
		return 0;
	setup_pause(s, 0);
	changes_ignore_interrupts(s);
	changes_roll_back(s, NULL);
	return s->fault->status;
}

static int show_joined(struct joining *j)
{
	struct setup *s = &j->setup;
	const struct server_names *servers = j->cluster ? &j->cluster->members : &j->given;
	char network[PREFIX_TEXT_MAX], list[CONNECT_SERVER_TEXT];
	json_t *names = json_array();

	prefix_format(&s->token.network, network);
	server_names_format(servers, list, sizeof(list));
	for (size_t i = 0; i < servers->count; i++)
		json_array_append_new(names, json_string(servers->names[i]));
	setup_report(s);
	if (!console_json(s->console)) {
		console_line(s->console,
			j->cluster ? "This machine uses the cluster of %s."
				   : "This machine will ask %s. They were not contacted.",
			list);
		if (s->args->share.count > 0 && !s->args->offline)
			console_line(s->console, "A firewall has to let %s in at %s.", network,
				plan_share_ports(s));
	}
	return render_document(s->console,
		json_pack("{s:o, s:b, s:s, s:O, s:O, s:O}", "servers", names, "contacted",
			j->cluster != NULL, "network", network, "written", s->written, "kept",
			s->kept, "warnings", s->warnings),
		EXIT_DONE);
}

static void join_cluster(struct joining *j)
{
	struct setup *s = &j->setup;

	if (plan_joining(j) != 0 || setup_change(s, apply_joining) != 0)
		return;
	if (!s->token.for_client)
		setup_warn(s, "this token holds the cluster's key, which was not stored: 'dhtctl "
			      "token --client' prints one without it");
	verify_settings(s);
	if (j->cluster)
		verify_fetching(s, &j->cluster->members);
	show_joined(j);
}

static int join_run(const struct invocation *v)
{
	struct session *session = v->context;
	struct fault *f = &session->console.fault;
	struct joining *j = calloc(1, sizeof(*j));

	if (!j)
		return fault_no_memory(f);
	j->session = session;
	j->setup = (struct setup){.console = &session->console, .args = v->args, .joins = true};
	if (session_no_base(session, "dht join") == 0 &&
		setup_read_token(v->argc, v->argv, "dhtctl token --client", &j->setup.token, f) ==
			0) {
		if (setup_begin(&j->setup) == 0)
			join_cluster(j);
		setup_end(&j->setup);
	}
	session->settings.server = session->settings.key_file = NULL; /* they may point into j */
	free(j);
	return f->status;
}

const struct subcommand cmd_join_client = {
	.name = "join",
	.operands = "[TOKEN]",
	.operands_max = 1,
	.summary = "configure this machine to use a cluster",
	.brief = "set up this machine",
	.notes = "TOKEN is from 'dhtctl token --client' on a server. Without it, or with -, it is\n"
		 "read from standard input. The machine runs no server, and can leave any time.\n"
		 "If the token has a share key, it is stored and all transfers are encrypted.\n"
		 "-S adds servers to those of the token, for example a stable DNS name.\n"
		 "A second run changes nothing, and a failure leaves the machine as it was.",
	.example = "ssh root@192.0.2.11 dhtctl token --client | dht join --share /srv/models",
	.options = {setup_options, options},
	.args_size = sizeof(struct setup_args),
	.defaults = &setup_defaults,
	.run = join_run,
};
