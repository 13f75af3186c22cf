/* SPDX-License-Identifier: BSD-2-Clause */
/* dht follow: keeps a folder at the newest release of a channel. */
#include <errno.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "share/commands.h"
#include "share/known.h"
#include "share/peers/width.h"
#include "share/peers/ratelimit.h"
#include "share/follow/command.h"
#include "share/follow/follower.h"
#include "share/follow/store.h"
#include "share/link_targets.h"
#include "share/channel/presence.h"
#include "share/peer_settings.h"
#include "share/peers/peer_tls.h"
#include "sys/readable.h"
#include "sys/replace.h"
#include "cli/own_path.h"
#include "cli/service_log.h"
#include "session/connect.h"
#include "session/sharer.h"
#include "setup/follow_unit.h"

#define DEFAULT_KEEP 2

struct follow_args {
	const char *command, *limit, *min_free, *key_file;
	uint32_t keep, connections;
	bool once, service, removes, is_managed, makes_folder, deletes;
	struct opt_texts neighbours, links;
};

static const struct opt options[] = {
	{"keep", 0, OPT_NUMBER, "N",
		"keep N releases, including the current" OPT_DEFAULT(DEFAULT_KEEP, ""),
		offsetof(struct follow_args, keep), 1, 1000, NULL},
	{"delete", 0, OPT_FLAG, NULL, "delete uploads and caches with old releases",
		offsetof(struct follow_args, deletes), 0, 0, NULL},
	{"min-free", 0, OPT_TEXT, "SIZE", "keep this much disk space free, or N%",
		offsetof(struct follow_args, min_free), 0, 0, NULL},
	{"run", 0, OPT_ANY_TEXT, "COMMAND", "run this hook after each switch",
		offsetof(struct follow_args, command), 0, 0, NULL},
	{"link", 0, OPT_TEXTS, "NAME=TARGET", "make NAME in each release a link to TARGET",
		offsetof(struct follow_args, links), 0, 0, NULL},
	{"once", 0, OPT_FLAG, NULL, "install the newest release and exit",
		offsetof(struct follow_args, once), 0, 0, NULL},
	{"service", 0, OPT_FLAG, NULL, "set up the follower as a service and exit",
		offsetof(struct follow_args, service), 0, 0, NULL},
	{"remove", 0, OPT_FLAG, NULL, "stop following and remove the service",
		offsetof(struct follow_args, removes), 0, 0, NULL},
	{"managed", 0, OPT_FLAG, NULL, "take over the folder, and leave when stopped",
		offsetof(struct follow_args, is_managed), 0, 0, NULL},
	{"make-folder", 0, OPT_FLAG, NULL, "only create the folder, as the service does",
		offsetof(struct follow_args, makes_folder), 0, 0, NULL},
	{"limit-rate", 0, OPT_TEXT, "RATE", "bytes per second, such as 50M (no limit)",
		offsetof(struct follow_args, limit), 0, 0, NULL},
	{"connections", 0, OPT_NUMBER, "N",
		"use up to N connections for a file" OPT_DEFAULT(WIDTH_USUAL, ""),
		offsetof(struct follow_args, connections), 1, WIDTH_MAX, NULL},
	NEIGHBOURS_OPTION(struct follow_args),
	{"key-file", 0, OPT_TEXT, "FILE", "the share key, if dht share is not running",
		offsetof(struct follow_args, key_file), 0, 0, NULL},
	{},
};

/* ---- The options of the service ---- */

#define WORDS_MAX (2 * OPTS_TEXTS_MAX + OPTS_MAX) /* --neighbours and --link can be repeated */

struct words {
	char *items[WORDS_MAX];
	size_t count;
	bool is_cut; /* memory was lacking */
};

static void add_text(struct words *w, const char *name, const char *folder, const char *value)
{
	if (value && asprintf(&w->items[w->count], "--%s=%s%s", name, folder, value) > 0)
		w->count++;
	else if (value)
		w->is_cut = true;
	w->items[w->count] = NULL;
}

static void add_flag(struct words *w, const char *flag)
{
	if ((w->items[w->count] = strdup(flag)))
		w->items[++w->count] = NULL;
	else
		w->is_cut = true;
}

static void add_number(struct words *w, const char *name, uint32_t value, const char *unit)
{
	char text[20];

	snprintf(text, sizeof(text), "%u", value);
	add_text(w, name, text, value ? unit : NULL);
}

