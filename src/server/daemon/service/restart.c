/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/service/restart.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-bus.h>

#include "sys/clock.h"

#define SYSTEMD "org.freedesktop.systemd1"

#define ASK_US (RESTART_ASK_MS * UINT64_C(1000))

/* Waits up to ASK_US for the D-Bus handshake. The method calls below would wait for it without a
 * timeout. */
static bool is_let_in(sd_bus *bus)
{
	uint64_t now_us = clock_monotonic_us(), end_us = now_us + ASK_US;

	while (sd_bus_is_ready(bus) <= 0) {
		int done = sd_bus_process(bus, NULL);

		/* Process what has arrived before checking the deadline, because this thread may
		 * itself have been scheduled late. */
		if (done < 0 || (done == 0 && now_us >= end_us))
			return false;
		if (done == 0)
			sd_bus_wait(bus, end_us - now_us);
		now_us = clock_monotonic_us();
	}
	return true;
}

static bool is_restart_job(sd_bus *bus)
{
	sd_bus_message *unit = NULL, *job = NULL;
	const char *path;
	char *type = NULL;
	uint32_t id;

	bool is = sd_bus_call_method(bus, SYSTEMD, "/org/freedesktop/systemd1", SYSTEMD ".Manager",
			  "GetUnitByPID", NULL, &unit, "u", UINT32_C(0)) >= 0 &&
	          sd_bus_message_read(unit, "o", &path) > 0 &&
	          sd_bus_get_property(
			  bus, SYSTEMD, path, SYSTEMD ".Unit", "Job", NULL, &job, "(uo)") >= 0 &&
	          sd_bus_message_read(job, "(uo)", &id, &path) > 0 && id != 0 &&
	          sd_bus_get_property_string(
			  bus, SYSTEMD, path, SYSTEMD ".Job", "JobType", NULL, &type) >= 0 &&
	          strcmp(type, "restart") == 0;
	sd_bus_message_unref(unit);
	sd_bus_message_unref(job);
	free(type);
	return is;
}

bool restart_is_meant(bool has_notice)
{
	sd_bus *bus = NULL;

	/* Without a service manager, nothing restarts this process. */
	if (!getenv("NOTIFY_SOCKET"))
		return false;
	if (has_notice)
		return true;
	bool is = sd_bus_open_system(&bus) >= 0 &&
	          sd_bus_set_method_call_timeout(bus, ASK_US) >= 0 && is_let_in(bus) &&
	          is_restart_job(bus);
	sd_bus_close_unref(bus);
	return is;
}
