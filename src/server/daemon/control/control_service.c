/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/control_service.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "daemon/store/now.h"
#include "sys/text_json.h"

#define SERVICE "org.varlink.service"

static const char service_idl[] =
	"# The introspection interface that every Varlink service has.\n"
	"interface org.varlink.service\n"
	"\n"
	"# Who made the service, and which interfaces it has.\n"
	"method GetInfo() -> (\n"
	"  vendor: string,\n"
	"  product: string,\n"
	"  version: string,\n"
	"  url: string,\n"
	"  interfaces: []string\n"
	")\n"
	"\n"
	"# The description of an interface.\n"
	"method GetInterfaceDescription(interface: string) -> (description: string)\n"
	"\n"
	"# The service has no such interface.\n"
	"error InterfaceNotFound (interface: string)\n"
	"\n"
	"# The interface has no such method.\n"
	"error MethodNotFound (method: string)\n"
	"\n"
	"# The interface describes the method, but the service does not have it.\n"
	"error MethodNotImplemented (method: string)\n"
	"\n"
	"# A parameter is unknown, missing, of another type or out of its range.\n"
	"error InvalidParameter (parameter: string)\n"
	"\n"
	"# The caller is not permitted to call this method.\n"
	"error PermissionDenied ()\n"
	"\n"
	"# The method must be called with the flag 'more'.\n"
	"error ExpectedMore ()\n";

/* ---- Answers ---- */

static struct control_answer error_about(const char *error, const char *key, const char *what)
{
	return (struct control_answer){
		.error = error, .parameters = json_pack("{s:o}", key, text_json(what))};
}

struct control_answer control_invalid(const char *parameter)
{
	return error_about(SERVICE ".InvalidParameter", "parameter", parameter);
}

void control_answer_release(struct control_answer *a)
{
	json_decref(a->parameters);
	if (a->stream.done)
		a->stream.done(a->stream.state);
	*a = (struct control_answer){.parameters = NULL};
}

json_t *control_whole(json_t *value, int err)
{
	if (err == 0)
		return value;
	json_decref(value);
	return NULL;
}

struct control_answer control_reply(json_t *parameters)
{
	return (struct control_answer){.parameters = parameters, .no_memory = !parameters};
}

struct control_answer control_refuse(const char *error, const char *hint, const char *reason, ...)
{
	va_list args;

	va_start(args, reason);
	json_t *text = json_vsprintf(reason, args);
	va_end(args);
	return (struct control_answer){.error = error,
		.parameters = json_pack("{s:o, s:s?}", "reason", text, "hint", hint)};
}

/* ---- Parameters ---- */

static const struct control_param *find_param(const struct control_method *method, const char *name)
{
	for (size_t i = 0; i < CONTROL_PARAMS && method->params[i].name; i++)
		if (strcmp(method->params[i].name, name) == 0)
			return &method->params[i];
	return NULL;
}

static bool is_right(const json_t *value, const struct control_param *p)
{
	const char *text = json_string_value(value);
	size_t len = json_string_length(value);
	json_int_t n = json_integer_value(value);

	if (!value || json_is_null(value))
		return p->optional;
	switch (p->type) {
	/* A string with a NUL inside would be read as a shorter one. */
	case CONTROL_TEXT: return text && strlen(text) == len;
	case CONTROL_FLAG: return json_is_boolean(value);
	case CONTROL_NUMBER: return json_is_integer(value) && n >= p->min && n <= p->max;
	case CONTROL_HEX:
		return text && strspn(text, "0123456789abcdefABCDEF") == len && len % 2 == 0 &&
		       len / 2 >= p->min && len / 2 <= p->max;
	}
	return false;
}

/* Returns the name of the first unknown, missing or invalid parameter, or NULL if all are valid. */
static const char *wrong_param(const struct control_method *method, const json_t *object)
{
	const char *name;
	json_t *value;

	/* The loop only reads the object, but the library's functions for it take no const
	 * pointer. */
	json_object_foreach((json_t *)(uintptr_t)object, name, value)
	{
		if (!find_param(method, name))
			return name;
	}
	for (size_t i = 0; i < CONTROL_PARAMS && method->params[i].name; i++)
		if (!is_right(json_object_get(object, method->params[i].name), &method->params[i]))
			return method->params[i].name;
	return NULL;
}

size_t control_bytes(const struct control_call *call, const char *name, uint8_t *out, size_t size)
{
	const json_t *text = json_object_get(call->parameters, name);
	int len = hex_decode(json_string_value(text), json_string_length(text), out, size);

	return len > 0 ? (size_t)len : 0;
}

/* ---- org.varlink.service ---- */

