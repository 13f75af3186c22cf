/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl report: makes an archive for a bug report. */
#include "config.h"

#include <stdcountof.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "client/dht.h"
#include "sys/text_json.h"
#include "cli/text.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/report.h"

#define NAMES_MAX 512

struct report_args {
	const char *file;
};

static const struct opt options[] = {
	{"file", 'f', OPT_TEXT, "FILE",
		"file to create (" REPORT_PREFIX "DATE" REPORT_SUFFIX "), or -",
		offsetof(struct report_args, file), 0, 0, NULL},
	{},
};

/* The files in the report that hold a reply of the daemon, and the method to call for each. */
static const struct {
	const char *name, *method;
} answers[] = {
	{"status.json", CONTROL "GetStatus"},
	{"stats.json", CONTROL "GetStats"},
	{"peers.json", CONTROL "ListPeers"},
	{"keys.json", CONTROL "ListKeys"},
	{"config.json", CONTROL "GetConfig"},
	{"log.json", CONTROL "GetLog"},
};

/* The properties of the systemd unit that go into the report: its state and limits. Its environment
 * is left out, because an administrator may have put a secret there. */
static const char shown[] =
	"--property=LoadState,ActiveState,SubState,Result,StatusText,NRestarts,ExecMainStatus,"
	"ExecMainCode,ActiveEnterTimestamp,WatchdogUSec,MemoryCurrent,CPUUsageNSec,TasksCurrent,"
	"LimitNOFILE,FragmentPath,DropInPaths";

/* The systemctl commands whose output goes into the report, if systemctl is installed. */
static const struct {
	const char *name;
	const char *const argv[6];
} programs[] = {
	{"systemctl-show.txt", {"systemctl", "--no-pager", "show", shown, "dht.service", NULL}},
	{"systemctl-status.txt",
		{"systemctl", "--no-pager", "--full", "status", "dht.service", NULL}},
};

struct making {
	struct admin *admin;
	struct report report;
	json_t *contents; /* names of the files */
	json_t *missing;  /* a list of {"name", "reason"}: the files that could not be made */
	char unreachable[600];
	bool denied;
};

static void add_missing(struct making *m, const char *name, const char *reason)
{
	json_array_append_new(
		m->missing, json_pack("{s:s, s:o}", "name", name, "reason", text_json(reason)));
}

/* Calls a method and adds its reply to the report. A failed call is listed as missing, and is not
 * an error. Once the daemon is unreachable, no further call is tried. */
static int add_answer(struct making *m, const char *name, const char *method)
{
	struct varlink *v = &m->admin->varlink;
	struct fault *f = &m->admin->console.fault, why = {};
	json_t *reply;

	if (m->unreachable[0]) {
		add_missing(m, name, m->unreachable);
		return 0;
	}
	reply = varlink_call(v, method, NULL, &why);
	if (reply) {
		json_array_append_new(m->contents, json_string(name));
		report_add_json(&m->report, name, reply, f);
		json_decref(reply);
		return f->status;
	}
	if (strcmp(why.code, "interrupted") == 0) {
		*f = why;
		return f->status;
	}
	add_missing(m, name, why.message);
	m->denied |= why.status == EXIT_NOT_PERMITTED;
	if (v->fd < 0)
		snprintf(m->unreachable, sizeof(m->unreachable), "%s", why.message);
	return 0;
}

static int add_text(struct making *m, const char *name, const char *text)
{
	json_array_append_new(m->contents, json_string(name));
	return report_add_text(&m->report, name, text, &m->admin->console.fault);
}

static int add_versions(struct making *m)
{
	struct utsname u = {};
	char text[sizeof(u) + 64];

	snprintf(text, sizeof(text), "dhtctl %s\nlibdht %s\n", PACKAGE_VERSION, dht_version());
	if (add_text(m, "version.txt", text) != 0)
		return m->admin->console.fault.status;
	uname(&u);
	snprintf(text, sizeof(text), "%s %s %s %s\n", u.sysname, u.release, u.version, u.machine);
	return add_text(m, "uname.txt", text);
}

