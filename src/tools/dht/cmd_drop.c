/* SPDX-License-Identifier: BSD-2-Clause */
/* dht drop: withdraws what put announced. */
#include "tools/dht/announce.h"
#include "tools/dht/commands.h"
#include "session/connect.h"

static int drop_all(struct announce *a, struct session *s, const struct announce_args *given)
{
	struct fault *f = &s->console.fault;

	for (bool first = true; input_wait(&a->input, f) && announce_prepare(a, f); first = false) {
		/* Ping first, because a lookup that times out does not show that the server is
		 * down. A server that cannot reach the rest of its cluster leaves lookups
		 * unanswered, but accepts withdrawals. */
		if (first && announce_ping(s) != 0)
			return f->status;
		announce_look(a, s);
		announce_send(a, s, true);
		if (!announce_show(a, s))
			break;
		if (connect_is_lossy(s))
			input_widen(&a->input);
		input_next(&a->input, f);
	}
	input_some(&a->input, &given->input, f);
	return announce_end(a, s, false);
}

static int drop_run(const struct invocation *v)
{
	struct session *s = v->context;
	struct announce a;
	int status;

	if (session_no_base(s, "dht drop") != 0)
		return s->console.fault.status;
	status = announce_init(&a, v, "withdrawn");
	if (status == 0)
		status = drop_all(&a, s, v->args);
	announce_fini(&a);
	return status;
}

const struct subcommand cmd_drop = {
	.name = "drop",
	.operands = "HASH...",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "withdraw an announced hash",
	.brief = "withdraw a hash",
	.notes = "The address and port must match the announcement.\n"
		 "Exit status: 0 all done, 4 refused, 6 no answer or too few servers, 7 partial.",
	.options = {input_options, announce_options},
	.args_size = sizeof(struct announce_args),
	.example = "dht drop --file debian.iso --port 8000",
	.run = drop_run,
};
