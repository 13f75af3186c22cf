/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/readable.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/secretfile.h"
#include "sys/path.h"

#define NAME_TEXT_MAX  40
#define SERVICE_FOLDER DHT_SYSCONFDIR "/dht"

static const char *service_name = SECRETFILE_SERVICE;

void readable_set_group(const char *name)
{
	service_name = name;
}

/* Writes a user's or group's name, or its id if name is NULL. */
static void write_name(char to[static NAME_TEXT_MAX], const char *name, unsigned id)
{
	if (name)
		snprintf(to, NAME_TEXT_MAX, "%s", name);
	else
		snprintf(to, NAME_TEXT_MAX, "%u", id);
}

/* Truncates path after the first folder that is missing, or that this process may not enter. It
 * uses stat(), because faccessat() ignores AT_EACCESS before glibc 2.33. */
static void cut_at_obstacle(char *path)
{
	char inside[PATH_MAX + 2];
	struct stat st;

	for (char *p = path[0] ? strchr(path + 1, '/') : NULL; p; p = strchr(p + 1, '/')) {
		*p = '\0';
		snprintf(inside, sizeof(inside), "%s/.", path);
		if (stat(inside, &st) != 0)
			return;
		*p = '/';
	}
}

bool readable_is_service(void)
{
	return getenv("INVOCATION_ID") != NULL;
}

bool readable_may_be_hidden(const char *file)
{
	char path[PATH_MAX], real[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s", file);
	cut_at_obstacle(path);
	bool is_broken_link = lstat(path, &st) == 0;
	bool is_temporary = realpath(dirname(path), real) &&
	                    (path_is_within(real, "/tmp") || path_is_within(real, "/var/tmp"));
	return readable_is_service() && (is_broken_link || is_temporary);
}

bool readable_is_mounted(int fd)
{
	struct statvfs fs;

	return !readable_is_service() && fstatvfs(fd, &fs) == 0 && (fs.f_flag & ST_RDONLY);
}

/* Returns the service's group if a person is checking, by hand, a file that the service may
 * need. Otherwise returns NULL. */
static const struct group *service_group(const char *file)
{
	bool its_file = path_is_within(file, SERVICE_FOLDER);

	if (readable_is_service() || (geteuid() != 0 && !its_file))
		return NULL;
	return getgrnam(service_name);
}

void readable_protect(char *text, size_t size, const char *file)
{
	const struct group *g = service_group(file);
	gid_t gid = g ? g->gr_gid : getegid();
	char group[NAME_TEXT_MAX];
	struct stat st;
	bool stays_readable = stat(file, &st) != 0 || (st.st_gid == gid && st.st_mode & S_IRGRP) ||
	                      (!g && (geteuid() == 0 || st.st_uid == geteuid()));

	g = getgrgid(gid);
	write_name(group, g ? g->gr_name : NULL, gid);
	secretfile_fix(text, size, file, stays_readable ? NULL : group);
}

/* Whether the file's permissions are right for the service, though not for the user who runs this
 * program. A chown to that user's group would then lock the service out. */
static bool is_for_service(const char *file)
{
	const struct group *g = readable_is_service() ? NULL : getgrnam(service_name);
	struct stat st;

	return g && stat(file, &st) == 0 && st.st_gid == g->gr_gid && st.st_mode & S_IRGRP &&
	       g->gr_gid != getegid();
}

int readable_try(const char *file)
{
	int fd = open(file, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

	return fd < 0 ? errno : close(fd);
}

/* Returns the mode that opens the obstacle on the way to a file, or NULL if no hint may change it.
 * Others need a folder that is not dht's as it is, and a sandbox may be what closes it. */
static const char *mode_to_open(const char *obstacle, const char *file)
{
	char real[PATH_MAX], own[PATH_MAX];
	const char *dot = strrchr(file, '.');
	struct stat st;

	if (!realpath(obstacle, real) || stat(real, &st) != 0)
		return NULL;
	if (!S_ISDIR(st.st_mode))
		return "640";
	/* Both services and all clients have files in the top folder. */
	if (realpath(SERVICE_FOLDER, own) && path_is_within(real, own))
		return strcmp(real, own) == 0 ? "755" : "750";
	bool has_drop_ins = strcmp(obstacle, file) == 0 && dot && strcmp(dot, ".d") == 0;
	return has_drop_ins ? "750" : NULL;
}

void readable_error(char text[static READABLE_TEXT_MAX], const char *file, int error)
{
	char user[NAME_TEXT_MAX], group[NAME_TEXT_MAX], path[PATH_MAX], word[READABLE_TEXT_MAX];

	snprintf(text, READABLE_TEXT_MAX, "%s", strerror(error));
	if (error == ENOENT && readable_may_be_hidden(file))
		strcpy(text, READABLE_HIDDEN ": move the file itself to " SERVICE_FOLDER);
	if (error != EACCES)
		return;
	const struct passwd *p = getpwuid(geteuid());
	const struct group *g = getgrgid(getegid());
	write_name(user, p ? p->pw_name : NULL, geteuid());
	write_name(group, g ? g->gr_name : NULL, getegid());
	snprintf(path, sizeof(path), "%s", file);
	cut_at_obstacle(path);
	size_t used = strlen(text);
	if (is_for_service(path)) {
		snprintf(text + used, READABLE_TEXT_MAX - used,
			": only root and the group %s may read it: use sudo", service_name);
		return;
	}
	used += (size_t)snprintf(
		text + used, READABLE_TEXT_MAX - used, ": the server runs as %s", user);
	size_t room = READABLE_TEXT_MAX - used;
	const char *mode = mode_to_open(path, file);
	if (!mode)
		snprintf(text + used, room,
			", and cannot get past %.200s: move the file itself to " SERVICE_FOLDER,
			path);
	if (!mode || !secretfile_shell_word(word, sizeof(word), path))
		return;
	int n = snprintf(
		text + used, room, ": chown root:%s %s && chmod %s %s", group, word, mode, word);
	/* A truncated command would be worse than none, so leave it out. */
	if (n < 0 || (size_t)n >= room)
		text[used] = '\0';
}
