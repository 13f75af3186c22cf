/* SPDX-License-Identifier: BSD-2-Clause */
/* Writes the planned files and restarts services, in a way that can be rolled back. */
#include "setup/setup.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/secretfile.h"
#include "sys/fd.h"
#include "cli/outfile.h"
#include "setup/effective_config.h"
#include "setup/machine.h"

/* ---- Files ---- */

static int make_folder(struct setup *s, const char *path)
{
	struct fault *f = s->fault;

	if (access(path, F_OK) == 0)
		return 0;
	if (mkdir(path, 0755) != 0)
		return fault_file(f, errno, "make", path);
	json_array_append_new(s->written, json_string(path));
	return undo_made(&s->undo, path, f);
}

/* Sets owner and mode: root and the service's group, 0640, for a key. Other files keep theirs. */
static int set_owner(struct outfile *out, enum setup_file file, struct fault *f)
{
	int fd = fileno(out->file);

	if (file != SETUP_KEY && file != SETUP_SHARE_KEY)
		return fchmod(fd, 0644) == 0 ? outfile_dress(out, f)
		                             : fault_file(f, errno, "write", out->name);
	const struct group *group = plan_key_group(file);
	if (!group && file == SETUP_SHARE_KEY)
		return 0; /* the package dht-share is not installed */
	if (!group)
		return fault_set(f, EXIT_FAILED, "noGroup", "run systemd-sysusers to create it",
			"there is no group " SECRETFILE_SERVICE);
	if (fchown(fd, 0, group->gr_gid) != 0 || fchmod(fd, 0640) != 0)
		return fault_file(f, errno, "write", out->name);
	return 0;
}

static int write_file(struct setup *s, enum setup_file file)
{
	const struct planned *p = &s->files[file];
	const char *path = setup_paths[file];
	struct fault *f = s->fault;
	char folder[PATH_MAX];
	struct outfile out;

	snprintf(folder, sizeof(folder), "%.*s", (int)(strrchr(path, '/') - path), path);
	if (make_folder(s, folder) != 0 || outfile_open(&out, path, f) != 0)
		return f->status;
	if (set_owner(&out, file, f) != 0 ||
		undo_remember(&s->undo, out.path, p->replaces, f) != 0) {
		outfile_drop(&out);
		return f->status;
	}
	fputs(p->text, out.file);
	json_array_append_new(s->written, json_string(path));
	return outfile_finish(&out, f);
}

/* Warns of what a file had set for `path`, and what is no longer in effect. */
static void warn_of_loss(struct setup *s, const json_t *before, const json_t *now, const char *path)
{
	const char *old = effective_config_value(before, path),
		   *place = effective_config_origin(before, path);
	char item[PATH_MAX];

	if (!*place || strcmp(old, effective_config_value(now, path)) == 0 ||
		strcmp(old, "\"\"") == 0)
		return;
	if (*old != '(') {
		setup_warn(s, "%s is %s now, and was %s in %s", path,
			effective_config_value(now, path), old, place);
		return;
	}
	while (effective_config_next(&old, item, sizeof(item)))
		if (!effective_config_has(now, path, item))
			setup_warn(s, "%s no longer has %s, which was in %s", path, item, place);
}

/* Checks that the new file's settings take effect, as a file later in the order may override
 * them. */
static int check_settings(struct setup *s, enum setup_file file)
{
	json_t *before = file == SETUP_SERVER ? s->server : s->share, *value;
	json_t *now = plan_read_settings(file, s->interrupt_fd, s->fault);
	const char *path;

	if (!now)
		return s->fault->status;
	json_object_foreach(s->files[file].settings, path, value)
	{
		if (!effective_config_is_from(now, path, setup_paths[file]) &&
			strcmp(effective_config_value(now, path), json_string_value(value)) != 0)
			fault_set(s->fault, EXIT_BAD_CONFIG, "conflict",
				"remove the setting from that file",
				"%s has %s, which would override %s",
				effective_config_origin(now, path), path, setup_paths[file]);
	}
	json_object_foreach(before, path, value)
	{
		warn_of_loss(s, before, now, path);
	}
	if (file == SETUP_SHARE_TLS) /* the next file's losses are only its own */
		json_object_update(s->share, now);
	json_decref(now);
	return s->fault->status;
}

