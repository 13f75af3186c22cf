/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/web/own_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/addr.h"

#define NAME_ROOM 256
#define BLANKS    " \t\r\n"

static bool is_host_name(const char *name)
{
	char own[NAME_ROOM] = "";

	if (gethostname(own, sizeof(own) - 1) != 0)
		return false;
	if (strcasecmp(name, own) == 0)
		return true;
	own[strcspn(own, ".")] = '\0';
	return strcasecmp(name, own) == 0;
}

static bool line_has(char *line, const char *name)
{
	char *rest = NULL;
	struct ip ip;

	line[strcspn(line, "#")] = '\0';
	const char *word = strtok_r(line, BLANKS, &rest);
	if (!word || ip_parse(word, &ip) != 0 || !ip_is_loopback(&ip))
		return false;
	while ((word = strtok_r(NULL, BLANKS, &rest)))
		if (strcasecmp(word, name) == 0)
			return true;
	return false;
}

static bool is_in_file(const char *name, const char *hosts_file)
{
	FILE *file = fopen(hosts_file, "re");
	char *line = NULL;
	size_t size = 0;
	bool found = false;

	if (!file)
		return false;
	while (!found && getline(&line, &size, file) > 0)
		found = line_has(line, name);
	free(line);
	fclose(file);
	return found;
}

bool own_name_is(const char *host, const char *hosts_file)
{
	char name[NAME_ROOM];
	const char *port;

	if (!host || addr_split(host, name, sizeof(name), &port) != 0 || !name[0])
		return false;
	size_t last = strlen(name) - 1;
	if (last > 0 && name[last] == '.')
		name[last] = '\0';
	return is_host_name(name) || is_in_file(name, hosts_file);
}
