/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/admin.h"

#include <poll.h>
#include <string.h>

#include "base/exitcode.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/text_json.h"
#include "cli/bad_hash.h"
#include "cli/interrupt.h"

const char *const admin_outputs[] = {"table", "json", NULL};
const char *const admin_levels[] = {"error", "warning", "notice", "info", "debug", NULL};

#define JSON_CHOICE 2
#define PAGES_MAX   65536 /* more pages than any real reply has */

void admin_init(struct admin *a)
{
	a->console.output = a->flags.output == JSON_CHOICE ? OUTPUT_JSON : OUTPUT_TABLE;
	varlink_init(&a->varlink, a->flags.socket ? a->flags.socket : ADMIN_SOCKET);
}

void admin_catch_interrupt(struct admin *a)
{
	a->varlink.interrupt_fd = interrupt_open();
}

void admin_follow(struct admin *a)
{
	admin_catch_interrupt(a);
	a->varlink.output_fd = fileno(a->console.out);
}

int admin_end(struct admin *a, int status)
{
	varlink_close(&a->varlink);
	fd_close(a->varlink.interrupt_fd);
	return console_end(&a->console, status);
}

json_t *admin_ask(struct admin *a, const char *method, json_t *parameters)
{
	return varlink_call(&a->varlink, method, parameters, &a->console.fault);
}

json_t *admin_ask_all(
	struct admin *a, const char *method, json_t *parameters, const char *from, const char *list)
{
	json_t *all = NULL;
	uint64_t next = 0;
	size_t pages = 0;

	do {
		json_t *reply = admin_ask(a, method, json_copy(parameters));

		next = reply_number(reply, "next");
		json_object_set_new(parameters, from, json_integer((json_int_t)next));
		if (all)
			json_array_extend(json_object_get(all, list), json_object_get(reply, list));
		else
			all = json_incref(reply);
		json_decref(reply);
	} while (next > 0 && ++pages < PAGES_MAX);
	json_decref(parameters);
	json_object_del(all, "next");
	if (next > 0)
		fault_set(&a->console.fault, EXIT_FAILED, "protocol", NULL,
			"dhtd's reply to %s has too many pages", method);
	if (a->console.fault.status == 0)
		return all;
	json_decref(all);
	return NULL;
}

int admin_check_answers(struct admin *a)
{
	json_decref(admin_ask(a, CONTROL "GetStatus", NULL));
	return a->console.fault.status;
}

int admin_check_health(const json_t *status, const char *reason, struct fault *why)
{
	if (reply_is(status, "health", "healthy") && !reply_flag(status, "starting") &&
		reply_number(json_object_get(status, "partitions"), "partial") == 0)
		return 0;
	return fault_set(why, EXIT_NO_ANSWER, "degraded", NULL, "degraded: %s",
		reason ? reason : "it does not have all its records yet");
}

bool admin_pause(const struct admin *a, uint64_t end_ms)
{
	struct pollfd fds[2] = {
		{.fd = a->varlink.interrupt_fd, .events = POLLIN}, {.fd = a->varlink.output_fd}};

	for (;;) {
		int left = clock_left_ms(end_ms);

		if (poll(fds, 2, left) > 0)
			return true;
		if (left == 0)
			return false;
	}
}

bool admin_interrupted(struct admin *a)
{
	const struct fault *f = &a->console.fault;

	if (f->status == 0 || strcmp(f->code, "interrupted") != 0)
		return false;
	a->console.fault = (struct fault){};
	return true;
}

int admin_explain_value(struct admin *a, const char *value, const char *what, const char *hint)
{
	struct fault *f = &a->console.fault;

	if (f->status == 0 || strcmp(f->code, "invalidParameter") != 0)
		return f->status;
	*f = (struct fault){};
	return fault_set(f, EXIT_USAGE, "usage", hint, "'%.60s' is not %s", value, what);
}

/* ---- For commands ---- */

/* Sets a usage error unless there is exactly one operand. `what` names it, such as "hash". */
static int take_one(const struct invocation *v, const char *what)
{
	const char *name = v->command->name;
	struct admin *a = v->context;

	if (v->argc == 1)
		return 0;
	fault_set(&a->console.fault, EXIT_USAGE, "usage", NULL, "%s takes one %s, not %d", name,
		what, v->argc);
	fault_hint(&a->console.fault, "dhtctl %s %s", name, v->command->operands);
	return EXIT_USAGE;
}

json_t *admin_ask_about_peer(const struct invocation *v, const char *method)
{
	const char *address = v->argv[0];
	struct admin *a = v->context;

	if (take_one(v, "address") != 0)
		return NULL;
	json_t *reply = admin_ask(a, method, json_pack("{s:o}", "address", text_json(address)));
	admin_explain_value(
		a, address, "the address of a server", "give IP, IPV4:PORT or [IPV6]:PORT");
	return reply;
}

int admin_read_hash(const struct invocation *v, char text[static ADMIN_HASH_MAX])
{
	struct admin *a = v->context;
	struct dht_hash hash;

	if (take_one(v, "hash") != 0)
		return EXIT_USAGE;
	if (dht_hash_parse(v->argv[0], &hash) != 0)
		return bad_hash_fault(v->argv[0],
			"give 1 to 64 bytes in hexadecimal, sha256:..., or a magnet link",
			&a->console.fault);
	dht_hash_format(&hash, text);
	return 0;
}

bool admin_note_block(const struct admin *a, const json_t *reply)
{
	const char *setting = reply_text(reply, "blockedBy");
	bool is_listed = strcmp(setting, "records.allowed_file") != 0;

	if (*setting)
		console_note(&a->console,
			"this server blocks the hash, because it is %sin %.40s: to allow it, %s, "
			"and run dhtctl reload",
			is_listed ? "" : "not ", setting,
			is_listed ? "remove it there" : "add it there");
	return *setting;
}