/* Writes what makes the path absolute: "", or the working folder and a slash. Links stay, because
 * a mounted secret is replaced by changing one. */
static const char *base_of(const char *path, char out[static PATH_MAX])
{
	if (!path || *path == '/' || !getcwd(out, PATH_MAX - 1))
		return "";
	return strcat(out, "/");
}

/* --run '' says that there is to be none. */
static const char *hook_of(const struct follow_args *given)
{
	return given->command && *given->command ? given->command : NULL;
}

static void add_options(struct words *w, const struct flags *flags, const struct follow_args *given)
{
	const struct settings *set = &flags->settings;
	char base[PATH_MAX];

	add_text(w, "server", "", set->server);
	add_text(w, "profile", "", flags->profile);
	add_number(w, "timeout", set->timeout_ms, "ms");
	add_number(w, "tries", set->tries, "");
	add_text(w, "key", base_of(set->key_file, base), set->key_file);
	add_text(w, "key-file", base_of(given->key_file, base), given->key_file);
	add_text(w, "limit-rate", "", given->limit);
	add_number(w, "connections", given->connections, "");
	for (size_t i = 0; i < given->neighbours.count; i++)
		add_text(w, "neighbours", "", given->neighbours.items[i]);
	add_number(w, "keep", given->keep, "");
	if (given->deletes)
		add_flag(w, "--delete");
	add_text(w, "min-free", "", given->min_free);
	for (size_t i = 0; i < given->links.count; i++)
		add_text(w, "link", "", given->links.items[i]);
	add_text(w, "run", "", hook_of(given));
}

/* ---- The service ---- */

/* The service of a mistyped channel starts too, and then waits for ever. */
static void tell_if_unpublished(struct session *s, const struct channel *c)
{
	const struct dht_hash key = record_key(c, RECORD_HOLDER, 0);
	struct dht_answer *a = NULL;

	if (connect_open(s) == 0 && dht_get(s->dht, &key, 1, &a) == 0 && a->provider_count == 0)
		console_warn(&s->console,
			"nobody has a release of %s yet: if it has been published, check its name",
			c->text);
	dht_answers_free(a, 1);
	s->console.fault = (struct fault){}; /* the service is set up in any case */
}

static bool has_option(const struct words *w, const char *name, size_t len)
{
	for (size_t i = 0; i < w->count; i++)
		if (strncmp(w->items[i], name, len) == 0 && strcspn(w->items[i] + len, "=") == 0)
			return true;
	return false;
}

/* The length of what says which option a word sets. Each NAME of --link is an option of its own. */
static size_t option_len(const char *word)
{
	size_t skipped = strstr(word, "--link=") == word ? strlen("--link=") : 0;

	return skipped + strcspn(word + skipped, "=");
}

/* old: from follow_unit_words(). */
static void warn_of_dropped_options(
	const struct console *c, const json_t *old, const struct words *now)
{
	for (size_t i = 1; i < json_array_size(old); i++) {
		const char *word = json_string_value(json_array_get(old, i));
		bool is_command = strstr(word, "--run=") == word; /* only --run '' drops it */
		if (*word == '-' && !is_command && !has_option(now, word, option_len(word)))
			console_warn(c,
				"the service no longer has %s: to keep it, repeat that option",
				word);
	}
}

/* The service does not inherit the variables that have chosen this command's servers. */
static void warn_of_variables(const struct session *s)
{
	const char *server = getenv("DHT_SERVER"), *profile = getenv("DHT_PROFILE");

	if (server && *server && !s->flags.settings.server && !s->profile.named.server)
		console_warn(&s->console, "the service does not inherit DHT_SERVER: to give it "
					  "those servers, repeat this command with --server");
	if (profile && *profile && !s->flags.profile)
		console_warn(&s->console, "the service does not inherit DHT_PROFILE: to give it "
					  "that profile, repeat this command with --profile");
}

static int add_service(
	struct session *s, const struct follower_conf *conf, const struct follow_args *given)
{
	struct console *c = &s->console;
	struct words w = {};
	char folder[PATH_MAX], former[PATH_MAX] = "";
	json_t *old = follow_unit_words(&conf->channel);
	const char *old_command = follow_unit_command(old);
	bool had_command = old_command != NULL, is_changed = false;
	bool is_command_new = conf->command &&
	                      (!had_command || strcmp(old_command, conf->command) != 0);

