/* SPDX-License-Identifier: BSD-2-Clause */
/* dht progress: shows each machine that has a file or a list, fetches it, or follows a
 * channel. Without an argument, it lists the channels. */
#include <poll.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/channel_table.h"
#include "share/commands.h"
#include "share/known.h"
#include "share/channel/fleet.h"
#include "share/channel/history_fetch.h"
#include "share/peer_settings.h"
#include "share/progress_table.h"
#include "share/publish/advice.h"
#include "sys/clock.h"
#include "session/connect.h"

struct progress_args {
	bool once, watch;
	uint32_t expected;
	const char *key_file;
	struct opt_texts neighbours;
};

static const struct opt options[] = {
	{"once", 0, OPT_FLAG, NULL, "print the table once, even on a terminal",
		offsetof(struct progress_args, once), 0, 0, NULL},
	{"watch", 0, OPT_FLAG, NULL, "print the table every second until interrupted",
		offsetof(struct progress_args, watch), 0, 0, NULL},
	{"expect", 0, OPT_NUMBER, "N", "fail unless N machines are complete",
		offsetof(struct progress_args, expected), 1, INT32_MAX, NULL},
	NEIGHBOURS_OPTION(struct progress_args),
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share is not running",
		offsetof(struct progress_args, key_file), 0, 0, NULL},
	{},
};

static bool is_running(const struct rollout *found)
{
	for (size_t i = 0; i < found->count; i++)
		if (report_is_running(&found->machines[i].report))
			return true;
	return false;
}

/* What the user asks about. */
struct subject {
	bool is_channel;
	struct channel channel;
	struct dht_hash hash;
	bool is_short_list; /* the hash has yet to be found */
	struct neighbours near;
	struct fleet fleet; /* for a hash, only its followers are used */
};

/* Asks the machines anew, and returns the document for them. After an error, returns NULL. */
static json_t *collect(struct session *s, struct subject *what, bool may_be_empty)
{
	struct fleet *fleet = &what->fleet;
	char text[HASH_TEXT_MAX];

	fleet_fini(fleet);
	int err = what->is_channel
	                  ? fleet_poll(fleet, FLEET_LISTEN)
	                  : rollout_collect(&fleet->followers, s->dht, &what->hash, &what->near);
	dht_hash_format(&what->hash, text);
	if (err != 0)
		connect_fault(s, err);
	else if (fleet->followers.count == 0 &&
		 channel_state_goal(&fleet->view.state)->sequence == 0 && !may_be_empty)
		fault_set(&s->console.fault, EXIT_NOT_FOUND, "nobody", NULL, "nobody has %s, or %s",
			what->is_channel ? what->channel.text : text,
			what->is_channel ? "follows it" : "is fetching it");
	if (s->console.fault.status != 0)
		return NULL;
	if (!what->is_channel)
		return json_pack("{s:s}", "hash", text);
	json_t *document = progress_table_channel(&what->channel, &fleet->view.state.record);
	if (channel_state_is_staged(&fleet->view.state))
		json_object_set_new(
			document, "trial", progress_table_channel(NULL, &fleet->view.state.staged));
	return document;
}

/* A revert does not say which release it leaves, so that takes the history. */
static struct way_out find_ways(const struct subject *what)
{
	struct history_fetch fetch = {&what->channel, .near = &what->near};
	const struct way_out ways = way_out_of_fleet(&what->fleet.view, &fetch.history);

	if (ways.back.sequence != 0)
		return ways;
	(void)history_fetch_from(&fetch, what->fleet.dht, &what->fleet.view);
	return way_out_of_fleet(&what->fleet.view, &fetch.history);
}

static void tell_staged(const struct console *c, const struct subject *what)
{
	const struct channel_state *s = &what->fleet.view.state;

	console_note(c,
		"release %u%s has reached only the machines whose turn has come. If its dht "
		"publish has ended, as after --stop-after, the fleet stays so.",
		s->staged.sequence, record_is_rollback(&s->staged) ? ", which leads back," : "");
	advice_tell_commands(c,
		&(struct advice){what->channel.text, .options = " --batch 1 --wait 30m"},
		find_ways(what));
}

