/* SPDX-License-Identifier: BSD-2-Clause */
/* dht publish: signs the next release of a channel, and waits until the followers have it. */
#include <curl/curl.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "share/commands.h"
#include "share/fetch/list.h"
#include "share/follow/roll_call.h"
#include "share/follow/presence.h"
#include "share/follow/signing_key.h"
#include "share/key_choice.h"
#include "share/progress_table.h"
#include "sys/clock.h"
#include "tools/session/index.h"
#include "tools/session/connect.h"
#include "tools/session/sharer.h"

#define WAIT_MAX_MS (30U * 86400 * 1000)
#define LIST_MS     5000 /* for a list that has just been written to be announced */
#define ROUND_MS    200  /* between two rounds of a verdict, */
#define MACHINE_MS  5    /* and for each machine that is not done */

struct publish_args {
	struct index_args index; /* first, for index_options */
	const char *list, *signing_key, *key_file;
	bool rolls_back;
	uint32_t wait_ms, expected;
	struct opt_texts ignored, neighbours;
};

static const struct opt options[] = {
	{"list", 0, OPT_TEXT, "HASH", "publish this list, in place of a folder",
		offsetof(struct publish_args, list), 0, 0, NULL},
	{"rollback", 0, OPT_FLAG, NULL, "publish the list of the release before",
		offsetof(struct publish_args, rolls_back), 0, 0, NULL},
	{"wait", 0, OPT_MS, "T", "wait up to T until all followers have switched",
		offsetof(struct publish_args, wait_ms), 1, WAIT_MAX_MS, NULL},
	{"expect", 0, OPT_NUMBER, "N", "with --wait: demand N followers at least (1)",
		offsetof(struct publish_args, expected), 1, INT32_MAX, NULL},
	{"ignore", 0, OPT_TEXTS, "NETWORK", "do not wait for this address or network",
		offsetof(struct publish_args, ignored), 0, 0, NULL},
	{"signing-key", 0, OPT_TEXT, "FILE", "sign with it (~/.config/dht/signing.key)",
		offsetof(struct publish_args, signing_key), 0, 0, NULL},
	{"neighbours", 0, OPT_TEXTS, "NETWORK", "networks to ask (private and attached)",
		offsetof(struct publish_args, neighbours), 0, 0, NULL},
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share does not run here",
		offsetof(struct publish_args, key_file), 0, 0, NULL},
	{0},
};

struct publication {
	struct session *session;
	struct fault *fault;
	const struct publish_args *given;
	const char *folder; /* NULL: --list or --rollback */
	struct signing_key key;
	struct channel channel;
	struct neighbours near, ignored;
	struct roll_call roll_call;
	struct dht_hash list;
	struct record record;
	bool is_new; /* the channel's newest release had another list */
};

/* ---- The list ---- */

/* A release that lacks files by accident would reach every machine, so that is an error here. */
static int check_contents(struct publication *p, const struct index_result *r)
{
	if (r->left_out > 0)
		return fault_set(p->fault, EXIT_FAILED, "leftOut", "use --follow or --exclude",
			"nothing is published, because the release would lack some names");
	if (r->is_withheld)
		return fault_set(p->fault, EXIT_FAILED, "withheld", NULL,
			"nothing is published, because dht share cannot offer all files");
	if (r->files == 0)
		return fault_set(p->fault, EXIT_FAILED, "empty", NULL,
			"nothing is published, because %s has no file", p->folder);
	for (const struct sums_entry *e = r->sums.entries; e < r->sums.entries + r->sums.count; e++)
		if (sums_is_file(e) && signing_key_is_file(&p->key, e->size, e->sha256))
			return fault_set(p->fault, EXIT_FAILED, "secret",
				"move it out of the shared folder",
				"nothing is published, because %s is the signing key", e->name);
	return 0;
}

static int index_folder(struct publication *p)
{
	struct index_args given = p->given->index;
	char to[PATH_MAX + sizeof(SUMS_PUBLISHED)];
	struct index_result r;

	snprintf(to, sizeof(to), "%s/" SUMS_PUBLISHED, p->folder);
	given.to = given.to ? given.to : to;
	given.is_release = true;
	/* dht share has to read the list, which is as private as its files in any case. */
	umask(0022);
	if (index_write(&p->session->console, &given, p->folder, &r) == 0)
		check_contents(p, &r);
	p->list = r.hash;
	sums_free(&r.sums);
	return p->fault->status;
}

/* Only a dry run, into no folder: it gets the list, and refuses a file that is none. */
static int read_list(struct publication *p)
{
	struct console *c = &p->session->console;
	FILE *out = c->out, *nowhere = fopen("/dev/null", "we");

	if (!nowhere)
		return connect_fault(p->session, DHT_ERR_SYSTEM);
	c->out = nowhere;
	list_fetch(p->session, &(struct list_conf){.hash = &p->list,
				       .folder = "/nonexistent",
				       .near = &p->near,
				       .is_dry = true});
	c->out = out;
	fclose(nowhere);
	if (p->fault->status != 0)
		fault_hint(p->fault, "nothing is published");
	return p->fault->status;
}

