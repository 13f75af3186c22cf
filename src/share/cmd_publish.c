/* SPDX-License-Identifier: BSD-2-Clause */
/* dht publish: signs the next release of a channel, and waits until the followers have it. */
#include <sodium.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "share/commands.h"
#include "share/known.h"
#include "share/peer_settings.h"
#include "share/publish/publication.h"
#include "cli/render.h"
#include "cli/text.h"
#include "session/connect.h"

#define WAIT_MAX_MS (30U * 86400 * 1000)
#define ONE_SOURCE  "give a name, and either a folder, --list, --rollback, --continue or --abort"

static const char *const ignore_choices[] = {"unreachable", NULL};

static const struct opt options[] = {
	{"list", 0, OPT_TEXT, "HASH", "publish this list instead of a folder",
		offsetof(struct publish_args, list), 0, 0, NULL},
	{"rollback", 0, OPT_FLAG, NULL, "roll back to the previous release",
		offsetof(struct publish_args, rolls_back), 0, 0, NULL},
	{"to", 0, OPT_TEXT, "N", "with --rollback: restore this number or label",
		offsetof(struct publish_args, to), 0, 0, NULL},
	{"continue", 0, OPT_TEXT, "N", "continue unfinished release N, a number or label",
		offsetof(struct publish_args, continued), 0, 0, NULL},
	{"abort", 0, OPT_TEXT, "N", "revert unfinished release N, a number or label",
		offsetof(struct publish_args, aborted), 0, 0, NULL},
	{"label", 0, OPT_TEXT, "TEXT", "name the release by its version or commit",
		offsetof(struct publish_args, label), 0, 0, NULL},
	{"signers", 0, OPT_TEXT, "FILE", "set the other keys that may publish",
		offsetof(struct publish_args, signers), 0, 0, NULL},
	{"first", 0, OPT_FLAG, NULL, "start at release 1 if the channel is new",
		offsetof(struct publish_args, is_first), 0, 0, NULL},
	{"wait", 0, OPT_MS, "T", "wait up to T until all followers have switched",
		offsetof(struct publish_args, wait_ms), 1, WAIT_MAX_MS, NULL},
	{"batch", 0, OPT_TEXT, "N", "with --wait: switch one, then N or N% at a time",
		offsetof(struct publish_args, batch), 0, 0, NULL},
	{"stop-after", 0, OPT_TEXT, "N", "with --batch: all download, but only N switch",
		offsetof(struct publish_args, stop_after), 0, 0, NULL},
	{"expect", 0, OPT_NUMBER, "N",
		"with --wait: require at least N followers" OPT_DEFAULT(VERDICT_EXPECTED, ""),
		offsetof(struct publish_args, expected), 1, INT32_MAX, NULL},
	{"ignore", 0, OPT_TEXTS, "NETWORK", "do not wait for this network, or 'unreachable'",
		offsetof(struct publish_args, ignored), 0, 0, ignore_choices},
	{"signing-key", 0, OPT_TEXT, "FILE",
		"the key (~/" PROFILE_USER_FOLDER "/dht/" SIGNING_KEY_NAME ")",
		offsetof(struct publish_args, signing_key), 0, 0, NULL},
	{"print-channel", 0, OPT_FLAG, NULL, "only print NAME@KEY; this needs no server",
		offsetof(struct publish_args, prints_channel), 0, 0, NULL},
	{"print-key", 0, OPT_FLAG, NULL, "only print signer NAME's line for --signers",
		offsetof(struct publish_args, prints_key), 0, 0, NULL},
	NEIGHBOURS_OPTION(struct publish_args),
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share is not running",
		offsetof(struct publish_args, key_file), 0, 0, NULL},
	{},
};

