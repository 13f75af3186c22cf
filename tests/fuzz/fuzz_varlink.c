/* SPDX-License-Identifier: BSD-2-Clause */
/* Fuzz target: any bytes as one message to the control socket, from a caller who may only read.
 * Each valid call must get an answer that follows the protocol. */
#include <assert.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/api/api.h"
#include "daemon/control/control_service.h"
#include "daemon/control/varlink.h"
#include "daemon/log/log.h"

#include "fuzz.h"

static struct control_method methods[64];

/* Takes the place of methods that need a daemon, and gets only what the service has checked. */
static struct control_answer answer(void *, const struct control_call *call)
{
	uint8_t bytes[64];

	if (json_object_get(call->parameters, "hash"))
		assert(control_bytes(call, "hash", bytes, sizeof(bytes)) > 0);
	assert(json_integer_value(json_object_get(call->parameters, "first")) < 16384);
	return control_reply(json_object());
}

/* A caller who may only read must not get here. */
static struct control_answer change(void *, const struct control_call *)
{
	abort();
}

static struct control_interface noted_interface(void)
{
	struct control_interface interface = daemon_interface;

	assert(interface.method_count <= countof(methods));
	for (size_t i = 0; i < interface.method_count; i++) {
		methods[i] = interface.methods[i];
		if (methods[i].access != CONTROL_READ)
			methods[i].run = change;
		else if (strcmp(methods[i].name, "GetLog") != 0 &&
			 strcmp(methods[i].name, "Monitor") != 0)
			methods[i].run = answer;
	}
	interface.methods = methods;
	return interface;
}

/* Checks that the message is one JSON object with the keys of an answer, and has a NUL at its end
 * only. */
static void check_message(char *message, size_t len, bool error)
{
	assert(message && len > 1 && memchr(message, '\0', len) == message + len - 1);
	json_t *object = json_loadb(message, len - 1, JSON_REJECT_DUPLICATES, NULL);
	assert(json_is_object(object) && json_object_size(object) == 1 + (size_t)error);
	assert(json_is_object(json_object_get(object, "parameters")));
	assert(!error || json_is_string(json_object_get(object, "error")));
	json_decref(object);
	free(message);
}

static void check_answer(struct control_answer *a, const struct varlink_call *call)
{
	size_t len = 0;
	char *message;

	assert(!a->no_memory);
	if (a->stream.next) {
		assert(call->more);
		control_answer_release(a);
		return;
	}
	if (a->error)
		message = varlink_error(a->error, a->parameters, &len);
	else
		message = varlink_reply(a->parameters, false, &len);
	check_message(message, len, a->error != NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct control_interface interface = noted_interface();
	struct control_service service = {.interface = &interface};
	struct control_peer peer = {.uid = 1, .may_change = false};
	struct varlink_call call;

	log_set_level(LOG_LEVEL_ERROR);
	if (varlink_parse(&call, (const char *)data, size) != 0)
		return 0;
	assert(call.interface[0] && call.method[0] && !strchr(call.method, '.'));
	assert(json_is_object(call.parameters) && !(call.more && call.oneway));
	struct control_answer answer = control_service_answer(&service, &call, &peer);
	check_answer(&answer, &call);
	varlink_call_fini(&call);
	return 0;
}
