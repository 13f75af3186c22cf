/* SPDX-License-Identifier: BSD-2-Clause */
/* dht releases: lists the last releases of a channel, from their signed records. */
#include <stdcountof.h>
#include <time.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/commands.h"
#include "share/known.h"
#include "share/channel/history_fetch.h"
#include "share/peer_settings.h"
#include "share/progress_table.h"
#include "cli/cells.h"
#include "session/connect.h"

struct releases_args {
	const char *key_file;
	bool lists_signers;
	struct opt_texts neighbours;
};

static const struct opt options[] = {
	{"signers", 0, OPT_FLAG, NULL, "list the other keys that may publish",
		offsetof(struct releases_args, lists_signers), 0, 0, NULL},
	NEIGHBOURS_OPTION(struct releases_args),
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share is not running",
		offsetof(struct releases_args, key_file), 0, 0, NULL},
	{},
};

static json_t *cell_time(const json_t *row, const char *key)
{
	time_t seconds = (time_t)reply_number(row, key);
	char text[40];
	struct tm utc;

	return gmtime_r(&seconds, &utc) && strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &utc)
	               ? json_string(text)
	               : NULL;
}

static json_t *cell_short(const json_t *row, const char *key)
{
	return json_sprintf("%.12s", reply_text(row, key));
}

static const struct column columns[] = {
	{.key = "sequence", .title = "RELEASE", .right = true},
	{.key = "publishedUnixSeconds", .title = "PUBLISHED", .value = cell_time},
	{.key = "list", .title = "LIST", .only = OUTPUT_TABLE, .value = cell_short},
	{.key = "list", .only = OUTPUT_PLAIN},
	{.key = "state", .title = "STATE"},
	{.key = "kind", .title = "KIND", .only = OUTPUT_TABLE},
	{.key = "by", .title = "BY", .only = OUTPUT_TABLE},
	{.key = "label", .title = "LABEL", .only = OUTPUT_TABLE},
	{},
};

static bool has_labels(const struct history *h)
{
	for (size_t i = 0; i < h->count; i++)
		if (h->records[i].label.text[0])
			return true;
	return false;
}

static const char *kind_of(const struct history *h, const struct record *r)
{
	static const char *const names[] = {[CHANGE_RELEASE] = "release",
		[CHANGE_ROLLBACK] = "rollback",
		[CHANGE_REVERT] = "revert"};

	return record_opens_term(r) ? "signers" : names[history_classify(h, r).kind];
}

static json_t *releases_json(const struct history *h)
{
	json_t *list = json_array();
	bool has_current = false;

	for (const struct record *r = h->records; r < h->records + h->count; r++) {
		json_t *row = progress_table_channel(NULL, r);
		const char *state = r->is_staged ? "trial" : "current";
		if (history_classify(h, r).is_given_up)
			state = "given-up";
		else if (has_current)
			state = "earlier";
		has_current = has_current || !r->is_staged;
		json_object_set_new(row, "state", json_string(state));
		json_object_set_new(row, "kind", json_string(kind_of(h, r)));
		json_object_set_new(row, "by", json_string(record_signer(r)));
		json_array_append_new(list, row);
	}
	return list;
}

/* The lines are those of the file for dht publish --signers. */
static int show_signers(struct console *c, const struct history_fetch *fetch)
{
	const struct grants *signers = &fetch->history.signers;
	char key[2 * sizeof(signers->all->key) + 1];
	json_t *list = json_array();

	if (signers->count == 0 && !console_json(c))
		console_note(
			c, "%s has no signers: only its owner can publish", fetch->channel->name);
	for (const struct grant *g = signers->all; g < signers->all + signers->count; g++) {
		hex_encode(g->key, sizeof(g->key), key);
		json_array_append_new(list, json_pack("{s:s, s:s}", "name", g->name, "key", key));
		if (!console_json(c))
			console_line(c, "%s@%s", g->name, key);
	}
	return render_document(c,
		json_pack("{s:s, s:o}", "channel", fetch->channel->text, "signers", list),
		EXIT_DONE);
}

static int show_releases(struct session *s, struct history_fetch *fetch, bool lists_signers)
{
	struct console *c = &s->console;
	int err = history_fetch(fetch, s->dht, HISTORY_FETCH_MACHINES);

	if (err != 0)
		return connect_fault(s, err);
	if (fetch->history.count == 0 && fetch->silent > 0)
		return fault_set(&c->fault, EXIT_NO_ANSWER, "noAnswer",
			"check --neighbours and the share key",
			"no machine with a release of %s can be asked", fetch->channel->text);
	if (fetch->history.count == 0)
		return fault_set(&c->fault, EXIT_NOT_FOUND, "nobody", NULL,
			"nobody has a release of %s", fetch->channel->text);
	if (lists_signers)
		return show_signers(c, fetch);
	struct column shown[countof(columns)] = {};
	for (size_t i = 0; columns[i].key; i++)
		if (strcmp(columns[i].key, "label") != 0 || has_labels(&fetch->history))
			shown[i] = columns[i];
	return render_rows(c, shown, "releases",
		json_pack("{s:s, s:o}", "channel", fetch->channel->text, "releases",
			releases_json(&fetch->history)),
		EXIT_DONE);
}

static int releases_run(const struct invocation *v)
{
	const struct releases_args *given = v->args;
	struct session *s = v->context;
	struct fault *f = &s->console.fault;
	struct channel channel;
	struct known known = {};
	struct neighbours near = {};

	s->only_looks_up = true;
	if (v->argc == 0)
		return channel_missing("usage", f);
	if (session_no_base(s, "dht releases") != 0 ||
		neighbours_parse(&near, &given->neighbours, f) != 0 ||
		peer_settings_apply(given->key_file, &s->console) != 0 || connect_open(s) != 0)
		return f->status;
	neighbours_default(&near);
	connect_learn(s);
	if (channel_is_name(v->argv[0]))
		known_load(&known, ".");
	if (known_widen(&known, v->argv[0], s, &near) != 0 ||
		known_parse(&channel, v->argv[0], &known, CHANNEL_OWN, &s->console) != 0)
		return f->status;
	return show_releases(
		s, &(struct history_fetch){&channel, .near = &near}, given->lists_signers);
}

const struct subcommand cmd_releases = {
	.name = "releases",
	.operands = "CHANNEL",
	.operands_max = 1,
	.summary = "list a channel's recent releases",
	.notes = "STATE is current, earlier, trial (an unfinished release) or given-up.\n"
		 "KIND is release, rollback, revert or signers. BY is the signer, or 'owner'.\n"
		 "To restore a release by number or label: 'dht publish NAME --rollback --to N'.",
	.options = {options},
	.args_size = sizeof(struct releases_args),
	.example = "dht releases llama",
	.run = releases_run,
};
