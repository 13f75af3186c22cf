/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * varlink: the messages of the control socket (varlink.org, UAPI.20), without the socket.
 *
 * A message is one JSON object and a NUL byte. This module parses the bytes of one message into a
 * call, and makes the bytes of an answer. It is as strict as systemd's implementation: no duplicate
 * keys, the right types, and no unknown keys except those with a dot. Parameters may be absent,
 * null or {}.
 */
#ifndef DHT_DAEMON_CONTROL_VARLINK_H
#define DHT_DAEMON_CONTROL_VARLINK_H

#include <jansson.h>
#include <stddef.h>

#define VARLINK_NAME_MAX 256 /* bytes of "interface.Method", with the NUL */

struct varlink_call {
	char interface[VARLINK_NAME_MAX];
	char method[VARLINK_NAME_MAX]; /* without the interface */
	json_t *parameters;            /* an object, never NULL; owned */
	bool more, oneway;
	bool upgrade; /* the client wants to speak another protocol afterwards */
};

/* Parses one message, without its NUL. Returns 0, and then the caller must call
 * varlink_call_fini(). Returns DHT_EINVAL if it is not a valid call (close the connection then), or
 * DHT_ENOMEM. */
[[nodiscard]] int varlink_parse(struct varlink_call *call, const char *bytes, size_t len);
void varlink_call_fini(struct varlink_call *call);

/* These three functions serialize a reply or an error. They return the message with its NUL in
 * memory from malloc(), or NULL when out of memory; *len counts the NUL too. All take ownership of
 * `parameters`, which may be NULL for none. */
char *varlink_reply(json_t *parameters, bool continues, size_t *len);
/* Like varlink_reply(), with one more parameter `key`, whose value is a long text that needs no
 * JSON escaping. The text is only copied; serializing it with Jansson would cost twenty times as
 * much. */
char *varlink_reply_with(
	json_t *parameters, const char *key, const char *text, bool continues, size_t *len);
char *varlink_error(const char *name, json_t *parameters, size_t *len);

#endif
