/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/csrf.h"

#include <stdcountof.h>
#include <string.h>
#include <strings.h>

#include "base/addr.h"

bool csrf_foreign_host(const char *host)
{
	char name[IP_TEXT_MAX];
	const char *port;
	struct ip ip;

	if (!host)
		return false;
	if (addr_split(host, name, sizeof(name), &port) != 0)
		return true;
	return strcasecmp(name, "localhost") != 0 && ip_parse(name, &ip) != 0;
}

bool csrf_public_name(const char *host, char name[static CSRF_NAME_MAX])
{
	/* None of these is delegated in the public DNS. */
	static const char *const private[] = {
		".internal", ".local", ".localdomain", ".lan", ".home.arpa", ".svc"};
	const char *port;

	if (!csrf_foreign_host(host))
		return false;
	if (addr_split(host, name, CSRF_NAME_MAX, &port) != 0) {
		name[0] = '\0';
		return true;
	}
	size_t len = strlen(name);
	if (len > 0 && name[len - 1] == '.')
		name[--len] = '\0';
	for (size_t i = 0; i < countof(private); i++) {
		size_t end = strlen(private[i]);
		if (len > end && strcasecmp(name + len - end, private[i]) == 0)
			return false;
	}
	return strchr(name, '.');
}

bool csrf_foreign_origin(const char *origin, const char *host)
{
	if (!origin)
		return false;
	return !host || strncasecmp(origin, "http://", 7) != 0 || strcasecmp(origin + 7, host) != 0;
}