/* The same for the drop-in of client.ini. */
static int check_client(struct setup *s)
{
	profile_free(&s->client);
	if (plan_read_client(s, &s->client) != 0 || plan_client_is_ours(s))
		return s->fault->status;
	return fault_set(s->fault, EXIT_BAD_CONFIG, "conflict", "remove the setting from that file",
		"%s has 'server =', which would override " SETUP_CLIENT_FILE,
		s->client.server_place ? s->client.server_place : "another file");
}

int changes_write(struct setup *s)
{
	for (size_t i = 0; i < json_array_size(s->folders); i++)
		if (make_folder(s, json_string_value(json_array_get(s->folders, i))) != 0)
			return s->fault->status;
	for (enum setup_file file = 0; file < SETUP_FILES; file++) {
		const struct planned *p = &s->files[file];
		if (p->text && (write_file(s, file) != 0 ||
				       (file == SETUP_CLIENT && check_client(s) != 0) ||
				       (p->settings && check_settings(s, file) != 0)))
			return s->fault->status;
	}
	return 0;
}

int changes_rewrite(struct setup *s, enum setup_file file)
{
	char *text = plan_text(file, s->files[file].settings);
	struct outfile out;

	if (!text)
		return fault_no_memory(s->fault);
	if (outfile_open(&out, setup_paths[file], s->fault) == 0) {
		fputs(text, out.file);
		if (set_owner(&out, file, s->fault) == 0)
			outfile_finish(&out, s->fault);
		else
			outfile_drop(&out);
	}
	free(text);
	return s->fault->status;
}

/* ---- Services ---- */

bool changes_systemctl(const char *verb, const char *unit, struct fault *f)
{
	struct fault ignored = {};
	char *text = machine_run(
		(const char *[]){"systemctl", verb, unit, NULL}, -1, f ? f : &ignored);
	bool done = text != NULL;

	free(text);
	return done;
}

int changes_restart(struct setup *s, struct unit *u)
{
	u->restarted = true;
	changes_systemctl("reset-failed", u->name, NULL); /* reset systemd's start rate limit */
	if (!changes_systemctl("restart", u->name, s->fault))
		fault_hint(s->fault, "'journalctl -e -u %s' says why", u->name);
	return setup_pause(s, 0);
}

int changes_enable(struct setup *s, struct unit *u)
{
	if (!changes_systemctl("is-enabled", u->name, NULL) && setup_pause(s, 0) == 0) {
		u->enabled = true;
		changes_systemctl("enable", u->name, s->fault);
	}
	return setup_pause(s, 0);
}

int changes_start_share(struct setup *s, bool is_wanted, bool has_new_server)
{
	struct unit *u = &s->share_unit;
	bool restarts = is_wanted;

	if (u->was_active)
		restarts = has_new_server || s->resumes || s->files[SETUP_CLIENT].text;
	/* Even if nothing was written, as its files may have been edited since its start. */
	if (!restarts && (s->args->share.count > 0 || (is_wanted && s->encrypts))) {
		u->restarted = true; /* for a rollback */
		restarts = !changes_systemctl("reload", u->name, NULL);
	}
	if (restarts && changes_restart(s, u) != 0)
		return s->fault->status;
	return is_wanted ? changes_enable(s, u) : 0;
}

/* ---- Rollback ---- */

static bool restore_unit(const struct unit *u)
{
	bool whole = !u->enabled || changes_systemctl("disable", u->name, NULL);

	if (!u->restarted)
		return whole;
	changes_systemctl("reset-failed", u->name, NULL);
	return changes_systemctl(u->was_active ? "restart" : "stop", u->name, NULL) && whole;
}

void changes_ignore_interrupts(struct setup *s)
{
	/* systemctl inherits this, and gets the terminal's signals too. */
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	fd_clear(&s->interrupt_fd);
}

void changes_roll_back(struct setup *s, const struct unit *server)
{
	bool whole = undo_all(&s->undo);

	whole &= !server || restore_unit(server);
	whole &= restore_unit(&s->share_unit);
	if (!whole)
		console_warn(s->console,
			"not all changes could be rolled back: check " SETUP_FOLDER
			" and 'systemctl status %sdht-share'",
			server ? "dht " : "");
	else if (json_array_size(s->written) > 0)
		console_note(s->console, "all changes were rolled back");
}