static bool parse_batch(const char *text, struct batch *b)
{
	size_t digits = strspn(text, "0123456789");
	char copy[12];
	uint64_t number;

	b->is_percent = strcmp(text + digits, "%") == 0;
	snprintf(copy, sizeof(copy), "%.*s", (int)digits, text);
	if ((text[digits] && !b->is_percent) ||
		!text_parse_number(copy, b->is_percent ? 100 : INT32_MAX, &number))
		return false;
	b->number = (uint32_t)number;
	return number > 0;
}

/* dht progress prints a machine with its port. */
static bool parse_ignored(const char *text, struct prefix *out)
{
	char ip[IP_TEXT_MAX];
	struct addr at;

	if (addr_parse(text, 0, &at) != 0)
		return prefix_parse(text, out) == 0;
	ip_format(&at.ip, ip);
	return prefix_parse(ip, out) == 0;
}

/* Sets *sequence, unless the text is a label. */
static int parse_release(
	struct publication *p, const char *option, const char *text, uint32_t *sequence)
{
	uint64_t number;

	if (!text || label_is_text(text))
		return 0;
	if (!text_parse_number(text, RECORD_SEQUENCE_MAX, &number) || number == 0)
		return fault_set(p->fault, EXIT_USAGE, "usage",
			"give a number or a label from dht releases",
			"'%.200s' is not a value for %s", text, option);
	*sequence = (uint32_t)number;
	return 0;
}

static int check_named(struct publication *p)
{
	const struct publish_args *given = p->given;
	const char *option = given->aborted ? "--abort" : "--continue";

	p->named = given->aborted ? given->aborted : given->continued;
	if (!p->named)
		return 0;
	p->name = (struct plan_name){
		.label = label_is_text(p->named) ? p->named : NULL, .aborts = given->aborted};
	if (given->label || given->is_first)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"%s cannot be combined with %s", given->label ? "--label" : "--first",
			option);
	return parse_release(p, option, p->named, &p->name.sequence);
}

static int check_names(struct publication *p)
{
	const struct publish_args *given = p->given;

	if (given->label && given->rolls_back)
		return fault_set(p->fault, EXIT_USAGE, "usage",
			"to choose a release, use --rollback --to LABEL",
			"--label cannot be combined with --rollback");
	if (given->label && !label_is_text(given->label))
		return fault_set(p->fault, EXIT_USAGE, "usage",
			"give up to 64 letters, digits or ._+- without a leading -, and no number "
			"that a release could have: write build-42 or g1234567",
			"'%.200s' is not a value for --label", given->label);
	if (given->to && !given->rolls_back)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL, "--to needs --rollback");
	return parse_release(p, "--to", given->to, &p->to);
}

static int check_batches(struct publication *p)
{
	const struct publish_args *given = p->given;
	struct batch *b = &p->lead.batch;
	uint64_t number;

	if (given->batch && !parse_batch(given->batch, b))
		return fault_set(p->fault, EXIT_USAGE, "usage",
			"give a number of machines, or 1% to 100%",
			"'%.200s' is not a value for --batch", given->batch);
	if (!given->stop_after)
		return 0;
	if (given->rolls_back || given->aborted)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"--stop-after cannot be combined with %s",
			given->aborted ? "--abort" : "--rollback");
	if (!given->batch)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"--stop-after needs --batch and --wait");
	if (!text_parse_number(given->stop_after, INT32_MAX, &number))
		return fault_set(p->fault, EXIT_USAGE, "usage", "give a number of machines, or 0",
			"'%.200s' is not a value for --stop-after", given->stop_after);
	b->stops = true;
	b->stop_after = (uint32_t)number;
	return 0;
}

/* A script that gives these expects a release, and must not get status 0 without one. */
static bool asks_for_release(const struct publish_args *given)
{
	return given->list || given->rolls_back || given->continued || given->aborted ||
	       given->label || given->is_first || given->wait_ms || given->signers;
}

static bool only_prints(const struct publish_args *given)
{
	return given->prints_channel || given->prints_key;
}