	if (had_command && !given->command) {
		json_decref(old);
		return fault_set(&c->fault, EXIT_USAGE, "usage",
			"to keep it, repeat --run; to remove it, pass --run ''",
			"nothing is changed, because the service would lose its hook, which "
			"'systemctl cat dht-follow@%s' shows",
			conf->channel.name);
	}
	follow_unit_exists(&conf->channel, former);
	add_options(&w, &s->flags, given);
	const struct follow_unit unit = {conf->channel, conf->folder, (const char *const *)w.items,
		.has_command = conf->command != NULL};
	int status = w.is_cut ? connect_fault(s, DHT_ERR_MEMORY)
	                      : follow_unit_add(&unit, &is_changed, &c->fault);
	if (status == 0)
		warn_of_dropped_options(c, old, &w);
	json_decref(old);
	while (w.count > 0)
		free(w.items[--w.count]);
	if (status != 0)
		return status;
	warn_of_variables(s);
	bool has_release = false;
	if (store_is_followed(conf->folder, conf->channel.text, &has_release) && !has_release)
		tell_if_unpublished(s, &conf->channel);
	follow_unit_exists(&conf->channel, folder);
	if (*former && strcmp(former, folder) != 0)
		console_warn(c, "the service has moved: %s/current is no longer updated", former);
	else if (*former && is_command_new && has_release)
		console_note(c, "the new hook first runs with the next release%s",
			had_command ? ", or now if the previous hook failed" : "");
	if (!console_json(c))
		console_line(c, "dht-follow@%s.service keeps %s/current at the newest release.",
			conf->channel.name, folder);
	return render_document(c,
		json_pack("{s:s, s:o, s:b}", "channel", conf->channel.text, "folder",
			render_text(c, folder), "changed", is_changed),
		EXIT_DONE);
}

/* ---- Removing ---- */

/* Takes the machine out of the verdicts. path: the follower's folder, or "". */
static int withdraw(struct session *s, const struct follower_conf *conf, const char *path,
	struct presence_withdrawal *out)
{
	struct console *c = &s->console;
	const struct addr noted = store_noted_name(path);
	int err = presence_withdraw(
		s->dht, *path ? path : NULL, &conf->channel, &noted, &conf->near, out);
	if (err == DHT_ERR_PARTIAL && *path)
		return fault_set(&c->fault, EXIT_USAGE, "usage",
			"give the follower's own FOLDER; or none, if it is the only one",
			"no follower at this machine's address is known for %.200s", path);
	if (err == DHT_ERR_PARTIAL)
		return fault_set(&c->fault, EXIT_USAGE, "usage",
			"dht follow CHANNEL FOLDER --remove",
			"several followers run at this machine's address, so name the folder");
	if (err == DHT_ERR_ARGUMENT)
		return fault_set(&c->fault, EXIT_NOT_PERMITTED, "notPermitted", "run it with sudo",
			"another user has set this machine to follow %s", conf->channel.text);
	if (err != 0)
		return connect_fault(s, err);
	if (!out->was_heard)
		console_warn(c, "no dht share runs here. If one has run, it still remembers the "
				"follower: start it, and repeat this command");
	return 0;
}

static int remove_follower(
	struct session *s, const struct follower_conf *conf, const char *key_file)
{
	struct console *c = &s->console;
	char folder[PATH_MAX] = "";
	bool has_unit = follow_unit_exists(&conf->channel, folder);
	const char *path = conf->folder ? conf->folder : folder;
	struct presence_withdrawal withdrawal = {};
	struct known known;

