/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl wait: waits until the server is there, knows enough members, or is healthy. */
#include <string.h>

#include "base/exitcode.h"
#include "base/units.h"
#include "sys/clock.h"
#include "cli/waiting.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

#define PAUSE_MIN_MS    50
#define PAUSE_MAX_MS    1000
#define LOOK_MIN_MS     1000 /* least timeout of a call, even near the deadline */
#define NOTE_MS         1000
#define DEFAULT_MEMBERS 1
#define TIMEOUT_S       30
#define CLUSTER_MINUTES 10 /* long enough to set up servers one by one */
#define TIMEOUT_MAX_MS  (24 * 3600 * 1000)
#define MEMBERS_MAX     65536

struct wait_args {
	uint32_t members, timeout_ms;
	bool healthy;
};

static const struct opt options[] = {
	{"members", 'm', OPT_NUMBER, "N",
		"wait for N servers, including this one" OPT_DEFAULT(DEFAULT_MEMBERS, ""),
		offsetof(struct wait_args, members), 1, MEMBERS_MAX, NULL},
	{"healthy", 0, OPT_FLAG, NULL, "wait until it is safe to stop the next server",
		offsetof(struct wait_args, healthy), 0, 0, NULL},
	{"timeout", 't', OPT_MS, "T",
		"give up after T (" OPT_DIGITS(TIMEOUT_S) "s, for a cluster " OPT_DIGITS(
			CLUSTER_MINUTES) "m)",
		offsetof(struct wait_args, timeout_ms), 1, TIMEOUT_MAX_MS, NULL},
	{},
};

static const struct wait_args defaults = {.members = DEFAULT_MEMBERS};

static const struct column columns[] = {{.key = "members", .title = "members"}, {}};

/* Polls the server once. Returns 0 if it meets the conditions; otherwise sets `why` and returns its
 * exit status. */
static int check_server(
	struct admin *a, const struct wait_args *wanted, uint64_t *found, struct fault *why)
{
	json_t *status = varlink_call(&a->varlink, CONTROL "GetStatus", NULL, why);

	if (!status)
		return why->status;
	*found = reply_number(status, "members");
	const char *reason = json_string_value(
		json_array_get(json_object_get(status, "reasons"), 0));
	int result = 0;
	if (*found < wanted->members)
		result = fault_set(why, EXIT_NO_ANSWER, "tooFew",
			"see dhtctl status and dhtctl peers", "%lu of %u members are up",
			(unsigned long)*found, wanted->members);
	else if (wanted->healthy)
		result = admin_check_health(status, reason, why);
	json_decref(status);
	return result;
}

/* The state of the progress messages, so that none is printed twice. */
struct note {
	uint64_t due_ms, end_ms, members; /* members: the count printed last */
	bool degraded;                    /* a reason was printed */
	char span[UNITS_TEXT_MAX];        /* the timeout */
};

static void tell_missing_members(struct admin *a, struct note *n, uint64_t members, uint32_t wanted)
{
	if (clock_ms() < n->due_ms || members == n->members)
		return;
	n->members = members;
	console_note(&a->console,
		"%lu of %u members are up; dhtctl waits up to %s for the others, and the server "
		"works meanwhile",
		(unsigned long)members, wanted, n->span);
}

static void tell_degraded(struct admin *a, struct note *n, const struct fault *why)
{
	if (clock_ms() < n->due_ms || n->degraded || clock_left_ms(n->end_ms) < NOTE_MS)
		return;
	n->degraded = true;
	console_note(&a->console, "%s; dhtctl waits up to %s", why->message, n->span);
}

/* Whether the error may be temporary, so that a retry makes sense. */
static bool may_pass(const struct fault *why)
{
	return why->status == EXIT_UNREACHABLE || why->status == EXIT_NO_ANSWER;
}

static int set_wait_fault(struct admin *a, const char *span, const struct fault *why)
{
	struct fault *f = &a->console.fault;

	if (!may_pass(why))
		*f = *why;
	else
		fault_set(f, EXIT_NO_ANSWER, "notInTime", why->hint, "after %s: %s", span,
			why->message);
	return f->status;
}

static int wait_for(struct admin *a, const struct wait_args *wanted, uint32_t timeout_ms)
{
	uint64_t start = clock_ms(), end = start + timeout_ms, pause = PAUSE_MIN_MS, members = 0;
	struct note told = {.due_ms = start + NOTE_MS, .end_ms = end};

	duration_format(timeout_ms, told.span);
	for (;;) {
		int left = clock_left_ms(end);
		struct fault why = {};

		if (left < VARLINK_WAIT_MS)
			a->varlink.wait_ms = left > LOOK_MIN_MS ? (uint32_t)left : LOOK_MIN_MS;
		if (check_server(a, wanted, &members, &why) == 0)
			return render_sheet(&a->console, columns,
				json_pack("{s:I}", "members", (json_int_t)members), EXIT_DONE);
		if (!may_pass(&why) || clock_left_ms(end) == 0)
			return set_wait_fault(a, told.span, &why);
		if (strcmp(why.code, "degraded") == 0)
			tell_degraded(a, &told, &why);
		else if (why.status == EXIT_NO_ANSWER)
			tell_missing_members(a, &told, members, wanted->members);
		admin_pause(a, clock_ms() + pause < end ? clock_ms() + pause : end);
		pause = pause * 2 < PAUSE_MAX_MS ? pause * 2 : PAUSE_MAX_MS;
	}
}

static int wait_run(const struct invocation *v)
{
	const struct wait_args *given = v->args;
	struct admin *a = v->context;
	uint32_t timeout_ms = given->members > 1 || given->healthy ? CLUSTER_MINUTES * 60000
	                                                           : TIMEOUT_S * 1000;

	if (given->timeout_ms)
		timeout_ms = given->timeout_ms;
	waiting_start("for dhtd at %s%s", a->varlink.path,
		given->members > 1 || given->healthy ? ", and its cluster" : "");
	int status = wait_for(a, given, timeout_ms);
	waiting_end();
	return status;
}

const struct subcommand cmd_wait = {
	.name = "wait",
	.summary = "wait until the server answers, has enough members, or is healthy",
	.brief = "wait until it is up",
	.notes = "Exit status: 0 ready, 6 timeout (the last reason is shown),\n"
		 "4 not permitted.",
	.options = {options},
	.args_size = sizeof(struct wait_args),
	.defaults = &defaults,
	.example = "dhtctl wait --members 3 --timeout 5m",
	.run = wait_run,
};