static int check_printing(struct publication *p, const struct invocation *v)
{
	const char *option = p->given->prints_key ? "--print-key" : "--print-channel";

	if (v->argc > 1 || asks_for_release(p->given)) {
		fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"%s publishes nothing, so it takes no folder, and no option for a release",
			option);
		fault_hint(p->fault, "dht publish NAME %s [--signing-key FILE]", option);
	} else if (p->given->prints_key && !grant_is_name(v->argv[0])) {
		fault_set(p->fault, EXIT_USAGE, "usage",
			"use up to 31 letters, digits and . _ -, other than '" GRANT_OWNER "'",
			"'%.200s' cannot be the name of a signer", v->argv[0]);
	}
	return p->fault->status;
}

static int check_signers(struct publication *p, const struct invocation *v)
{
	const struct publish_args *given = p->given;

	p->request.opens_term = true;
	if (v->argc > 1 || given->continued || given->aborted || given->batch || given->label ||
		given->is_first)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"--signers takes no folder, --continue, --abort, --batch, --label or "
			"--first");
	if (given->rolls_back && !given->to)
		return fault_set(p->fault, EXIT_USAGE, "usage",
			"add --to N, with N from dht releases",
			"with --signers, --rollback needs --to, because a removed key may have "
			"chosen the previous release");
	return 0;
}

static int check_args(struct publication *p, const struct invocation *v)
{
	const struct publish_args *given = p->given;
	const struct index_args *index = &given->index;
	bool indexes = index->excludes.count > 0 || index->follows || index->to || index->verifies;

	if (v->argc == 0 && given->prints_key)
		return fault_set(p->fault, EXIT_USAGE, "usage", "dht publish NAME --print-key",
			"--print-key needs a name for you or your job");
	if (v->argc == 0 || (v->argc == 1 && strchr(v->argv[0], '/')))
		return channel_missing("usage", p->fault);
	if (!*v->argv[0])
		return channel_missing("badChannel", p->fault);
	if ((only_prints(given) && check_printing(p, v) != 0) ||
		(given->signers && check_signers(p, v) != 0))
		return p->fault->status;
	if (v->argc > 1 && given->rolls_back)
		return fault_set(p->fault, EXIT_USAGE, "usage",
			"to choose a release, use --rollback --to N", ONE_SOURCE);
	int options_for_files = (given->list != NULL) + given->rolls_back +
	                        (given->continued != NULL) + (given->aborted != NULL);
	bool keeps_files = given->signers && options_for_files == 0;
	if ((v->argc > 1) + options_for_files != 1 && !only_prints(given) && !keeps_files)
		return fault_set(p->fault, EXIT_USAGE, "usage",
			v->argc == 1 && options_for_files == 0
				? "dht publish NAME FOLDER; " CHANNEL_EMPTY_HINT
				: "dht publish NAME FOLDER",
			ONE_SOURCE);
	p->folder = v->argc > 1 ? v->argv[1] : NULL;
	if (indexes && !p->folder)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"--exclude, --follow, --save and --verify work only with a folder");
	if ((given->expected || given->batch) && !given->wait_ms)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL, "%s needs --wait",
			given->batch ? "--batch" : "--expect");
	p->request.is_rollback = given->rolls_back;
	if (check_named(p) != 0 || check_names(p) != 0 || check_batches(p) != 0)
		return p->fault->status;
	for (size_t i = 0; i < given->ignored.count; i++)
		if (strcmp(given->ignored.items[i], "unreachable") == 0)
			p->fleet.view.question.ignores_unreachable = true;
		else if (!parse_ignored(
				 given->ignored.items[i], &p->ignored.networks[p->ignored.count++]))
			return fault_set(p->fault, EXIT_USAGE, "usage",
				"give an address, a network such as 192.0.2.0/24, or 'unreachable'",
				"'%.200s' is not a value for --ignore", given->ignored.items[i]);
	if (given->list && !known_is_short_list(given->list) &&
		fetch_parse_hash(given->list, &p->list, p->fault) != 0)
		return p->fault->status;
	return neighbours_parse(&p->near, &given->neighbours, p->fault);
}