static struct control_answer get_info(void *owner, const struct control_call *)
{
	const struct control_service *s = owner;

	return control_reply(json_pack("{s:s, s:s, s:s, s:s, s:[s, s]}", "vendor", PACKAGE_NAME,
		"product", "dhtd", "version", PACKAGE_VERSION, "url", PACKAGE_URL, "interfaces",
		SERVICE, s->interface->name));
}

static struct control_answer describe(void *owner, const struct control_call *call)
{
	const struct control_service *s = owner;
	const char *name = json_string_value(json_object_get(call->parameters, "interface"));
	const char *description = NULL;

	if (strcmp(name, SERVICE) == 0)
		description = service_idl;
	else if (strcmp(name, s->interface->name) == 0)
		description = s->interface->description;
	if (!description)
		return error_about(SERVICE ".InterfaceNotFound", "interface", name);
	return control_reply(json_pack("{s:s}", "description", description));
}

/* These handlers get the struct control_service as their `owner`. */
static const struct control_method service_methods[] = {
	{"GetInfo", CONTROL_READ, .run = get_info},
	{"GetInterfaceDescription", CONTROL_READ, .run = describe,
		.params = {{"interface", .type = CONTROL_TEXT}}},
};

static const struct control_interface service_interface = {
	.name = SERVICE,
	.description = service_idl,
	.methods = service_methods,
	.method_count = countof(service_methods),
};

/* ---- Calls ---- */

static const struct control_method *find_method(
	const struct control_interface *interface, const char *name)
{
	for (size_t i = 0; i < interface->method_count; i++)
		if (strcmp(interface->methods[i].name, name) == 0)
			return &interface->methods[i];
	return NULL;
}

static void say_denied(struct control_service *s, const struct control_method *method,
	const struct control_peer *peer)
{
	bool own = method->access == CONTROL_OWN;
	char uid[24], pid[24], more[48] = "";
	uint32_t held;

	if (!log_gate_pass(&s->denials, clock_now().mono_us / 1000, &held))
		return;
	snprintf(uid, sizeof(uid), "%" PRIu64, (uint64_t)peer->uid);
	snprintf(pid, sizeof(pid), "%" PRIu64, (uint64_t)peer->pid);
	if (held)
		snprintf(more, sizeof(more), " (%" PRIu32 " more were refused)", held);
	struct log_field fields[] = {
		{"DHT_UID", uid},
		{"DHT_PID", pid},
		{"DHT_METHOD", method->name},
		{NULL, NULL},
	};
	log_event(LOG_EVENT_CONTROL_DENIED, fields, "user %s (process %s) may not call %s: %s%s",
		uid, pid, method->name,
		own ? "it needs root" : "it needs root or control.admin_group", more);
}

static bool may_call(const struct control_peer *peer, enum control_access access)
{
	switch (access) {
	case CONTROL_READ: return true;
	case CONTROL_CHANGE: return peer->may_change;
	case CONTROL_OWN: return peer->is_owner;
	}
	return false;
}

static struct control_answer run(struct control_service *s, const struct control_method *method,
	void *owner, const struct varlink_call *call, const struct control_peer *peer)
{
	char asked_by[CONTROL_PEER_TEXT];
	struct control_call c = {
		.parameters = call->parameters, .peer = peer, .asked_by = asked_by};

	if (!may_call(peer, method->access)) {
		s->denied++;
		say_denied(s, method, peer);
		return (struct control_answer){.error = SERVICE ".PermissionDenied"};
	}
	if (method->needs_more && !call->more)
		return (struct control_answer){.error = SERVICE ".ExpectedMore"};
	const char *wrong = wrong_param(method, call->parameters);
	if (wrong)
		return control_invalid(wrong);
	control_peer_format(peer, asked_by);
	return method->run(owner, &c);
}

struct control_answer control_service_answer(
	struct control_service *s, const struct varlink_call *call, const struct control_peer *peer)
{
	bool own = strcmp(call->interface, SERVICE) == 0;
	const struct control_interface *interface = own ? &service_interface : s->interface;
	char full[2 * VARLINK_NAME_MAX];

	s->calls++;
	/* Varlink's flag "upgrade" asks to switch to another protocol, and we have none. */
	if (call->upgrade)
		return control_invalid("upgrade");
	if (strcmp(call->interface, interface->name) != 0)
		return error_about(SERVICE ".InterfaceNotFound", "interface", call->interface);
	const struct control_method *method = find_method(interface, call->method);
	if (method)
		return run(s, method, own ? s : s->owner, call, peer);
	snprintf(full, sizeof(full), "%s.%s", call->interface, call->method);
	return error_about(SERVICE ".MethodNotFound", "method", full);
}