	if (key_file && readable_try(key_file) != 0)
		key_file = NULL; /* it is only needed to ask a former address */
	if (peer_settings_apply(key_file, c) != 0)
		return c->fault.status;
	if (has_unit && follow_unit_remove(&conf->channel, &c->fault) != 0)
		return c->fault.status;
	known_load(&known, *path ? path : ".");
	int error = store_give_up(path, &conf->channel);
	if (error == ENOENT && follow_unit_check_channel(&conf->channel, &c->fault) != 0) {
		known_tell(&known, c);
		fault_hint(&c->fault, "nothing is removed");
		return c->fault.status;
	}
	if (error != 0 && error != EEXIST && error != ENOENT)
		console_warn(c,
			"%s is not free for another channel (%s): fix that, and repeat this "
			"command with that folder",
			path, strerror(error));
	bool was_follower = error == 0 || has_unit ||
	                    known_count(&known, conf->channel.text, CHANNEL_FOLLOWED,
				    &(struct channel){}) > 0;
	if (connect_open(s) == 0)
		withdraw(s, conf, path, &withdrawal);
	if (c->fault.status != 0 && has_unit)
		console_warn(c, "the service is removed, but publishers may still wait for this "
				"machine: repeat this command");
	if (c->fault.status != 0)
		return c->fault.status;
	if (!was_follower && !withdrawal.was_announced) {
		known_tell(&known, c);
		console_warn(c,
			"nothing is removed, because no follower of %s is known on this machine",
			conf->channel.text);
	} else if (!console_json(c)) {
		console_line(c, "%s The files stay.",
			has_unit ? "The service is removed."
				 : "This machine is taken out, unless dht follow runs here.");
	}
	return render_document(c,
		json_pack("{s:s, s:b}", "channel", conf->channel.text, "changed", has_unit),
		EXIT_DONE);
}

/* ---- The command ---- */

static int check_args(const struct invocation *v, struct follower_conf *conf, struct fault *f)
{
	const struct follow_args *given = v->args;

	if (v->argc == 0 || (v->argc == 1 && strchr(v->argv[0], '/')))
		return channel_missing("usage", f);
	if (v->argc == 1 && !given->removes && !strchr(v->argv[0], '@'))
		return fault_set(f, EXIT_USAGE, "usage", CHANNEL_EMPTY_HINT,
			"give both a channel and a folder");
	if (v->argc == 1 && !given->removes)
		return fault_set(
			f, EXIT_USAGE, "usage", "dht follow CHANNEL FOLDER", "no folder is given");
	if (given->once + given->service + given->removes + given->is_managed > 1)
		return fault_set(f, EXIT_USAGE, "usage", NULL,
			"--managed, --once, --service and --remove cannot be combined");
	if (given->makes_folder && (given->once || given->service || given->removes))
		return fault_set(f, EXIT_USAGE, "usage", NULL,
			"--make-folder cannot be combined with --once, --service or --remove");
	if (given->command && !hook_of(given) && !given->service)
		return fault_set(
			f, EXIT_USAGE, "usage", NULL, "--run may be empty only with --service");
	*conf = (struct follower_conf){.folder = v->argc > 1 ? v->argv[1] : NULL,
		.command = hook_of(given),
		.linked = {given->links.items, given->links.count},
		.keep = given->keep ? given->keep : DEFAULT_KEEP,
		.is_once = given->once,
		.deletes_whole = given->deletes,
		.is_managed = given->is_managed,
		.connections = given->connections};
	if (given->limit && !ratelimit_parse(given->limit, &conf->rate))
		return fault_set(f, EXIT_USAGE, "usage",
			"give bytes per second, such as 500K, 2.5M or 1G, and at least 1K",
			"'%.200s' is not a valid value for --limit-rate", given->limit);
	if (given->min_free && strcmp(given->min_free, "0%") != 0 &&
		size_parse(given->min_free, &conf->min_free) != 0)
		return fault_set(f, EXIT_USAGE, "usage",
			"give a size such as 20G, or a percentage such as 17%",
			"'%.200s' is not a valid value for --min-free", given->min_free);
	if (conf->folder && !*conf->folder)
		return fault_set(f, EXIT_USAGE, "usage", NULL, "the folder's name is empty");
	if (linked_check(&conf->linked, f) != 0)
		return f->status;
	return neighbours_parse(&conf->near, &given->neighbours, f);
}

static void tell_if_withheld(const struct console *c, const char *folder, bool is_service)
{
	mode_t mask = umask(0077);

	umask(mask);
	if (!sharer_offers(folder))
		console_note(c,
			"this machine passes nothing on: no dht share offers %s to other machines, "
			"or it is another user's",
			folder);
	else if (!is_service && (mask & S_IROTH))
		console_note(c,
			"with the umask %03o, a dht share of another user may be unable to pass "
			"new files on: use 022",
			(unsigned)mask);
}

static int make_folder(const struct follower_conf *conf, struct fault *f)
{
	char real[PATH_MAX];
	int fd = own_path_open(conf->folder, conf->command != NULL, real, f);

	if (fd >= 0)
		close(fd);
	return f->status;
}