/* With NAME@KEY, a key that is missing or wrong is an error, and not the start of a new channel. */
static int find_channel(struct publication *p, const char *name)
{
	struct console *c = &p->session->console;
	const char *path = p->given->signing_key;

	p->was_named_whole = strchr(name, '@') != NULL;
	if (p->was_named_whole) {
		if (channel_parse(&p->channel, name, p->fault) != 0 ||
			signing_key_load(&p->key, path, c) != 0)
			return p->fault->status;
		/* Only the fleet knows whether another key is a signer's. */
		if (!p->given->prints_channel || publication_is_by_owner(p))
			return 0;
		return fault_set(p->fault, EXIT_NOT_PERMITTED, "otherKey",
			"--signing-key names another", "the signing key is not that of %s",
			p->channel.text);
	}
	p->is_key_new = !publication_needs_release(p) && signing_key_is_missing(path);
	if (signing_key_draw(&p->key, c) != 0 ||
		channel_make(&p->channel, name, p->key.public_key, p->fault) != 0)
		return p->fault->status;
	if (p->is_key_new)
		return only_prints(p->given) ? 0 : publication_check_namesake(p);
	if (signing_key_load(&p->key, path, c) != 0)
		return p->fault->status;
	return channel_make(&p->channel, name, p->key.public_key, p->fault);
}

/* Standard input may be redirected from a file. */
static void warn_of_shared_key(const struct publication *p)
{
	char own[PATH_MAX];
	const char *path = signing_key_path(p->given->signing_key, own);
	bool is_input = path && strcmp(path, "-") == 0;

	if (path && peer_settings_shares(is_input ? "/dev/stdin" : path))
		console_warn(&p->session->console,
			"warning: the signing key %s is in a shared folder, where other machines "
			"can "
			"fetch it: move it out, and see dht-security(7) for a stolen key",
			is_input ? "on standard input" : path);
}

/* If another command has made the key meanwhile, the channel is that of its key. */
static int print_channel(struct publication *p, const char *name)
{
	struct console *c = &p->session->console;

	if (p->is_key_new &&
		(signing_key_save(&p->key, p->given->signing_key, NULL, c) != 0 ||
			channel_make(&p->channel, name, p->key.public_key, p->fault) != 0))
		return p->fault->status;
	warn_of_shared_key(p);
	if (!console_json(c))
		console_line(c, "%s", p->channel.text);
	const char *field = p->given->prints_key ? "signer" : "channel";
	return render_document(c, json_pack("{s:s}", field, p->channel.text), EXIT_DONE);
}

static void tell_published(const struct publication *p)
{
	const struct console *c = &p->session->console;
	const struct plan *plan = &p->lead.plan;
	char list[HASH_TEXT_MAX];

	dht_hash_format(&p->list, list);
	if (!console_json(c))
		console_line(c, "%s", p->channel.text);
	fflush(c->out);
	if (plan->is_new)
		console_note(c, "published release %u (file list %s)%s", plan->record.sequence,
			list, plan->record.is_staged ? ", in batches" : "");
	else
		console_note(c, "release %u has these files already (file list %s)%s",
			plan->record.sequence, list,
			plan->record.is_staged ? ": continuing its batches" : "");
	if (plan->step == PLAN_STAGE && !p->given->stop_after)
		advice_tell(c, &p->advice, "to continue after an interruption", "--continue",
			plan->record.sequence);
	if (plan->step == PLAN_STAGE_REVERT)
		console_note(c, "release %u leads back: only machines with other files switch",
			plan->record.sequence);
	if (p->fleet.followers.count == 0 && p->ignored.count == 0)
		console_note(
			c, "on each machine, run: dht follow %s FOLDER --service", p->channel.text);
	else if (!p->given->wait_ms)
		console_note(c, "to watch it arrive, run: dht progress %s", p->channel.text);
}

