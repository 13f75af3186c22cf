/* SPDX-License-Identifier: BSD-2-Clause */
/* Applies the setup plan, and rolls it back on failure. */
#include "tools/dhtctl/setup/setup_impl.h"

#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/secretfile.h"
#include "sys/clock.h"
#include "tools/dhtctl/outfile.h"
#include "tools/dhtctl/setup/machine.h"
#include "tools/dhtctl/setup/printed.h"
#include "tools/dhtctl/setup/undo.h"

struct unit {
	const char *name;
	bool was_active, restarted, enabled; /* the last two: whether this run of dhtctl did it */
};

struct changes {
	struct setup *setup;
	struct undo undo;
	struct unit server, share;
};

static int file_fault(struct fault *f, const char *what, const char *path)
{
	return fault_set(f, fault_file_status(errno), "file", NULL, "cannot %s %s: %s", what, path,
		strerror(errno));
}

/* ---- Files ---- */

static int make_folder(struct changes *c, const char *path)
{
	struct fault *f = c->setup->fault;

	if (access(path, F_OK) == 0)
		return 0;
	if (mkdir(path, 0755) != 0)
		return file_fault(f, "make", path);
	json_array_append_new(c->setup->written, json_string(path));
	return undo_made(&c->undo, path, f);
}

/* Sets owner and mode: root and the service's group, 0640, for the key. Other files keep theirs. */
static int set_owner(struct outfile *out, enum setup_file file, struct fault *f)
{
	int fd = fileno(out->file);

	if (file != SETUP_KEY)
		return fchmod(fd, 0644) == 0 ? outfile_dress(out, f)
		                             : file_fault(f, "write", out->name);
	const struct group *group = getgrnam(SECRETFILE_SERVICE);
	if (!group)
		return fault_set(f, EXIT_FAILED, "noGroup", "run systemd-sysusers to create it",
			"there is no group " SECRETFILE_SERVICE);
	if (fchown(fd, 0, group->gr_gid) != 0 || fchmod(fd, 0640) != 0)
		return file_fault(f, "write", out->name);
	return 0;
}

static int write_file(struct changes *c, enum setup_file file)
{
	const struct planned *p = &c->setup->files[file];
	const char *path = setup_paths[file];
	struct fault *f = c->setup->fault;
	char folder[PATH_MAX];
	struct outfile out;

	snprintf(folder, sizeof(folder), "%.*s", (int)(strrchr(path, '/') - path), path);
	if (make_folder(c, folder) != 0 || outfile_open(&out, path, f) != 0)
		return f->status;
	if (set_owner(&out, file, f) != 0 ||
		undo_remember(&c->undo, out.path, p->replaces, f) != 0) {
		outfile_drop(&out);
		return f->status;
	}
	fputs(p->text, out.file);
	json_array_append_new(c->setup->written, json_string(path));
	return outfile_finish(&out, f);
}

/* Checks that the new file's settings take effect, as a file later in the order may override
 * them. */
static int check_file(struct setup *s, enum setup_file file)
{
	json_t *now = plan_read_settings(s, file, s->fault), *value;
	const char *path;

	json_object_foreach(s->files[file].settings, path,
		value) if (now && !printed_is_from(now, path, setup_paths[file]) &&
			   strcmp(printed_value(now, path), json_string_value(value)) != 0)
		fault_set(s->fault, EXIT_BAD_CONFIG, "conflict",
			"remove the setting from that file", "%s has %s, which would override %s",
			printed_place(now, path), path, setup_paths[file]);
	json_decref(now);
	return s->fault->status;
}

static int write_files(struct changes *c)
{
	struct setup *s = c->setup;

	for (size_t i = 0; i < json_array_size(s->folders); i++)
		if (make_folder(c, json_string_value(json_array_get(s->folders, i))) != 0)
			return s->fault->status;
	for (enum setup_file file = 0; file < SETUP_FILES; file++) {
		const struct planned *p = &s->files[file];
		if (p->text &&
			(write_file(c, file) != 0 || (p->settings && check_file(s, file) != 0)))
			return s->fault->status;
	}
	return 0;
}

/* Backs up a file in the server's storage.path for a rollback. With `aside`, also removes it. */
static int remember_stored(struct changes *c, const char *name, bool aside)
{
	char folder[PATH_MAX / 2], path[PATH_MAX];
	struct fault *f = c->setup->fault;

	printed_unquote(printed_value(c->setup->server, "storage.path"), folder, sizeof(folder));
	snprintf(path, sizeof(path), "%s/%s", folder, name);
	if (!*folder || undo_remember(&c->undo, path, aside, f) != 0)
		return f->status;
	return aside && unlink(path) != 0 && errno != ENOENT ? file_fault(f, "remove", path) : 0;
}