static int follow(
	struct session *s, const struct follower_conf *conf, const struct follow_args *given)
{
	if (given->removes)
		return remove_follower(s, conf, given->key_file);
	if (given->makes_folder)
		return make_folder(conf, &s->console.fault);
	if (conf->min_free > 0 && conf->min_free < (1 << 20) && !strchr(given->min_free, 'K'))
		console_warn(&s->console,
			"warning: --min-free %s has no unit, so it means bytes: give a size such "
			"as 20G, or a percentage such as 17%%",
			given->min_free);
	if (link_targets_check(conf, &s->console) != 0)
		return s->console.fault.status;
	tell_if_withheld(&s->console, conf->folder, given->service);
	if (given->service)
		return add_service(s, conf, given);
	/* A core dump would have its keys. Unlike a limit, this does not pass to the command. */
	if (getenv(COMMAND_UNIT_VARIABLE))
		prctl(PR_SET_DUMPABLE, 0);
	int status = peer_settings_apply(given->key_file, &s->console);
	peer_tls_admit_unmapped();
	return status != 0 ? status : follower_run(s, conf);
}

/* --once with a short name only waits for the running follower, which knows the key. */
static int await_by_name(struct console *c, const char *folder, const char *name)
{
	if (follower_await(c, folder, name))
		return EXIT_DONE;
	return fault_set(&c->fault, EXIT_USAGE, "badChannel",
		"start its service, or give NAME@KEY to fetch the release",
		"no follower of %s is running for %.200s", name, folder);
}

/* Only --remove looks a short name up, because it makes the machine trust no key. */
static int follow_named(const struct invocation *v, struct follower_conf *conf)
{
	struct session *s = v->context;
	const struct follow_args *given = v->args;
	const char *name = v->argv[0], *folder = conf->folder ? conf->folder : ".";
	size_t missing = replace_count_missing(folder);
	int status = 0;

	if (conf->is_once && channel_is_name(name))
		return await_by_name(&s->console, folder, name);
	if (!given->removes || !channel_is_name(name)) {
		status = channel_parse(&conf->channel, name, &s->console.fault);
	} else if (!follow_unit_find(name, &conf->channel)) {
		struct known known;
		known_load(&known, folder);
		status = known_parse(&conf->channel, name, &known, CHANNEL_FOLLOWED, &s->console);
	}
	if (status == 0)
		status = follow(s, conf, given);
	if (status != 0)
		replace_unmake_folders(folder, missing);
	return status;
}

/* Whether the machine is set to follow even if this follower cannot run. Where a person types the
 * command, a mistake must not fail all verdicts. */
static bool is_unattended(const struct follow_args *given, const struct channel *c)
{
	if (given->once || given->service || given->removes)
		return false;
	return given->is_managed || (getenv(COMMAND_UNIT_VARIABLE) && !follow_unit_is_new(c));
}

static void report_error(const struct invocation *v)
{
	struct session *s = v->context;
	const struct fault error = s->console.fault;
	struct channel channel;

	if (v->argc < 2 || channel_parse(&channel, v->argv[0], &(struct fault){}) != 0 ||
		!is_unattended(v->args, &channel))
		return;
	if (store_is_followed(v->argv[1], channel.text, &(bool){}))
		return;
	(void)connect_open(s);
	presence_report_error(s->dht, v->argv[1], &channel, &error);
	dht_close(s->dht);
	s->dht = NULL;
	s->console.fault = error;
}

static int follow_run(const struct invocation *v)
{
	struct session *s = v->context;
	const struct follow_args *given = v->args;
	bool follows = !given->service && !given->removes && !given->makes_folder;
	struct follower_conf conf = {};

	if (follows && service_log_start(&s->console) != 0)
		return s->console.fault.status;
	int status = session_no_base(s, "dht follow");
	if (status == 0)
		status = check_args(v, &conf, &s->console.fault);
	if (status == 0)
		status = follow_named(v, &conf);
	if (status != 0)
		report_error(v);
	return follows ? service_log_end(status) : status;
}

const struct subcommand cmd_follow = {
	.name = "follow",
	.operands = "CHANNEL FOLDER",
	.operands_max = 2,
	.summary = "keep a folder at the newest release of a channel",
	.notes = "'dht publish' prints the CHANNEL. Point your programs at FOLDER/current, a link\n"
		 "that switches atomically. To pass files on, FOLDER must be in a shared folder.",
	.options = {options},
	.args_size = sizeof(struct follow_args),
	.example = "dht follow llama@$key /srv/models/llama --service",
	.run = follow_run,
};