static int publish_and_tell(struct publication *p)
{
	struct console *c = &p->session->console;

	warn_of_shared_key(p);
	if (p->given->list && known_is_short_list(p->given->list) &&
		known_find_list(p->session, &p->near, &p->channel, p->given->list, &p->list) != 0)
		return p->fault->status;
	if (publication_begin(p) != 0)
		return p->fault->status;
	tell_published(p);
	if (p->given->wait_ms)
		return publication_await(p);
	publication_tell_needed(p);
	publication_tell_undo(p);
	return render_document(c, publication_document(p), EXIT_DONE);
}

/* The commands that a failure suggests must reach the fleet as this one does. */
static void prepare_advice(struct publication *p, const char *name)
{
	const struct publish_args *given = p->given;
	const struct flags *flags = &p->session->flags;
	struct advice *a = &p->advice;
	char wait[UNITS_TEXT_MAX], expected[12];

	a->name = name;
	duration_format(given->wait_ms, wait);
	sprintf(expected, "%u", given->expected);
	advice_add_option(a, "--batch", given->batch);
	advice_add_option(a, "--expect", given->expected ? expected : NULL);
	advice_add_option(a, "--wait", given->wait_ms ? wait : NULL);
	advice_add_option(a, "--signing-key", given->signing_key);
	advice_add_option(a, "--key-file", given->key_file);
	advice_add_option(a, "--server", flags->settings.server);
	advice_add_option(a, "--profile", flags->profile);
	advice_add_option(a, "--key", flags->settings.key_file);
	for (size_t i = 0; i < given->neighbours.count; i++)
		advice_add_option(a, "--neighbours", given->neighbours.items[i]);
	for (size_t i = 0; i < given->ignored.count; i++)
		advice_add_option(a, "--ignore", given->ignored.items[i]);
}

static int connect_and_publish(struct publication *p, const char *name)
{
	struct session *s = p->session;

	if (peer_settings_apply(p->given->key_file, &s->console) != 0 || connect_open(s) != 0)
		return p->fault->status;
	prepare_advice(p, name);
	neighbours_default(&p->near);
	p->fleet.dht = s->dht;
	connect_learn(s);
	connect_tell_unjoined(s);
	int status = publish_and_tell(p);
	fleet_fini(&p->fleet);
	sums_free(&p->sums);
	return status;
}

static int publish_run(const struct invocation *v)
{
	struct session *s = v->context;
	struct publication p = {s, &s->console.fault, .given = v->args};
	int status;

	p.fleet = (struct fleet){NULL, &p.channel, &p.near, &p.ignored, .is_in_hurry = true,
		.awaits_peers = true, .view.question.expected = p.given->expected};
	p.lead.wait_ms = p.given->wait_ms;
	if (session_no_base(s, "dht publish") != 0 || check_args(&p, v) != 0 ||
		find_channel(&p, v->argv[0]) != 0 ||
		(p.given->signers && publication_read_signers(&p) != 0))
		status = p.fault->status;
	else if (only_prints(p.given))
		status = print_channel(&p, v->argv[0]);
	else
		status = connect_and_publish(&p, v->argv[0]);
	sodium_memzero(&p.key, sizeof(p.key));
	return status;
}

const struct subcommand cmd_publish = {
	.name = "publish",
	.operands = "NAME [FOLDER]",
	.operands_max = 2,
	.summary = "make a folder the next release of a channel",
	.notes = "Prints the channel's full name, NAME@KEY, for 'dht follow'. It is not a secret.\n"
		 "Exit status with --wait: 0 all followers switched, 7 some did not in time.\n"
		 "With --batch, the first failure aborts and reverts the release.\n"
		 "With --stop-after, the status is 0 when the release is held.\n"
		 "--continue and --abort exit with 5 if a later release replaced the named one.",
	.options = {options, index_options},
	.args_size = sizeof(struct publish_args),
	.example = "dht publish llama /srv/models/next --wait 10m",
	.run = publish_run,
};