static int collect_contents(struct making *m)
{
	struct fault *f = &m->admin->console.fault;

	for (size_t i = 0; i < countof(answers); i++)
		if (add_answer(m, answers[i].name, answers[i].method) != 0)
			return f->status;
	if (add_versions(m) != 0)
		return f->status;
	for (size_t i = 0; i < countof(programs); i++) {
		bool added;

		if (report_add_output(&m->report, programs[i].name, (char *const *)programs[i].argv,
			    &added, f) != 0)
			return f->status;
		if (added)
			json_array_append_new(m->contents, json_string(programs[i].name));
	}
	return 0;
}

/* ---- The summary ---- */

/* Prints the names of the files that are missing from the report, one line for each reason. */
static void tell_missing(const struct console *c, const json_t *missing)
{
	size_t count = json_array_size(missing), i = 0;

	while (i < count) {
		const char *reason = reply_text(json_array_get(missing, i), "reason");
		char names[NAMES_MAX] = "";

		for (const char *same = reason; i < count && strcmp(same, reason) == 0;) {
			text_append(names, sizeof(names), ", ",
				reply_text(json_array_get(missing, i), "name"));
			same = reply_text(json_array_get(missing, ++i), "reason");
		}
		console_note(c, "missing: %s: %s", names, reason);
	}
}

/* Lists the files in the report, on standard error if the archive goes to standard output. */
static void tell_contents(struct making *m)
{
	struct console c = m->admin->console;
	char names[NAMES_MAX] = "";

	if (strcmp(m->report.file, "-") == 0)
		c.out = c.err;
	for (size_t i = 0; i < json_array_size(m->contents); i++)
		text_append(names, sizeof(names), ", ",
			json_string_value(json_array_get(m->contents, i)));
	console_line(&c, "%s: %s", m->report.file, names);
	console_line(&c, "It contains addresses, but no passwords or keys.");
	tell_missing(&c, m->missing);
	if (m->denied)
		console_note(
			&c, "run it as root or as a member of group _dht for a complete report");
}

static int show_report(struct making *m)
{
	struct console *c = &m->admin->console;
	int status = json_array_size(m->missing) > 0 ? EXIT_PARTIAL : EXIT_DONE;

	if (!console_json(c))
		tell_contents(m);
	if (strcmp(m->report.file, "-") == 0)
		return status; /* standard output has the archive */
	return render_document(c,
		json_pack("{s:o, s:O, s:O}", "file", text_json(m->report.file), "contents",
			m->contents, "missing", m->missing),
		status);
}

static int make(struct admin *a, const char *file)
{
	struct making m = {.admin = a, .contents = json_array(), .missing = json_array()};
	struct fault *f = &a->console.fault;
	int status;

	if (report_open(&m.report, file, a->varlink.interrupt_fd, f) == 0 &&
		collect_contents(&m) == 0)
		report_pack(&m.report, f);
	report_close(&m.report, f->status == 0);
	status = f->status == 0 ? show_report(&m) : f->status;
	json_decref(m.contents);
	json_decref(m.missing);
	return status;
}

static int report_run(const struct invocation *v)
{
	const struct report_args *given = v->args;
	struct admin *a = v->context;
	bool piped = given->file && strcmp(given->file, "-") == 0;

	if (piped && isatty(STDOUT_FILENO))
		return fault_set(&a->console.fault, EXIT_USAGE, "usage",
			"give a file name with --file", "will not write an archive to a terminal");
	admin_catch_interrupt(a);
	return make(a, given->file);
}

const struct subcommand cmd_report = {
	.name = "report",
	.summary = "create an archive for a bug report, without secrets",
	.brief = "data for a bug report",
	.notes = "Contains the status, counters, peers, settings, recent log lines, versions and\n"
		 "systemctl output. Nothing is overwritten; FILE - is standard output.\n"
		 "Exit status: 0, or 7 if parts are missing because the server did not answer.",
	.options = {options},
	.args_size = sizeof(struct report_args),
	.example = "dhtctl report --file report.tar.gz",
	.run = report_run,
};
