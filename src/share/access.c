/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/access.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/io/fs_thread.h"
#include "sys/local_user.h"
#include "sys/unit.h"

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

/* The unit has no user if the check is not for the service. Returns whether it has warned. */
static bool warn_of(const char *path, const struct unit *u, struct console *c)
{
	char seen_as[PATH_MAX];
	const char *hidden_by = unit_locate(u, path, seen_as);
	const char *fault = hidden_by ? NULL
	                              : fault_of(seen_as, read_path, "its mount does not answer");

	/* Its links can be followed, now that the mount has answered. */
	if (!hidden_by && !fault)
		hidden_by = unit_hides(u, path, seen_as);
	if (hidden_by)
		console_warn(c, "%s: %s hides it from the service: " HINT_SERVICE, path, hidden_by);
	else if (fault && u->user[0] && strcmp(fault, strerror(EACCES)) == 0)
		console_warn(c, "%s: the service's user %s may not read it: " HINT_SERVICE, path,
			u->user);
	else if (fault)
		console_warn(c, "%s: %s", path, fault);
	return hidden_by || fault;
}

static size_t check_settings(
	const struct share_config *config, const struct unit *u, struct console *c)
{
	static const char folder[] = CONF_SHARE_FILE ".d";
	size_t bad = 0;

	if ((access(folder, F_OK) == 0 || errno != ENOENT) && warn_of(folder, u, c))
		return 1;
	if (*config->conf.key_file && !config->may_have_credential)
		bad += warn_of(config->conf.key_file, u, c);
	for (const struct conf_name *n = config->sources.names; n; n = n->next)
		bad += warn_of(n->name, u, c);
	return bad;
}

int access_check(const struct share_config *config, struct console *c)
{
	const char *file = config->sources.main_file;
	bool is_for_service = geteuid() == 0 && (!file || strcmp(file, CONF_SHARE_FILE) == 0);
	struct unit u = {};
	size_t settings = 0, folders = 0;

	if (is_for_service)
		unit_ask(&u, "dht-share.service", LOCAL_USER_SHARE);
	if (is_for_service && unit_become(&u))
		settings = check_settings(config, &u, c);
	else
		u.user[0] = '\0';
	for (size_t i = 0; i < config->folder_count; i++)
		folders += warn_of(config->folders[i], &u, c);
	unit_fini(&u);
	if (settings > 0)
		return fault_set(&c->fault, EXIT_BAD_CONFIG, "config",
			"keep them in " DHT_SYSCONFDIR "/dht, readable for all, and a key only for "
			"the service's group",
			"the service cannot read its settings");
	if (folders > 0)
		return fault_set(&c->fault, EXIT_UNHEALTHY, "noFolder",
			"the settings are valid, and a folder is shared as soon as it can be read",
			"%zu of %zu folders cannot be shared", folders, config->folder_count);
	return 0;
}
