/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/readable.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/secretfile.h"

#define NAME_TEXT_MAX  40
#define SERVICE_FOLDER DHT_SYSCONFDIR "/dht/"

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

/* Truncates path after the first folder that this process may not enter. Returns false if it may
 * enter them all. It uses stat(), because faccessat() ignores AT_EACCESS before glibc 2.33. */
static bool cut_at_closed(char *path)
{
	char inside[PATH_MAX + 2];
	struct stat st;

	for (char *p = path[0] ? strchr(path + 1, '/') : NULL; p; p = strchr(p + 1, '/')) {
		*p = '\0';
		snprintf(inside, sizeof(inside), "%s/.", path);
		if (stat(inside, &st) != 0 && errno == EACCES)
			return true;
		*p = '/';
	}
	return false;
}

bool readable_is_service(void)
{
	return getenv("INVOCATION_ID") != NULL;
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
	bool its_file = strncmp(file, SERVICE_FOLDER, strlen(SERVICE_FOLDER)) == 0;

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

void readable_error(char text[static READABLE_TEXT_MAX], const char *file, int error)
{
	char user[NAME_TEXT_MAX], group[NAME_TEXT_MAX], path[PATH_MAX], word[READABLE_TEXT_MAX];
	struct stat st;

	snprintf(text, READABLE_TEXT_MAX, "%s", strerror(error));
	if (error != EACCES)
		return;
	const struct passwd *p = getpwuid(geteuid());
	const struct group *g = getgrgid(getegid());
	write_name(user, p ? p->pw_name : NULL, geteuid());
	write_name(group, g ? g->gr_name : NULL, getegid());
	snprintf(path, sizeof(path), "%s", file);
	bool folder = cut_at_closed(path) || (stat(file, &st) == 0 && S_ISDIR(st.st_mode));
	size_t used = strlen(text);
	if (is_for_service(path)) {
		snprintf(text + used, READABLE_TEXT_MAX - used,
			": only root and the group %s may read it: use sudo", service_name);
		return;
	}
	used += (size_t)snprintf(
		text + used, READABLE_TEXT_MAX - used, ": the server runs as %s", user);
	if (!secretfile_shell_word(word, sizeof(word), path))
		return;
	size_t room = READABLE_TEXT_MAX - used;
	int n = snprintf(text + used, room, ": chown root:%s %s && chmod %s %s", group, word,
		folder ? "750" : "640", word);
	/* A truncated command would be worse than none, so leave it out. */
	if (n < 0 || (size_t)n >= room)
		text[used] = '\0';
}