/* A dht share that has the list may be busy with a large file, and announce it later. */
static int check_list(struct publication *p)
{
	char text[HASH_TEXT_MAX];

	if (p->folder && sharer_offers(p->given->index.to ? p->given->index.to : p->folder))
		return 0;
	int err = dht_want(p->session->dht, &p->list, 1, LIST_MS, NULL, NULL);
	dht_hash_format(&p->list, text);
	if (err == DHT_ERR_TIMEOUT && p->given->rolls_back)
		console_warn(&p->session->console,
			"nobody shares that release any more: only followers that have kept it can "
			"go back");
	else if (err == DHT_ERR_TIMEOUT)
		return fault_set(p->fault, EXIT_NOT_FOUND, "nobody",
			"its folder has to be in a shared one",
			"nothing is published, because nobody has the list %s", text);
	else if (err != 0)
		return connect_fault(p->session, err);
	return p->given->list ? read_list(p) : 0;
}

/* ---- The record ---- */

/* Exchanges records with this machine's dht share. Returns its address, or port 0. */
static struct addr tell_service(struct publication *p)
{
	struct message answer = {0};
	int fd = presence_tell(p->folder ? p->folder : ".",
		&(struct message){p->channel, .record = p->roll_call.newest}, &answer);

	if (fd < 0)
		return (struct addr){0};
	close(fd);
	record_take(&p->roll_call.newest, &answer.record);
	return answer.at;
}

/* The fleet is the publisher's memory. A number that it has seen already would be ignored. */
static int learn_newest(struct publication *p)
{
	const struct roll_call *roll_call = &p->roll_call;

	tell_service(p);
	bool remembers = roll_call->newest.sequence != 0;
	int err = roll_call_take(&p->roll_call, false);
	if (err != 0)
		return connect_fault(p->session, err);
	bool may_miss = roll_call->newest.sequence == 0 ? roll_call->silent > 0
	                                                : roll_call_may_miss(roll_call);
	/* Anybody can claim a newer release, and must not be able to stop the usual publisher. */
	if (may_miss && remembers)
		console_warn(&p->session->console,
			"a machine that cannot be asked may have a release after %u, which would "
			"win",
			roll_call->newest.sequence);
	else if (may_miss)
		return fault_set(p->fault, EXIT_NO_ANSWER, "noAnswer",
			"check --neighbours and the share key, or use --ignore for machines that "
			"are gone",
			"the channel's last number is not known: %zu of its machines cannot be "
			"asked",
			roll_call->silent);
	if (roll_call->newest.sequence == RECORD_SEQUENCE_MAX)
		return fault_set(p->fault, EXIT_FAILED, "full", "choose another name",
			"the channel has no number left");
	if (!p->given->rolls_back)
		return 0;
	if (roll_call->newest.sequence < 2)
		return fault_set(p->fault, EXIT_NOT_FOUND, "noRelease", NULL,
			"%s has no earlier release", p->channel.text);
	p->list.len = sizeof(roll_call->newest.previous);
	memcpy(p->list.bytes, roll_call->newest.previous, p->list.len);
	return 0;
}

static int check_not_overtaken(struct publication *p)
{
	if (memcmp(p->roll_call.newest.list, p->record.list, sizeof(p->record.list)) == 0)
		return 0;
	return fault_set(p->fault, EXIT_FAILED, "overtaken", NULL,
		"another publisher's release %u has overtaken this one, release %u",
		p->roll_call.newest.sequence, p->record.sequence);
}

/* The announcement wakes all followers at once. The round that follows brings the record to those
 * that have missed that, and needs no dht share here. */
static int spread(struct publication *p)
{
	struct dht_hash keys[RECORD_KEYS_MAX];
	const struct addr at = tell_service(p);
	size_t count = record_held_keys(&p->channel, p->record.sequence, keys);
	int err = at.port == 0 ? 0
	                       : dht_put(p->session->dht, keys, count,
					 &(struct dht_put_options){at.ip.b, at.port, RECORD_TTL_S},
					 NULL, NULL);

	if (err != 0 && err != DHT_ERR_PARTIAL)
		console_warn(&p->session->console,
			"the release is not announced yet, and dht share goes on trying: %s",
			dht_strerror(err));
	(void)roll_call_take(&p->roll_call, true);
	if (at.port == 0 && p->roll_call.holders == 0)
		return fault_set(p->fault, EXIT_FAILED, "noService",
			"run it on a machine that shares a folder",
			"nothing is published, because no dht share has taken the release");
	return check_not_overtaken(p);
}

