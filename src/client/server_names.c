/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/server_names.h"

#include <stdio.h>
#include <string.h>

#include "base/addr.h"
#include "client/dht.h"

#define FOR    "for "
#define BLANKS " \t\n"

bool server_names_has(const struct server_names *l, const char *name)
{
	for (size_t i = 0; i < l->count; i++)
		if (strcmp(l->names[i], name) == 0)
			return true;
	return false;
}

static void add_one(struct server_names *l, const char *text, size_t len)
{
	char name[SERVER_NAMES_ONE_MAX];
	struct addr a;

	if (len == 0 || len >= sizeof(name) || l->count == SERVER_NAMES_MAX)
		return;
	snprintf(name, sizeof(name), "%.*s", (int)len, text);
	if (addr_parse(name, DHT_PORT, &a) == 0)
		addr_format_short(&a, DHT_PORT, name);
	if (!server_names_has(l, name))
		memcpy(l->names[l->count++], name, sizeof(name));
}

void server_names_add(struct server_names *l, const char *text)
{
	while (text && *(text += strspn(text, "," BLANKS))) {
		size_t len = strcspn(text, "," BLANKS);

		add_one(l, text, len);
		text += len;
	}
}

void server_names_format(const struct server_names *l, char *out, size_t size)
{
	size_t used = 0;

	out[0] = '\0';
	for (size_t i = 0; i < l->count; i++) {
		const char *comma = used ? ", " : "";

		if (used + strlen(comma) + strlen(l->names[i]) < size)
			used += (size_t)snprintf(
				out + used, size - used, "%s%s", comma, l->names[i]);
	}
}

static bool read_line(FILE *file, char *line, int size)
{
	if (!fgets(line, size, file))
		return false;
	line[strcspn(line, "\n")] = '\0';
	return true;
}

bool server_names_read(struct server_names *l, const char *path, const char *setting)
{
	char line[SERVER_NAMES_TEXT_MAX];
	FILE *file = fopen(path, "re");
	struct server_names set = {};
	struct addr a, b;

	if (!file)
		return false;
	server_names_add(&set, setting);
	const char *through = line + strlen(FOR);
	bool fits = read_line(file, line, sizeof(line)) && strncmp(line, FOR, strlen(FOR)) == 0 &&
	            (strcmp(through, setting) == 0 ||
			    (addr_parse(through, DHT_PORT, &a) == 0 &&
				    addr_parse(setting, DHT_PORT, &b) == 0 && addr_equal(&a, &b)));
	for (int i = 0; fits && i < SERVER_NAMES_MAX && read_line(file, line, sizeof(line)); i++)
		if (addr_parse(line, DHT_PORT, &a) == 0 || server_names_has(&set, line))
			server_names_add(l, line);
	fclose(file);
	return fits;
}

void server_names_discovered(struct server_names *out, const char *setting, const char *dhtd_file,
	const char *share_file)
{
	struct addr first;

	*out = (struct server_names){};
	server_names_add(out, setting);
	out->count = out->count > 0 ? 1 : 0;
	if (!server_names_read(out, dhtd_file, out->names[0]) &&
		(addr_parse(out->names[0], DHT_PORT, &first) != 0 || !ip_is_loopback(&first.ip)))
		out->count = 0;
	(void)server_names_read(out, share_file, setting);
	server_names_add(out, setting);
}
