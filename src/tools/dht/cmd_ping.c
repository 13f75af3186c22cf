/* SPDX-License-Identifier: BSD-2-Clause */
/* dht ping: checks whether a server answers. */
#include "base/exitcode.h"
#include "sys/text_json.h"
#include "cli/cells.h"
#include "cli/waiting.h"
#include "tools/dht/commands.h"
#include "session/connect.h"
#include "session/session.h"

static const struct column columns[] = {
	{.key = "server", .title = "server"},
	{.key = "roundTripMicroseconds",
		.title = "round trip",
		.only = OUTPUT_TABLE,
		.value = cell_micros},
	{.key = "roundTripMicroseconds", .only = OUTPUT_PLAIN},
	{.key = "tries", .title = "tries"},
	{.key = "name", .title = "name"},
	{.key = "members", .title = "members"},
	{.key = "uptimeSeconds", .title = "uptime", .only = OUTPUT_TABLE, .value = cell_duration},
	{.key = "uptimeSeconds", .only = OUTPUT_PLAIN},
	{.key = "protocolVersion", .title = "protocol version"},
	{},
};

static int ping_run(const struct invocation *v)
{
	struct dht_server_info info = {};
	struct session *s = v->context;
	struct dht_trip trip;
	json_t *answer;
	int err;

	s->only_looks_up = true;
	if (connect_open(s) != 0)
		return s->console.fault.status;
	connect_waiting(s);
	err = dht_ping(s->dht, &info);
	waiting_end();
	if (err)
		return connect_fault(s, err);
	dht_last_trip(s->dht, &trip);
	answer = json_pack("{s:o, s:I, s:I}", "server", text_json(trip.server),
		"roundTripMicroseconds", (json_int_t)trip.round_trip_us, "tries",
		(json_int_t)trip.tries);
	/* With --base the reply has none of these fields: it only shows that a server is there. */
	if (!s->flags.base)
		json_object_update_new(
			answer, json_pack("{s:o, s:I, s:I, s:I}", "name", text_json(info.name),
					"members", (json_int_t)info.members, "uptimeSeconds",
					(json_int_t)info.uptime_s, "protocolVersion",
					(json_int_t)info.protocol_version));
	return render_sheet(&s->console, columns, answer, EXIT_DONE);
}

const struct subcommand cmd_ping = {
	.name = "ping",
	.summary = "check that a server answers",
	.brief = "check a server",
	.notes = "Exit status: 0 it answers, 3 nothing is listening, 6 no answer in time.",
	.example = "dht -S 192.0.2.11 ping",
	.run = ping_run,
};