/* Shows the machines, and again while `given` asks for that. Returns the exit status. */
static int show_rounds(struct session *s, const struct progress_args *given, struct subject *what)
{
	struct console *c = &s->console;
	const struct rollout *found = &what->fleet.followers;
	struct progress_table table = {c, what->is_channel ? &what->fleet.view.state : NULL,
		.has_names = what->is_channel,
		.is_live = progress_table_is_used(c) && isatty(STDOUT_FILENO) && !given->once,
		.is_stream = given->watch};

	for (bool goes_on = true; goes_on;) {
		uint64_t next_ms = clock_ms() + REPORT_MS;
		json_t *document = collect(s, what, given->watch);
		if (c->fault.status != 0)
			return c->fault.status;
		goes_on = given->watch || (table.is_live && is_running(found));
		int status = progress_table_show(&table, document, found, goes_on);
		if (status != EXIT_DONE)
			return status;
		if (goes_on)
			poll(NULL, 0, clock_left_ms(next_ms));
	}
	if (channel_state_is_staged(&what->fleet.view.state))
		tell_staged(c, what);
	size_t complete = rollout_count(found, REPORT_COMPLETE);
	if (complete >= given->expected)
		return EXIT_DONE;
	console_note(c, "only %zu of %u expected machines are complete", complete, given->expected);
	return EXIT_PARTIAL;
}

/* A name is too short to be a SHA-256 in hexadecimal, but it may be one in another notation. */
static int parse_name(const char *text, struct subject *what, struct session *s)
{
	struct console *c = &s->console;
	struct known known;

	if (fetch_parse_hash(text, &what->hash, &(struct fault){}) == 0)
		return 0;
	known_load(&known, ".");
	/* Another user must not be able to hide a list by a channel that is named like its digits.
	 */
	what->is_short_list = known_is_short_list(text) &&
	                      known_count(&known, text, CHANNEL_OWN, &what->channel) == 0;
	if (what->is_short_list)
		return 0;
	if (known_widen(&known, text, s, &what->near) != 0)
		return c->fault.status;
	what->is_channel = known_count(&known, text, 0, &what->channel) > 0;
	if (what->is_channel)
		return known_parse(&what->channel, text, &known, CHANNEL_OWN, c);
	known_tell(&known, c);
	(void)fetch_parse_hash(text, &what->hash, &c->fault);
	fault_hint(&c->fault,
		"this machine knows no channel of that name either, so give NAME@KEY, "
		"sha256:... or 64 hexadecimal digits");
	return c->fault.status;
}

static int parse_subject(const char *text, struct subject *what, struct session *s)
{
	if (channel_is_name(text))
		return parse_name(text, what, s);
	what->is_channel = channel_is_meant(text) && dht_hash_parse(text, &what->hash) != 0;
	if (what->is_channel)
		return channel_parse(&what->channel, text, &s->console.fault);
	return fetch_parse_hash(text, &what->hash, &s->console.fault);
}

static int progress_run(const struct invocation *v)
{
	const struct progress_args *given = v->args;
	struct session *s = v->context;
	struct fault *f = &s->console.fault;
	struct subject what = {};

	s->only_looks_up = true;
	/* An empty variable must not turn a script's check into a list, which succeeds. */
	if (v->argc == 0 ? given->expected || given->watch : !*v->argv[0])
		return fault_set(f, EXIT_USAGE, v->argc == 0 ? "usage" : "notAHash",
			CHANNEL_EMPTY_HINT, "no channel and no hash is given");
	if (given->watch && (given->once || given->expected))
		return fault_set(f, EXIT_USAGE, "usage", NULL, "%s cannot be combined with --watch",
			given->once ? "--once" : "--expect");
	if (session_no_base(s, "dht progress") != 0 ||
		neighbours_parse(&what.near, &given->neighbours, f) != 0 ||
		peer_settings_apply(given->key_file, &s->console) != 0 || connect_open(s) != 0)
		return f->status;
	neighbours_default(&what.near);
	what.fleet = (struct fleet){
		s->dht, &what.channel, .near = &what.near, .awaits_peers = given->expected > 0};
	connect_learn(s);
	if (v->argc == 0)
		return channel_table_show(s, &what.near);
	if (parse_subject(v->argv[0], &what, s) != 0)
		return f->status;
	if (what.is_short_list && known_find_list(s, &what.near, NULL, v->argv[0], &what.hash) != 0)
		return f->status;
	int status = show_rounds(s, given, &what);
	fleet_fini(&what.fleet);
	return status;
}

const struct subcommand cmd_progress = {
	.name = "progress",
	.operands = "[HASH|CHANNEL]",
	.operands_max = 1,
	.summary = "show each machine's progress with a file, list or channel",
	.notes = "Without an argument, it lists the fleet's channels.\n"
		 "On a terminal, the table is redrawn until no machine is fetching.\n"
		 "For a list, pass the hash that 'dht index' printed.\n"
		 "Exit status: 0 shown, 5 nobody has it or is fetching it, 7 fewer than expected.",
	.options = {options},
	.args_size = sizeof(struct progress_args),
	.example = "dht progress sha256:$sum",
	.run = progress_run,
};
