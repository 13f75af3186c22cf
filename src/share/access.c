/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/access.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/io/fs_thread.h"
#include "share/unit.h"
#include "sys/group.h"
#include "sys/local_user.h"

#define STAT_MS      5000
#define HINT_SERVICE "see THE SERVICE in dht-share(1)"

static void stat_path(struct fs_thread *t)
{
	t->error = stat(t->path, &t->st) == 0 ? 0 : errno;
}

static void read_path(struct fs_thread *t)
{
	stat_path(t);
	if (t->error == 0 && access(t->path, S_ISDIR(t->st.st_mode) ? R_OK | X_OK : R_OK) != 0)
		t->error = errno;
}

static const char *fault_of(const char *path, fs_thread_call *call, const char *if_hung)
{
	struct fs_thread *t = strlen(path) < PATH_MAX ? fs_thread_new(-1) : NULL;
	const char *fault = NULL;

	if (!t)
		return NULL;
	strcpy(t->path, path);
	fs_thread_start(t, call);
	if (!fs_thread_wait(t, STAT_MS))
		fault = if_hung;
	else if (t->error)
		fault = strerror(t->error);
	else if (!S_ISDIR(t->st.st_mode) && !S_ISREG(t->st.st_mode))
		fault = "neither a folder nor a file";
	fs_thread_free(t);
	return fault;
}

const char *access_fault_of(const char *path)
{
	return fault_of(path, stat_path, NULL);
}

/* Takes on the identity that the unit gives the service. Returns false if there is no such user. */
static bool become(const char *user, char *more_groups)
{
	const struct passwd *p = getpwnam(user);
	static gid_t groups[GROUPS_MAX];
	int count = GROUPS_MAX;
	char *rest = NULL;

	if (!p || getgrouplist(user, p->pw_gid, groups, &count) < 0)
		return false;
	for (const char *name = strtok_r(more_groups, " ", &rest); name && count < GROUPS_MAX;
		name = strtok_r(NULL, " ", &rest)) {
		const struct group *g = getgrnam(name);
		if (g)
			groups[count++] = g->gr_gid;
	}
	return setgroups((size_t)count, groups) == 0 && setgid(p->pw_gid) == 0 &&
	       setuid(p->pw_uid) == 0;
}

/* user is the service's, or NULL. Returns whether it has warned. */
static bool warn_of(const char *path, const char *seen_as, const char *user, struct console *c)
{
	const char *fault = fault_of(seen_as, read_path, "its mount does not answer");

	if (fault && user && strcmp(fault, strerror(EACCES)) == 0)
		console_warn(
			c, "%s: the service's user %s may not read it: " HINT_SERVICE, path, user);
	else if (fault)
		console_warn(c, "%s: %s", path, fault);
	return fault;
}

static size_t check_folders(const struct share_config *config, const struct unit *u,
	const char *user, struct console *c)
{
	char seen_as[PATH_MAX];
	size_t bad = 0;

	for (size_t i = 0; i < config->folder_count; i++) {
		const char *hidden_by = unit_locate(u, config->folders[i], seen_as);
		if (hidden_by)
			console_warn(c, "%s: %s hides it from the service: " HINT_SERVICE,
				config->folders[i], hidden_by);
		bad += hidden_by || warn_of(config->folders[i], seen_as, user, c);
	}
	return bad;
}

static size_t check_settings(const struct share_config *config, const char *user, struct console *c)
{
	static const char folder[] = CONF_SHARE_FILE ".d";
	size_t bad = 0;

	if ((access(folder, F_OK) == 0 || errno != ENOENT) && warn_of(folder, folder, user, c))
		return 1;
	if (*config->conf.key_file && !config->may_have_credential)
		bad += warn_of(config->conf.key_file, config->conf.key_file, user, c);
	for (const struct conf_name *n = config->sources.names; n; n = n->next)
		bad += warn_of(n->name, n->name, user, c);
	return bad;
}

int access_check(const struct share_config *config, struct console *c)
{
	const char *file = config->sources.main_file, *user = NULL;
	struct unit u = {};
	size_t settings = 0;

	if (geteuid() == 0 && (!file || strcmp(file, CONF_SHARE_FILE) == 0)) {
		unit_ask(&u);
		user = u.user[0] ? u.user : LOCAL_USER_SHARE;
		if (become(user, u.groups))
			settings = check_settings(config, user, c);
		else
			user = NULL;
	}
	size_t folders = check_folders(config, &u, user, c);
	unit_fini(&u);
	if (settings > 0)
		return fault_set(&c->fault, EXIT_BAD_CONFIG, "config",
			"make them readable for all, and a key for the service's group",
			"the service cannot read its settings");
	if (folders > 0)
		return fault_set(&c->fault, EXIT_UNHEALTHY, "noFolder",
			"the settings are valid, and a folder is shared as soon as it can be read",
			"%zu of %zu folders cannot be shared", folders, config->folder_count);
	return 0;
}
