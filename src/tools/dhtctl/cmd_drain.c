/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl drain: makes the server hand over all its records, and waits until others have them. */
#include <inttypes.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "sys/clock.h"
#include "cli/terminal.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define LOOK_MS         200
#define TIMEOUT_MINUTES 10
#define TIMEOUT_MAX_MS  (24 * 3600 * 1000)

struct drain_args {
	uint32_t timeout_ms;
};

static const struct opt options[] = {
	{"timeout", 't', OPT_MS, "T",
		"stop waiting after T" OPT_DEFAULT(TIMEOUT_MINUTES, "m") "; the drain continues",
		offsetof(struct drain_args, timeout_ms), 1, TIMEOUT_MAX_MS, NULL},
	{},
};

static const struct drain_args defaults = {.timeout_ms = TIMEOUT_MINUTES * 60000};

static const struct column columns[] = {
	{.key = "drained", .title = "drained"},
	{},
};

/* The progress of a drain: the partitions that this server still owns, or keeps for others. */
struct left {
	bool drained;
	uint64_t owned, kept;
};

static int show_drained(struct admin *a, const struct left *left)
{
	return render_sheet(&a->console, columns,
		json_pack("{s:b, s:{s:I, s:I}}", "drained", left->drained, "partitions", "owned",
			(json_int_t)left->owned, "kept", (json_int_t)left->kept),
		EXIT_DONE);
}

static int set_drain_fault(struct admin *a, uint32_t timeout_ms, const struct left *left)
{
	char span[UNITS_TEXT_MAX];

	duration_format(timeout_ms, span);
	return fault_set(&a->console.fault, EXIT_NO_ANSWER, "notInTime",
		"the drain continues. Follow it with dhtctl status, check the other servers for a "
		"full disk, or cancel it with dhtctl undrain",
		"after %s, other servers still lack %" PRIu64 " partitions", span,
		left->owned + left->kept);
}

static int ask_progress(struct admin *a, const char *method, struct left *left)
{
	json_t *reply = admin_ask(a, method, NULL);

	if (!reply)
		return a->console.fault.status;
	const json_t *partitions = json_object_get(reply, "partitions");
	left->drained = reply_flag(reply, "drained");
	left->owned = reply_number(partitions, "owned");
	left->kept = reply_number(partitions, "kept");
	json_decref(reply);
	return 0;
}

static int wait_drained(struct admin *a, uint64_t end_ms, struct left *left)
{
	uint64_t most = left->owned + left->kept;
	struct progress progress;

	progress_start(&progress, "handing over");
	while (!left->drained && clock_left_ms(end_ms) > 0) {
		uint64_t now = clock_ms(), rest = left->owned + left->kept;
		most = rest > most ? rest : most;
		progress_step(&progress, (size_t)(most - rest), (size_t)most);
		admin_pause(a, now + LOOK_MS < end_ms ? now + LOOK_MS : end_ms);
		if (ask_progress(a, CONTROL "GetStatus", left) != 0)
			break;
	}
	progress_end(&progress);
	return a->console.fault.status;
}

static int drain_run(const struct invocation *v)
{
	const struct drain_args *given = v->args;
	struct admin *a = v->context;
	uint64_t end = clock_ms() + given->timeout_ms;
	struct left left = {.drained = false};

	if (ask_progress(a, CONTROL "Drain", &left) != 0 || wait_drained(a, end, &left) != 0)
		return a->console.fault.status;
	return left.drained ? show_drained(a, &left) : set_drain_fault(a, given->timeout_ms, &left);
}

const struct subcommand cmd_drain = {
	.name = "drain",
	.summary = "move all records of this server to the other servers",
	.brief = "move all records away",
	.notes = "The server still answers, and stays a member until you stop it. To end the\n"
		 "drain, run 'dhtctl undrain' or restart the server.\n"
		 "Exit status: 0 all records are moved, 6 timeout, 4 not permitted.",
	.options = {options},
	.args_size = sizeof(struct drain_args),
	.defaults = &defaults,
	.example = "dhtctl drain && systemctl stop dht",
	.run = drain_run,
};
