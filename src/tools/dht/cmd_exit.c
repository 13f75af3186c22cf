/* SPDX-License-Identifier: BSD-2-Clause */
/* dht exit: asks a server to stop. */
#include <string.h>

#include "base/exitcode.h"
#include "sys/text_json.h"
#include "cli/secret.h"
#include "cli/waiting.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "session/session.h"

#define PASSWORD_MAX 1024
#define WAIT_S       10 /* a server stops within 5 s */
#define WAIT_MAX_MS  600000

struct exit_args {
	const char *password_file;
	uint32_t wait_ms;
};

static const struct opt options[] = {
	{"password-file", 0, OPT_TEXT, "F", "read the password from this file, not a prompt",
		offsetof(struct exit_args, password_file), 0, 0, NULL},
	{"wait", 0, OPT_MS, "T", "how long the server may take to stop" OPT_DEFAULT(WAIT_S, "s"),
		offsetof(struct exit_args, wait_ms), 1, WAIT_MAX_MS, NULL},
	{},
};

static const struct column columns[] = {
	{.key = "server", .title = "server"},
	{.key = "stopped", .title = "stopped"},
	{},
};

static int stop(struct session *s, const char *password, uint32_t wait_ms)
{
	char server[CONNECT_SERVER_TEXT];
	struct dht_trip trip = {};

	waiting_start("for the server to stop");
	int err = dht_exit(s->dht, password, wait_ms);
	waiting_end();
	if (err == DHT_ERR_REFUSED) {
		connect_fault(s, err);
		connect_server(s, server);
		snprintf(s->console.fault.message, sizeof(s->console.fault.message),
			"%s still answers", server);
		fault_hint(&s->console.fault, "the password is wrong, or the server has none, or "
					      "this machine is not in its "
					      "clients.trusted (its log says which: exitWrong, "
					      "exitUnset, exitUntrusted)");
		return s->console.fault.status;
	}
	if (err)
		return connect_fault(s, err);
	dht_last_trip(s->dht, &trip);
	return render_sheet(&s->console, columns,
		json_pack("{s:o, s:b}", "server", text_json(trip.server), "stopped", true),
		EXIT_DONE);
}

static int exit_run(const struct invocation *v)
{
	const struct exit_args *given = v->args;
	struct session *s = v->context;
	char password[PASSWORD_MAX];
	int status;

	s->first_only = true;
	if (given->password_file)
		status = secret_file(given->password_file, SECRETFILE_SERVICE, password,
			sizeof(password), &s->console.fault);
	else
		status = secret_ask("Password: ", password, sizeof(password), &s->console.fault);
	if (status == 0)
		status = connect_open(s);
	if (status == 0)
		status = stop(s, password, given->wait_ms ? given->wait_ms : WAIT_S * 1000);
	explicit_bzero(password, sizeof(password));
	return status;
}

const struct subcommand cmd_exit = {
	.name = "exit",
	.summary = "ask the server to stop; needs its password",
	.brief = "stop a server",
	.notes = "Exit status: 0 it stopped, 4 it still answers, 3 it is unreachable.",
	.options = {options},
	.args_size = sizeof(struct exit_args),
	.example = "dht -S 192.0.2.11 exit --password-file ~/password",
	.run = exit_run,
};