/* ---- Services ---- */

/* Runs systemctl. Ctrl-C does not interrupt it, as systemd would continue the job anyway. */
static bool systemctl(const char *verb, const struct unit *u, struct fault *f)
{
	struct fault ignored = {0};
	char *text = machine_run(
		(const char *[]){"systemctl", verb, u->name, NULL}, -1, f ? f : &ignored);
	bool done = text != NULL;

	free(text);
	return done;
}

static int check_interrupt(struct setup *s)
{
	if (!admin_pause(s->admin, clock_ms()))
		return s->fault->status;
	*s->fault = (struct fault){0}; /* Ctrl-C also ends a program that was running */
	return fault_set(s->fault, EXIT_FAILED, "interrupted", NULL, "interrupted");
}

static int restart(struct setup *s, struct unit *u)
{
	u->restarted = true;
	systemctl("reset-failed", u, NULL); /* reset systemd's start rate limit */
	if (!systemctl("restart", u, s->fault))
		fault_hint(s->fault, "'journalctl -e -u %s' says why", u->name);
	varlink_close(&s->admin->varlink);
	return check_interrupt(s);
}

static int enable(struct setup *s, struct unit *u)
{
	if (!systemctl("is-enabled", u, NULL) && check_interrupt(s) == 0) {
		u->enabled = true;
		systemctl("enable", u, s->fault);
	}
	return check_interrupt(s);
}

static int start_server(struct changes *c)
{
	struct setup *s = c->setup;

	if (!s->resumes && !s->files[SETUP_SERVER].text && !s->files[SETUP_KEY].text &&
		await_is_current(s))
		return enable(s, &c->server);
	/* The records and members of another cluster must not get into this one. */
	if (s->leaves) {
		c->server.restarted = true;
		if (!systemctl("stop", &c->server, s->fault) ||
			remember_stored(c, "state", true) != 0)
			return s->fault->status;
	}
	if ((!s->is_member && remember_stored(c, "members", s->leaves) != 0) ||
		restart(s, &c->server) != 0)
		return s->fault->status;
	return enable(s, &c->server);
}

/* Starts dht-share if --share was given. A running one is restarted after any change, because it
 * reads client.ini and must announce its files to the new cluster. */
static int start_share(struct changes *c)
{
	struct setup *s = c->setup;
	bool is_wanted = s->args->share.count > 0;
	bool is_stale = c->server.restarted || json_array_size(s->written) > 0;

	if ((c->share.was_active ? is_stale : is_wanted) && restart(s, &c->share) != 0)
		return s->fault->status;
	return is_wanted ? enable(s, &c->share) : 0;
}

/* ---- Rollback ---- */

static bool restore_unit(const struct unit *u)
{
	bool whole = !u->enabled || systemctl("disable", u, NULL);

	if (!u->restarted)
		return whole;
	systemctl("reset-failed", u, NULL);
	return systemctl(u->was_active ? "restart" : "stop", u, NULL) && whole;
}

static void take_back(struct changes *c)
{
	struct setup *s = c->setup;
	int interrupt_fd = s->admin->varlink.interrupt_fd;

	s->admin->varlink.interrupt_fd = -1;
	/* Ignore signals during the rollback. systemctl inherits that, and gets the terminal's
	 * signals too. */
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	if (c->server.restarted && !s->is_member) {
		await_leaving(s);
		/* Stop the server before the files are restored: it writes its member list on
		 * exit. */
		systemctl("stop", &c->server, NULL);
	}
	bool whole = undo_all(&c->undo);
	whole &= restore_unit(&c->server);
	whole &= restore_unit(&c->share);
	s->admin->varlink.interrupt_fd = interrupt_fd;
	if (!whole)
		console_warn(&s->admin->console,
			"not all changes could be rolled back: check " SETUP_FOLDER
			" and 'systemctl status dht dht-share'");
	else if (json_array_size(s->written) > 0)
		console_note(&s->admin->console, "all changes were rolled back");
}

int apply_all(struct setup *s)
{
	struct changes c = {.setup = s, .server.name = "dht", .share.name = "dht-share"};

	c.server.was_active = systemctl("is-active", &c.server, NULL);
	c.share.was_active = systemctl("is-active", &c.share, NULL);
	if (check_interrupt(s) == 0 && write_files(&c) == 0 && start_server(&c) == 0 &&
		(!s->has_seed || await_cluster(s) == 0) && start_share(&c) == 0) {
		s->kept = undo_forget(&c.undo);
		return 0;
	}
	check_interrupt(s);
	take_back(&c);
	return s->fault->status;
}
