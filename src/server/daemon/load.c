/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/load.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/err.h"
#include "daemon/conf/conf_check.h"
#include "daemon/conf/conf_diff.h"
#include "daemon/log/log.h"

/* The command line overrides the files, each time they are read. */
static int lay_over(struct conf *conf, const struct cmdline *o, struct faults *f)
{
	if (o->log_level >= 0)
		conf->c.log.level = (uint64_t)o->log_level;
	if (!o->control)
		return 0;
	char *path = strdup(o->control);
	if (!path) {
		faults_add(f, (struct place){}, NULL, "%s", err_text(DHT_ENOMEM));
		return DHT_EINVAL;
	}
	free(conf->c.control.socket);
	conf->c.control.socket = path;
	return 0;
}

/* Returns the folder of systemd's credentials, or NULL. --check and --print-config of the default
 * file use the credentials of dht.service, so that they show what the service gets. */
static const char *credentials(const struct cmdline *o, const char *file)
{
	const char *given = getenv("CREDENTIALS_DIRECTORY");

	return given || file || o->action == CMDLINE_RUN ? given : CONF_SERVICE_CREDENTIALS;
}

int daemon_load(const struct cmdline *o, const char *file, struct conf *conf, struct faults *f)
{
	if (conf_load(conf, file, o->sets, credentials(o, file), f) != 0)
		return DHT_EINVAL;
	return lay_over(conf, o, f);
}

void daemon_say_notes(const struct faults *f)
{
	for (size_t i = 0; i < f->note_count; i++)
		log_warning("%s", f->notes[i]);
}

static bool has_other_groups(const struct config *a, const struct config *b)
{
	return strcmp(a->control.admin_group, b->control.admin_group) != 0 ||
	       strcmp(a->control.read_group, b->control.read_group) != 0;
}

int daemon_load_again(struct daemon *d, struct conf *next, struct faults *f)
{
	const char *file = d->cmdline->file ? d->conf.src.main_file : NULL;
	int err = daemon_load(d->cmdline, file, next, f);
	size_t notes = f->note_count;

	conf_take_names(&d->conf, next);
	/* A group that the running server still waits for must not prevent a reload. */
	d->names_unknown_group = err == 0 && d->control_socket.path &&
	                         has_other_groups(&d->conf.c, &next->c) &&
	                         conf_check_groups(next, f) != 0;
	log_text_copy(d->unchecked, HEALTH_FAULT_MAX, f->note_count > notes ? f->notes[notes] : "");
	return d->names_unknown_group ? DHT_EINVAL : err;
}

void daemon_first_error(char to[static HEALTH_FAULT_MAX], const struct faults *f)
{
	log_text_copy(to, HEALTH_FAULT_MAX, f->count ? faults_at(f, 0)->text : "");
}

/* ---- Edits of the configuration files that were not reloaded ---- */

/* Removes a setting from restart_needed when the files have its old value again. */
static void forget_restart(struct daemon *d, const struct conf_diff *diff)
{
	for (size_t i = json_array_size(d->restart_needed); i > 0; i--)
		if (!conf_diff_has(
			    diff, json_string_value(json_array_get(d->restart_needed, i - 1))))
			json_array_remove(d->restart_needed, i - 1);
}

/* Whether this edit of the files is still waiting for a reload. That is false for settings in
 * d->restart_needed, which a reload has already seen. It is also false for changed cluster keys
 * that a reload could apply, because key_watch_look() reports those. */
static bool is_unread(const struct daemon *d, const struct conf_change *c)
{
	size_t i;
	const json_t *path;

	json_array_foreach(d->restart_needed, i, path)
	{
		if (strcmp(json_string_value(path), c->setting->path) == 0)
			return false;
	}
	return !c->live || strcmp(c->setting->path, "cluster.key_file") != 0;
}

/* Appends path to the comma-separated list in told, if it fits. An empty list first gets the prefix
 * `words`. */
static void list_setting(char told[HEALTH_FAULT_MAX], const char *words, const char *path)
{
	size_t len = strlen(told);

	if (len + strlen(path) + 2 < HEALTH_FAULT_MAX)
		snprintf(told + len, HEALTH_FAULT_MAX - len, "%s%s", len ? ", " : words, path);
}

#define WAIT_RELOAD  "settings on disk wait for dhtctl reload: "
#define WAIT_RESTART "settings on disk wait for a restart: "

/* Writes the message about settings that were edited but not reloaded. It advises a reload only if
 * a reload can apply all of them. */
static void tell_unread(const struct daemon *d, const struct conf_diff *diff, char *told)
{
	const char *words = WAIT_RELOAD;

	for (size_t i = 0; i < diff->count; i++)
		if (!diff->changes[i].live && is_unread(d, &diff->changes[i]))
			words = WAIT_RESTART;
	for (size_t i = 0; i < diff->count; i++)
		if (is_unread(d, &diff->changes[i]))
			list_setting(told, words, diff->changes[i].setting->path);
}

void daemon_restart_trouble(const struct daemon *d, char told[HEALTH_FAULT_MAX])
{
	size_t i;
	const json_t *path;

	told[0] = '\0';
	json_array_foreach(d->restart_needed, i, path)
	{
		list_setting(told, WAIT_RESTART, json_string_value(path));
	}
}

void daemon_amend_advice(const char *waiting, char told[HEALTH_FAULT_MAX])
{
	char paths[HEALTH_FAULT_MAX], problem[HEALTH_FAULT_MAX], *rest;
	size_t words = strcspn(waiting, ":");

	strcpy(paths, waiting + words);
	const char *path = strtok_r(paths, ":, ", &rest);
	while (path && !strstr(told, path))
		path = strtok_r(NULL, ":, ", &rest);
	if (!path)
		return;
	char *advice = strstr(told, ": set ");
	if (advice)
		*advice = '\0';
	log_text_copy(problem, HEALTH_FAULT_MAX - words - strlen(path) - strlen("; : "), told);
	size_t len = strlen(strcpy(told, problem));
	snprintf(told + len, HEALTH_FAULT_MAX - len, "; %.*s: %s", (int)words, waiting, path);
}

static void read_files(struct daemon *d)
{
	struct faults f = {};
	struct conf_diff diff = {};
	struct conf next;

	d->unread[0] = d->faulty[0] = '\0';
	if (daemon_load_again(d, &next, &f) == 0) {
		d->rejected[0] = '\0';
		if (conf_diff(&d->conf, &next, &diff) == 0) {
			forget_restart(d, &diff);
			tell_unread(d, &diff, d->unread);
		}
	} else {
		/* If the last reload was rejected, update its error message, because the files may
		 * have been edited again. */
		daemon_first_error(d->rejected[0] ? d->rejected : d->faulty, &f);
	}
	conf_diff_fini(&diff);
	conf_fini(&next);
	faults_fini(&f);
}

void daemon_check_files(struct daemon *d)
{
	/* The error may be about a file that edited_look() does not watch, such as the key file. */
	if (edited_look(&d->edited, &d->conf, time(NULL)) || d->faulty[0] || d->unchecked[0])
		read_files(d);
}
