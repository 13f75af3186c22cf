/* SPDX-License-Identifier: BSD-2-Clause */
/* Sets up a service for each channel of --follow. */
#include "setup/setup.h"

#include <glob.h>
#include <stdlib.h>

#include "base/exitcode.h"
#include "sys/replace.h"
#include "sys/path.h"
#include "cli/text.h"
#include "setup/effective_config.h"
#include "setup/follow_unit.h"
#include "setup/machine.h"

int plan_follow(struct setup *s)
{
	struct channel channel;

	for (size_t i = 0; i < s->args->follow.count; i++)
		if (channel_parse(&channel, s->args->follow.items[i], s->fault) != 0 ||
			follow_unit_check_channel(&channel, s->fault) != 0)
			return s->fault->status;
	if (s->args->follow.count == 0)
		return s->args->command ? fault_set(s->fault, EXIT_USAGE, "usage", NULL,
						  "--run needs --follow")
		                        : 0;
	if (json_array_size(s->folders) > 0) {
		snprintf(s->follow_top, sizeof(s->follow_top), "%s",
			json_string_value(json_array_get(s->folders, 0)));
		return 0;
	}
	json_t *share = plan_read_settings(SETUP_SHARE, s->interrupt_fd, s->fault);
	const char *folders = effective_config_value(share, "share.folders");
	if (!effective_config_next(&folders, s->follow_top, sizeof(s->follow_top)))
		fault_set(s->fault, EXIT_USAGE, "usage", "add --share FOLDER",
			"--follow needs a shared folder for the releases");
	json_decref(share);
	return s->fault->status;
}

/* A follower reads the servers' names and the cluster's network only at its start. */
static void restart_followers(void)
{
	glob_t found = {};

	if (setup_has_systemd() && glob(FOLLOW_UNIT_FOLDERS "*", 0, NULL, &found) == 0)
		changes_systemctl("try-restart", "dht-follow@*", NULL);
	globfree(&found);
}

/* A follower that has run has told dht share of itself, and would fail the verdicts from now on. */
static void roll_back_follower(const struct follow_unit *u, size_t made_folders)
{
	follow_unit_remove(&u->channel, &(struct fault){});
	if (!u->starts_later && setup_has_systemd())
		free(machine_run((const char *[]){"dht-share", "follow", u->channel.text, u->folder,
					 "--remove", NULL},
			-1, &(struct fault){}));
	replace_unmake_folders(u->folder, made_folders);
}

/* ---- A channel that is followed already ---- */

/* --service replaces all options, so the suggested command repeats those that the follower has. */
static void warn_with_cure(struct setup *s, const struct channel *c, const char *what,
	const char *folder, const json_t *words)
{
	const char *command = s->args->command ? s->args->command : follow_unit_command(words);
	char *cure = NULL;
	size_t len;
	FILE *out = open_memstream(&cure, &len);

	if (!out)
		return;
	fprintf(out, "%sdht follow %s ", getenv("SUDO_USER") ? "sudo " : "", c->text);
	text_quote(folder, out);
	fputs(" --service", out);
	for (size_t i = 1; i < json_array_size(words); i++) {
		const char *word = json_string_value(json_array_get(words, i));
		if (strncmp(word, FOLLOW_UNIT_RUN, strlen(FOLLOW_UNIT_RUN)) == 0)
			continue;
		putc(' ', out);
		text_quote(word, out);
	}
	if (command) {
		fputs(" --run ", out);
		text_quote(command, out);
	}
	if (fclose(out) == 0)
		setup_warn(
			s, "this machine follows %s already, so %s, run: %s", c->name, what, cure);
	free(cure);
}

static bool is_outside_given_folders(const struct setup *s, const char *folder)
{
	char top[PATH_MAX];

	for (size_t i = 0; i < json_array_size(s->folders); i++)
		if (realpath(json_string_value(json_array_get(s->folders, i)), top) &&
			path_is_within(folder, top))
			return false;
	return json_array_size(s->folders) > 0;
}

static void warn_of_ignored_options(struct setup *s, const struct follow_unit *wanted)
{
	json_t *words = follow_unit_words(&wanted->channel);
	const char *folder = json_string_value(json_array_get(words, 0));
	const char *old = follow_unit_command(words), *given = s->args->command;

	if (given && (!old || strcmp(old, given) != 0))
		warn_with_cure(s, &wanted->channel,
			old ? "--run is ignored, and the follower keeps its old hook. To replace it"
			    : "--run is ignored, and the follower has no hook. To set it",
			folder ? folder : wanted->folder, words);
	if (folder && is_outside_given_folders(s, folder))
		warn_with_cure(s, &wanted->channel,
			"the follower stays in its folder, outside --share. To move it",
			wanted->folder, words);
	json_decref(words);
}

/* ---- The change ---- */

/* A channel that is followed already keeps its folder and its options. */
int changes_follow(struct setup *s)
{
	const char *command = s->args->command;
	struct follow_unit u = {
		.options = (const char *[]){command ? "--run" : NULL, command, NULL},
		.has_command = command != NULL,
		.starts_later = s->args->offline && !s->share_unit.was_active};
	char folder[PATH_MAX + CHANNEL_NAME_MAX];
	bool is_added[OPTS_TEXTS_MAX] = {};
	size_t missing[OPTS_TEXTS_MAX] = {};

	u.folder = folder;
	if (s->files[SETUP_CLIENT].text || s->files[SETUP_NETWORK].text)
		restart_followers();
	for (size_t i = 0; i < s->args->follow.count && s->fault->status == 0; i++) {
		(void)channel_parse(&u.channel, s->args->follow.items[i], s->fault);
		snprintf(folder, sizeof(folder), "%s/%s", s->follow_top, u.channel.name);
		missing[i] = replace_count_missing(folder);
		if (follow_unit_exists(&u.channel, NULL))
			warn_of_ignored_options(s, &u);
		else
			is_added[i] = follow_unit_add(&u, NULL, s->fault) == 0;
		if (is_added[i])
			json_array_append_new(s->written,
				json_sprintf(FOLLOW_UNIT_FOLDERS "%s.service.d", u.channel.name));
	}
	for (size_t i = 0; i < s->args->follow.count && s->fault->status != 0; i++) {
		(void)channel_parse(&u.channel, s->args->follow.items[i], &(struct fault){});
		snprintf(folder, sizeof(folder), "%s/%s", s->follow_top, u.channel.name);
		if (is_added[i])
			roll_back_follower(&u, missing[i]);
	}
	return s->fault->status;
}
