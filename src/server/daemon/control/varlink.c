/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/varlink.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "sys/text_json.h"

#define INTEGER_SURE 9007199254740992.0 /* a double can hold every integer up to this */

/* Splits "org.dht.Control.GetStatus" at its last dot into interface and method. */
static int split_name(struct varlink_call *call, const char *name, size_t len)
{
	const char *dot = memrchr(name, '.', len);

	if (!dot || dot == name || dot == name + len - 1 || len >= VARLINK_NAME_MAX ||
		strlen(name) != len)
		return DHT_EINVAL;
	memcpy(call->interface, name, (size_t)(dot - name));
	memcpy(call->method, dot + 1, len - (size_t)(dot + 1 - name));
	return 0;
}

/* Keys with a dot are extensions of the protocol, which may be ignored. */
static bool is_key(const char *key)
{
	static const char *const keys[] = {"method", "parameters", "more", "oneway", "upgrade"};

	for (size_t i = 0; i < countof(keys); i++)
		if (strcmp(key, keys[i]) == 0)
			return true;
	return strchr(key, '.') != NULL;
}

static int take_object(struct varlink_call *call, json_t *object)
{
	int more = false, oneway = false, upgrade = false;
	json_t *parameters = NULL, *value;
	const char *name, *key;
	size_t len;

	if (json_unpack(object, "{s:s%, s?o, s?b, s?b, s?b}", "method", &name, &len, "parameters",
		    &parameters, "more", &more, "oneway", &oneway, "upgrade", &upgrade) != 0 ||
		split_name(call, name, len) != 0 || (more && oneway))
		return DHT_EINVAL;
	json_object_foreach(object, key, value)
	{
		if (!is_key(key))
			return DHT_EINVAL;
	}
	if (parameters && !json_is_null(parameters) && !json_is_object(parameters))
		return DHT_EINVAL;
	call->more = more;
	call->oneway = oneway;
	call->upgrade = upgrade;
	call->parameters = json_is_object(parameters) ? json_incref(parameters) : json_object();
	return call->parameters ? 0 : DHT_ENOMEM;
}

/* After all numbers were parsed as reals, converts the parameters that are whole numbers back to
 * integers. */
static int restore_integers(json_t *parameters)
{
	const char *key;
	json_t *value;
	int err = 0;

	json_object_foreach(parameters, key, value)
	{
		double x = json_is_real(value) ? json_real_value(value) : 0.5;
		if (x >= -INTEGER_SURE && x <= INTEGER_SURE && x == (double)(json_int_t)x)
			err |= json_object_set_new(parameters, key, json_integer((json_int_t)x));
	}
	return err;
}

/* Parses the JSON. An integer that is too big for Jansson is parsed as a real number instead of
 * failing. No parameter accepts a real, so the caller gets an error that names the parameter. */
static json_t *load(const char *bytes, size_t len, json_error_t *error)
{
	const size_t flags = JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL;
	json_t *object = text_json_load(
		bytes, len, "{\"method\":\"org.dht.Control.Import\",", flags, error);

	if (object || json_error_code(error) != json_error_numeric_overflow)
		return object;
	object = json_loadb(bytes, len, flags | JSON_DECODE_INT_AS_REAL, error);
	if (restore_integers(json_object_get(object, "parameters")) == 0)
		return object;
	json_decref(object);
	return NULL;
}

int varlink_parse(struct varlink_call *call, const char *bytes, size_t len)
{
	json_error_t error;
	json_t *object = load(bytes, len, &error);

	*call = (struct varlink_call){.parameters = NULL};
	if (!object)
		return json_error_code(&error) == json_error_out_of_memory ? DHT_ENOMEM
		                                                           : DHT_EINVAL;
	int err = take_object(call, object);
	json_decref(object);
	if (err)
		varlink_call_fini(call);
	return err;
}

void varlink_call_fini(struct varlink_call *call)
{
	json_decref(call->parameters);
	call->parameters = NULL;
}

/* Serializes object, and takes ownership of it. json_dumps() is not used, because it silently drops
 * a piece when its buffer cannot grow. */
static char *message_of(json_t *object, size_t *len)
{
	size_t size = json_dumpb(object, NULL, 0, JSON_COMPACT);
	char *text = size ? malloc(size + 1) : NULL;

	if (text && json_dumpb(object, text, size, JSON_COMPACT) != size) {
		free(text);
		text = NULL;
	}
	json_decref(object);
	if (text) {
		text[size] = '\0';
		*len = size + 1;
	}
	return text;
}

/* Returns parameters, or {} for NULL, because some clients require the key "parameters". */
static json_t *some(json_t *parameters)
{
	return parameters ? parameters : json_object();
}

char *varlink_reply(json_t *parameters, bool continues, size_t *len)
{
	return message_of(json_pack("{s:o, s:o*}", "parameters", some(parameters), "continues",
				  continues ? json_true() : NULL),
		len);
}

/* Inserts `text` into the serialized message, replacing the empty string that is the value of
 * `key`. Takes ownership of message. */
static char *splice(char *message, const char *key, const char *text, size_t *len)
{
	char empty[VARLINK_NAME_MAX];
	size_t more = strlen(text);

	/* This cannot match inside a string value, because quotes are escaped there. */
	int n = snprintf(empty, sizeof(empty), "\"%s\":\"\"", key);
	char *at = message ? memmem(message, *len, empty, (size_t)n) : NULL;
	char *whole = at ? malloc(*len + more) : NULL;
	if (whole) {
		size_t before = (size_t)(at - message) + (size_t)n - 1;
		memcpy(whole, message, before);
		memcpy(whole + before, text, more);
		memcpy(whole + before + more, message + before, *len - before);
		*len += more;
	}
	free(message);
	return whole;
}

char *varlink_reply_with(
	json_t *parameters, const char *key, const char *text, bool continues, size_t *len)
{
	if (json_object_set_new(parameters, key, json_string("")) != 0) {
		json_decref(parameters);
		return NULL;
	}
	return splice(varlink_reply(parameters, continues, len), key, text, len);
}

char *varlink_error(const char *name, json_t *parameters, size_t *len)
{
	return message_of(
		json_pack("{s:s, s:o}", "error", name, "parameters", some(parameters)), len);
}
