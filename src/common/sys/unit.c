/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/unit.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sys/fd.h"
#include "sys/group.h"
#include "sys/path.h"

/* The settings that are lists of paths. */
static const struct unit_list {
	const char *name, *base;
	bool binds, lets_write, hides;
} lists[] = {
	{"BindPaths", "", .binds = true, .lets_write = true},
	{"BindReadOnlyPaths", "", .binds = true},
	{"InaccessiblePaths", "", .hides = true},
	{"ReadWritePaths", "", .lets_write = true},
	{"RuntimeDirectory", "/run/", .lets_write = true},
	{"StateDirectory", "/var/lib/", .lets_write = true},
};

/* A word is a path, or SOURCE:DESTINATION:OPTIONS for a bind mount. It may have - or + before it,
 * and is in quotes if it has a blank. */
static void read_list(struct unit *u, const struct unit_list *list, char *words)
{
	char path[PATH_MAX], real[PATH_MAX];

	while (words && u->path_count < UNIT_PATHS) {
		bool is_quoted = *words == '"';
		words += strspn(words, "\"-+");
		char *word = strsep(&words, is_quoted ? "\"" : " ");
		const char *from = list->binds ? strsep(&word, ":") : word,
			   *to = list->binds ? strsep(&word, ":") : word;
		if (!to || !*to)
			continue;
		snprintf(path, sizeof(path), "%s%s", list->base, to);
		char *name = strdup(list->hides && realpath(path, real) ? real : path);
		if (name)
			u->paths[u->path_count++] = (struct unit_path){.name = name,
				.list = list,
				.from = list->binds ? open(from, O_PATH | O_CLOEXEC) : -1};
	}
}

void unit_read(struct unit *u, FILE *shown)
{
	char *line = NULL;
	size_t size = 0;

	while (getline(&line, &size, shown) > 0) {
		char *value = line;
		line[strcspn(line, "\n")] = '\0';
		const char *name = strsep(&value, "=");
		if (!value || !*value)
			continue;
		if (strcmp(name, "User") == 0)
			snprintf(u->user, sizeof(u->user), "%s", value);
		if (strcmp(name, "SupplementaryGroups") == 0)
			snprintf(u->groups, sizeof(u->groups), "%s", value);
		if (strcmp(name, "ProtectSystem") == 0)
			u->protects_system = strcmp(value, "strict") == 0;
		if (strcmp(name, "PrivateTmp") == 0)
			u->has_own_tmp = strcmp(value, "no") != 0;
		if (strcmp(name, "ProtectHome") == 0) {
			u->closes_home = strcmp(value, "yes") == 0;
			u->protects_home = u->closes_home || strcmp(value, "tmpfs") == 0;
		}
		for (size_t i = 0; i < countof(lists); i++)
			if (strcmp(name, lists[i].name) == 0)
				read_list(u, &lists[i], value);
	}
	free(line);
}

void unit_ask(struct unit *u, const char *name, const char *user)
{
	char command[100];

	*u = (struct unit){};
	snprintf(u->user, sizeof(u->user), "%s", user);
	snprintf(command, sizeof(command), "systemctl show %s 2>/dev/null", name);
	FILE *shown = access("/run/systemd/system", F_OK) == 0 ? popen(command, "re") : NULL;
	if (!shown)
		return;
	unit_read(u, shown);
	pclose(shown);
}

const char *unit_locate(const struct unit *u, const char *path, char out[static PATH_MAX])
{
	bool is_home = path_is_within(path, "/home") || path_is_within(path, "/root") ||
	               path_is_within(path, "/run/user");
	const struct unit_path *bind = NULL;

	snprintf(out, PATH_MAX, "%s", path);
	for (const struct unit_path *p = u->paths; p < u->paths + u->path_count; p++) {
		if (!path_is_within(path, p->name))
			continue;
		if (p->list->hides)
			return "InaccessiblePaths=";
		if (p->list->binds && (!bind || path_is_within(p->name, bind->name)))
			bind = p;
	}
	if (is_home && (bind ? u->closes_home : u->protects_home))
		return "ProtectHome=";
	/* The service does not pass through the folders above a mount's source, so neither may we.
	 */
	if (bind)
		snprintf(
			out, PATH_MAX, "/proc/self/fd/%d%s", bind->from, path + strlen(bind->name));
	else if (u->has_own_tmp &&
		 (path_is_within(path, "/tmp") || path_is_within(path, "/var/tmp")))
		return "PrivateTmp=";
	return NULL;
}

const char *unit_hides(const struct unit *u, const char *path, char out[static PATH_MAX])
{
	const char *setting = unit_locate(u, path, out);
	char real[PATH_MAX], ignored[PATH_MAX];

	if (setting || strcmp(out, path) != 0 || !realpath(path, real))
		return setting;
	return unit_locate(u, real, ignored);
}

bool unit_forbids_writing(const struct unit *u, const char *folder)
{
	char real[PATH_MAX], writable[PATH_MAX];
	bool forbids = u->protects_system && realpath(folder, real);

	for (const struct unit_path *p = u->paths; forbids && p < u->paths + u->path_count; p++)
		forbids = !p->list->lets_write || !realpath(p->name, writable) ||
		          !path_is_within(real, writable);
	return forbids;
}

bool unit_become(const struct unit *u)
{
	const struct passwd *p = getpwnam(u->user);
	static gid_t groups[GROUPS_MAX];
	int count = GROUPS_MAX;

	if (!p || getgrouplist(u->user, p->pw_gid, groups, &count) < 0)
		return false;
	for (char *rest = strdupa(u->groups); rest && count < GROUPS_MAX;) {
		const struct group *g = getgrnam(strsep(&rest, " "));
		if (g)
			groups[count++] = g->gr_gid;
	}
	/* access() goes by the real ids. */
	return setgroups((size_t)count, groups) == 0 && setresgid(p->pw_gid, p->pw_gid, 0) == 0 &&
	       setresuid(p->pw_uid, p->pw_uid, 0) == 0;
}

void unit_return_to_root(void)
{
	if (setresuid(0, 0, 0) != 0 || setresgid(0, 0, 0) != 0)
		abort();
}

void unit_fini(struct unit *u)
{
	for (struct unit_path *p = u->paths; p < u->paths + u->path_count; p++) {
		free(p->name);
		fd_close(p->from);
	}
}
