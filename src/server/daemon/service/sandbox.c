/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/service/sandbox.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-bus.h>

#include "sys/path.h"

#define MANAGER "org.freedesktop.systemd1"
#define UNIT    "/org/freedesktop/systemd1/unit/dht_2eservice"
#define SERVICE MANAGER ".Service"

/* Whether `folder`, which has no symbolic links, is `above` or below it. */
static bool is_below(const char *folder, const char *above)
{
	char real[PATH_MAX];

	return realpath(above, real) && path_is_within(folder, real);
}

/* Whether a property lists the folder, or one above it. Its paths are relative to `base`. */
static bool is_listed(sd_bus *bus, const char *property, const char *base, const char *folder)
{
	char **paths = NULL, path[PATH_MAX];
	bool found = false;

	if (sd_bus_get_property_strv(bus, MANAGER, UNIT, SERVICE, property, NULL, &paths) < 0)
		return true;
	for (char **p = paths; p && *p; p++) {
		snprintf(path, sizeof(path), "%s%s", base, *p + strspn(*p, "-+"));
		found |= is_below(folder, path);
		free(*p);
	}
	free(paths);
	return found;
}

static bool is_bound(sd_bus *bus, const char *folder)
{
	sd_bus_message *m = NULL;
	const char *to;
	bool found = false;

	if (sd_bus_get_property(bus, MANAGER, UNIT, SERVICE, "BindPaths", NULL, &m, "a(ssbt)") < 0)
		return true;
	if (sd_bus_message_enter_container(m, 'a', "(ssbt)") > 0)
		while (sd_bus_message_read(m, "(ssbt)", NULL, &to, NULL, NULL) > 0)
			found |= is_below(folder, to);
	sd_bus_message_unref(m);
	return found;
}

bool sandbox_forbids_writing(const char *folder)
{
	char real[PATH_MAX], *protect = NULL;
	sd_bus *bus = NULL;
	bool forbids = realpath(folder, real) && sd_bus_open_system(&bus) >= 0 &&
	               sd_bus_get_property_string(
			       bus, MANAGER, UNIT, SERVICE, "ProtectSystem", NULL, &protect) >= 0 &&
	               strcmp(protect, "strict") == 0 &&
	               !is_listed(bus, "StateDirectory", "/var/lib/", real) &&
	               !is_listed(bus, "RuntimeDirectory", "/run/", real) &&
	               !is_listed(bus, "ReadWritePaths", "", real) && !is_bound(bus, real);

	free(protect);
	sd_bus_flush_close_unref(bus);
	return forbids;
}