/* Whether followers are at work on the newest release, and none has switched to it. */
static bool has_not_arrived(const struct roll_call *c)
{
	bool is_awaited = false;

	for (size_t i = 0; i < c->followers.count; i++) {
		const struct rollout_machine *m = &c->followers.machines[i];
		bool runs = m->report.state != REPORT_INTERRUPTED &&
		            m->report.state != REPORT_UNREACHABLE;
		if (m->release == c->newest.sequence)
			return false;
		is_awaited = is_awaited ||
		             (runs && m->release != 0 && m->release < c->newest.sequence);
	}
	return is_awaited;
}

/* The same list once more is the same release, so a command may be repeated for its verdict. */
static int publish(struct publication *p)
{
	const struct record *last = &p->roll_call.newest;

	if ((p->folder && index_folder(p) != 0) || learn_newest(p) != 0)
		return p->fault->status;
	p->record = *last;
	p->is_new = memcmp(last->list, p->list.bytes, sizeof(last->list)) != 0;
	if (p->is_new) {
		if (check_list(p) != 0)
			return p->fault->status;
		p->record = (struct record){last->sequence + 1, .time_s = (uint64_t)time(NULL)};
		memcpy(p->record.list, p->list.bytes, sizeof(last->list));
		/* A rollback leads to what the machines ran before. */
		memcpy(p->record.previous,
			has_not_arrived(&p->roll_call) ? last->previous : last->list,
			sizeof(last->list));
		record_sign(&p->record, &p->channel, p->key.secret);
		p->roll_call.newest = p->record;
	}
	return spread(p);
}

/* ---- The verdict ---- */

static json_t *document_of(const struct publication *p)
{
	json_t *document = progress_table_channel(&p->channel, &p->record);

	json_object_set_new(document, "changed", json_boolean(p->is_new));
	return document;
}

static void tell_published(const struct publication *p)
{
	const struct console *c = &p->session->console;
	char list[HASH_TEXT_MAX];

	dht_hash_format(&p->list, list);
	if (!console_json(c))
		console_line(c, "%s", p->channel.text);
	fflush(c->out);
	console_note(c, "release %u is %sthe list %s", p->record.sequence,
		p->is_new ? "" : "already ", list);
	if (p->roll_call.followers.count == 0)
		console_note(
			c, "on each machine, run: dht follow %s FOLDER --service", p->channel.text);
	else if (!p->given->wait_ms)
		console_note(c, "to watch it arrive, run: dht progress %s", p->channel.text);
}

static void tell_rest(const struct publication *p, bool is_table)
{
	const struct console *c = &p->session->console;
	const struct rollout *found = &p->roll_call.followers;
	size_t done = rollout_count(found, REPORT_COMPLETE);
	char at[IP_TEXT_MAX];

	for (size_t i = 0; !is_table && i < found->count - done; i++) {
		const struct report *r = &found->machines[i].report;
		ip_format(&found->machines[i].at.ip, at);
		console_note(c, "%s is not done: %s%s%s", at, report_state_name(r->state),
			r->reason[0] ? ": " : "", r->reason);
	}
	if (done == found->count)
		console_note(c, "too few machines follow the channel: %zu of %u expected", done,
			p->given->expected ? p->given->expected : 1);
	else
		console_note(c, "%zu of %zu machines are not done, and go on trying%s",
			found->count - done, found->count,
			p->roll_call.silent ? "; --ignore passes over one that is gone" : "");
}

static int await_verdict(struct publication *p)
{
	struct console *c = &p->session->console;
	const struct rollout *found = &p->roll_call.followers;
	bool is_table = progress_table_is_used(c);
	struct progress_table table = {c, &p->record, .is_live = is_table && isatty(STDOUT_FILENO)};
	uint64_t end_ms = clock_ms() + p->given->wait_ms;
	bool is_done;
	int err = 0;

	for (;; err = roll_call_take(&p->roll_call, true)) {
		size_t done = rollout_count(found, REPORT_COMPLETE);
		if (check_not_overtaken(p) != 0)
			return p->fault->status;
		is_done = err == 0 && done > 0 && done == found->count &&
		          done >= p->given->expected;
		if (is_done || clock_left_ms(end_ms) == 0)
			break;
		if (table.is_live && found->count > 0)
			progress_table_show(&table, document_of(p), found, true);
		uint64_t next_ms = clock_ms() + ROUND_MS + MACHINE_MS * (found->count - done);
		poll(NULL, 0, clock_left_ms(next_ms < end_ms ? next_ms : end_ms));
	}
	if (err != 0)
		return connect_fault(p->session, err);
	if (is_table || console_json(c))
		progress_table_show(&table, document_of(p), found, false);
	if (table.is_live && table.was_shown)
		console_note(c, "the channel is %s", p->channel.text);
	if (!is_done)
		tell_rest(p, is_table);
	else if (!is_table)
		console_note(c, "all followers have switched: %zu", found->count);
	return c->fault.status ? c->fault.status : is_done ? EXIT_DONE : EXIT_PARTIAL;
}

