/* SPDX-License-Identifier: BSD-2-Clause */
#include "conf/server_name.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/addr.h"
#include "base/err.h"

#define LABEL_MAX    63
#define NAME_MAX_LEN 254 /* including a trailing dot */

/* Whether text is a valid DNS label: letters, digits and hyphens, but no hyphen at either end. */
static bool is_label(const char *text, size_t len)
{
	if (len == 0 || len > LABEL_MAX || text[0] == '-' || text[len - 1] == '-')
		return false;
	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)text[i]) && text[i] != '-')
			return false;
	return true;
}

/* Whether text is a host name: labels separated by dots, with an optional final dot. The last label
 * must not be all digits, as that would be a mistyped IP address. */
static bool is_host(const char *text)
{
	for (;;) {
		size_t len = strcspn(text, ".");
		if (!is_label(text, len))
			return false;
		if (text[len] == '\0' || text[len + 1] == '\0')
			return strspn(text, "0123456789") < len;
		text += len + 1;
	}
}

int server_name_parse(const char *text, struct server_name *out)
{
	struct server_name s = {};
	const char *port;
	struct ip ip;

	if (addr_split(text, s.host, NAME_MAX_LEN + 1, &port) ||
		(text[0] == '[' && !strchr(s.host, ':')))
		return DHT_EMALFORMED;
	/* A port is 1 to 65535, without a leading zero. */
	if (port && (*port == '0' || port_parse(port, &s.port)))
		return DHT_EMALFORMED;
	if (ip_parse(s.host, &ip) == 0) {
		if (!ip_is_unicast(&ip))
			return DHT_EINVAL;
		memset(s.host, 0, sizeof(s.host));
		ip_format(&ip, s.host);
	} else if (!is_host(s.host)) {
		return DHT_EMALFORMED;
	}
	*out = s;
	return 0;
}

void server_name_format(const struct server_name *s, char text[static SERVER_NAME_MAX])
{
	bool is_v6 = strchr(s->host, ':') != NULL;

	if (s->port == 0)
		snprintf(text, SERVER_NAME_MAX, "%s", s->host);
	else
		snprintf(text, SERVER_NAME_MAX, is_v6 ? "[%s]:%u" : "%s:%u", s->host, s->port);
}
