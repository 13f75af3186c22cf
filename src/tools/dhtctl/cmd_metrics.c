/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl metrics: shows the counters and the state as Prometheus reads them. */
#include "base/exitcode.h"
#include "cli/render.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

static int metrics_run(const struct invocation *v)
{
	struct admin *a = v->context;
	json_t *reply = admin_ask(a, CONTROL "GetMetrics", NULL);

	if (!reply)
		return a->console.fault.status;
	if (console_json(&a->console))
		return render_document(&a->console, reply, EXIT_DONE);
	fputs(reply_text(reply, "text"), a->console.out);
	json_decref(reply);
	return console_written(&a->console, EXIT_DONE);
}

const struct subcommand cmd_metrics = {
	.name = "metrics",
	.summary = "print the metrics in Prometheus's text format",
	.brief = "Prometheus metrics",
	.notes = "The output is the same as /metrics at the metrics.listen address in dht.conf,\n"
		 "but the command works without that setting.",
	.example = "dhtctl metrics | grep records",
	.run = metrics_run,
};