/* ---- The command ---- */

static int check_args(struct publication *p, const struct invocation *v)
{
	const struct publish_args *given = p->given;
	const struct index_args *index = &given->index;
	bool indexes = index->excludes.count > 0 || index->follows || index->to || index->verifies;

	if (v->argc == 0 || (v->argc > 1) + (given->list != NULL) + given->rolls_back != 1)
		return fault_set(p->fault, EXIT_USAGE, "usage", "dht publish NAME FOLDER",
			"give a name, and either a folder, --list or --rollback");
	p->folder = v->argc > 1 ? v->argv[1] : NULL;
	if (indexes && !p->folder)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL,
			"--exclude, --follow, --save and --verify work only with a folder");
	if (given->expected && !given->wait_ms)
		return fault_set(p->fault, EXIT_USAGE, "usage", NULL, "--expect needs --wait");
	for (size_t i = 0; i < given->ignored.count; i++)
		if (prefix_parse(given->ignored.items[i], &p->ignored.networks[p->ignored.count++]))
			return fault_set(p->fault, EXIT_USAGE, "usage",
				"give an address, or a network such as 192.0.2.0/24",
				"'%.200s' is not a value for --ignore", given->ignored.items[i]);
	if (given->list && fetch_parse_hash(given->list, &p->list, p->fault) != 0)
		return p->fault->status;
	return neighbours_parse(&p->near, &given->neighbours, p->fault);
}

/* With NAME@KEY, a key that is missing or wrong is an error, and not the start of a new channel. */
static int find_channel(struct publication *p, const char *name)
{
	bool has_key = strchr(name, '@') != NULL;

	if ((has_key ? channel_parse(&p->channel, name, p->fault)
		     : channel_make(&p->channel, name, p->key.public_key, p->fault)) != 0 ||
		signing_key_load(&p->key, p->given->signing_key, !has_key && !p->given->rolls_back,
			&p->session->console) != 0)
		return p->fault->status;
	if (!has_key)
		return channel_make(&p->channel, name, p->key.public_key, p->fault);
	if (memcmp(p->channel.key, p->key.public_key, sizeof(p->channel.key)) == 0)
		return 0;
	return fault_set(p->fault, EXIT_NOT_PERMITTED, "otherKey", "--signing-key names another",
		"the signing key is not that of %s", name);
}

static int publish_and_tell(struct publication *p)
{
	struct console *c = &p->session->console;
	char list[HASH_TEXT_MAX];

	if (publish(p) != 0)
		return p->fault->status;
	tell_published(p);
	int status = p->given->wait_ms ? await_verdict(p)
	                               : render_document(c, document_of(p), EXIT_DONE);
	if (p->folder && rollout_count(&p->roll_call.followers, REPORT_COMPLETE) == 0)
		console_note(c, "leave %s as it is until a follower has all of it", p->folder);
	dht_hash_format(&p->list, list);
	if (p->given->rolls_back && status == EXIT_PARTIAL)
		console_note(c,
			"another --rollback would undo this one: to wait again, use --list %s",
			list);
	return status;
}

static int publish_run(const struct invocation *v)
{
	struct session *s = v->context;
	struct publication p = {s, &s->console.fault, .given = v->args};
	int status;

	if (session_no_base(s, "dht publish") != 0 || check_args(&p, v) != 0 ||
		find_channel(&p, v->argv[0]) != 0 ||
		key_choice_make(p.given->key_file, &s->console) != 0 || connect_open(s) != 0) {
		status = p.fault->status;
	} else {
		if (p.near.count == 0)
			neighbours_default(&p.near);
		p.roll_call = (struct roll_call){
			s->dht, &p.channel, &p.near, .ignored = &p.ignored};
		connect_learn(s);
		connect_tell_unjoined(s);
		curl_global_init(CURL_GLOBAL_NOTHING);
		status = publish_and_tell(&p);
		roll_call_fini(&p.roll_call);
		curl_global_cleanup();
	}
	sodium_memzero(&p.key, sizeof(p.key));
	return status;
}

const struct subcommand cmd_publish = {
	.name = "publish",
	.operands = "NAME [FOLDER]",
	.operands_max = 2,
	.summary = "make a folder the next release of a channel",
	.notes = "It prints the channel, NAME@KEY, which 'dht follow' takes. That is no secret.\n"
		 "Exit status with --wait: 0 all followers have switched, 7 not all in time.",
	.options = {options, index_options},
	.args_size = sizeof(struct publish_args),
	.example = "dht publish llama /srv/models/next --wait 10m",
	.run = publish_run,
};
