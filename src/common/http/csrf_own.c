/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides whether a DNS name belongs to this machine (see csrf.h). */
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "http/csrf.h"

#define BLANKS " \t\r\n"

/* Compares two DNS names. `other` may end with a dot. */
static bool is_same(const char *name, const char *other)
{
	size_t len = strlen(name);

	return strncasecmp(name, other, len) == 0 && (!other[len] || strcmp(other + len, ".") == 0);
}

static bool is_search_domain(const char *domain)
{
	FILE *f = fopen("/etc/resolv.conf", "re");
	char line[2048], *rest;
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f)) {
		const char *word = strtok_r(line, BLANKS, &rest);
		if (!word || (strcmp(word, "search") != 0 && strcmp(word, "domain") != 0))
			continue;
		while (!found && (word = strtok_r(NULL, BLANKS, &rest)))
			found = is_same(domain, word);
	}
	if (f)
		fclose(f);
	return found;
}

/* Whether `name` is the canonical name of `host`, as hostname -f prints it. */
static bool is_canonical(const char *name, const char *host)
{
	const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;

	if (getaddrinfo(host, NULL, &hints, &found) != 0)
		return false;
	bool same = found->ai_canonname && is_same(name, found->ai_canonname);
	freeaddrinfo(found);
	return same;
}

static bool is_name_of(const char *name, const struct addr *local)
{
	struct sockaddr_storage ss;
	socklen_t len = addr_to_sockaddr(local, ip_is_v4(&local->ip), &ss);
	char found[CSRF_NAME_MAX];

	return !ip_is_unspecified(&local->ip) &&
	       getnameinfo((struct sockaddr *)&ss, len, found, sizeof(found), NULL, 0,
		       NI_NAMEREQD) == 0 &&
	       is_same(name, found);
}

bool csrf_is_own_name(const char *name, const struct addr *local)
{
	char host[CSRF_NAME_MAX] = "";

	if (gethostname(host, sizeof(host) - 1) != 0)
		return false;
	size_t label = strcspn(host, ".");
	if (strncasecmp(name, host, label) != 0 || name[label] != '.')
		return false;
	return is_same(name, host) || is_search_domain(name + label + 1) ||
	       is_canonical(name, host) || is_name_of(name, local);
}
