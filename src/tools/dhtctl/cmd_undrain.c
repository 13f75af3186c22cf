/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl undrain: cancels a drain, so that the server owns partitions again. */
#include "base/exitcode.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static int undrain_run(const struct invocation *v)
{
	struct admin *a = v->context;
	json_t *reply = admin_ask(a, CONTROL "Undrain", NULL);

	if (!reply)
		return a->console.fault.status;
	console_note(&a->console, "%s",
		json_is_false(json_object_get(reply, "changed"))
			? "the server is not being drained: nothing has changed"
			: "the server takes its partitions back: dhtctl status shows the progress");
	return render_document(&a->console, reply, EXIT_DONE);
}

const struct subcommand cmd_undrain = {
	.name = "undrain",
	.summary = "cancel a drain, so that the server owns partitions again",
	.brief = "cancel a drain",
	.example = "dhtctl undrain && dhtctl wait --healthy",
	.run = undrain_run,
};
