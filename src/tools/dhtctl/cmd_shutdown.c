/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl shutdown: stops the server, and waits until it is gone. */
#include <errno.h>
#include <signal.h>

#include "base/exitcode.h"
#include "sys/clock.h"
#include "cli/waiting.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define WAIT_S  10 /* a server stops within 5 s */
#define LOOK_MS 20

static const struct column columns[] = {{.key = "stopped", .title = "stopped"}, {}};

/* Whether the daemon has exited. Checks the process first, because with socket activation a
 * connection would start a new daemon. */
static bool has_gone(struct admin *a, pid_t process)
{
	struct fault f = {};

	if (process > 0 && kill(process, 0) < 0 && errno == ESRCH)
		return true;
	if (varlink_open(&a->varlink, &f) != 0)
		return f.status == EXIT_UNREACHABLE;
	varlink_close(&a->varlink);
	return false;
}

static int still_there(struct admin *a)
{
	return fault_set(&a->console.fault, EXIT_NO_ANSWER, "stillThere", "systemctl status dht",
		"dhtd at %s is still running after 10s", a->varlink.path);
}

/* Waits for the daemon to exit. It closes the connection shortly before its process ends. */
static int wait_gone(struct admin *a, pid_t process)
{
	uint64_t end = clock_ms() + WAIT_S * UINT64_C(1000);

	if (!varlink_wait_closed(&a->varlink))
		return still_there(a);
	varlink_close(&a->varlink);
	while (!has_gone(a, process)) {
		if (clock_left_ms(end) == 0)
			return still_there(a);
		admin_pause(a, clock_ms() + LOOK_MS);
	}
	return 0;
}

static int shutdown_run(const struct invocation *v)
{
	struct admin *a = v->context;
	json_t *status = admin_ask(a, CONTROL "GetStatus", NULL);
	pid_t process = (pid_t)reply_number(status, "processId");

	if (status)
		json_decref(admin_ask(a, CONTROL "Shutdown", NULL));
	json_decref(status);
	waiting_start("for dhtd to stop");
	if (a->console.fault.status == 0)
		wait_gone(a, process);
	waiting_end();
	if (a->console.fault.status != 0)
		return a->console.fault.status;
	return render_sheet(&a->console, columns, json_pack("{s:b}", "stopped", true), EXIT_DONE);
}

const struct subcommand cmd_shutdown = {
	.name = "shutdown",
	.summary = "stop the server, and wait until it has exited",
	.brief = "stop the server",
	.notes = "The unit then stays stopped until 'systemctl start dht', a reboot, or\n"
		 "until the Debian package is reinstalled or upgraded.\n"
		 "Exit status: 0 stopped, 6 still running after " OPT_DIGITS(
			 WAIT_S) " s, 4 not permitted.",
	.example = "dhtctl shutdown && systemctl start dht",
	.run = shutdown_run,
};
