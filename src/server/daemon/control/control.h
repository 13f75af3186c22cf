/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * control: a Varlink service on sd-event, in the main thread.
 *
 *     accept ─▶ client: bytes in ─▶ varlink_parse ─▶ method table ─▶ answer ─▶ bytes out
 *
 * This module handles sockets, limits, permissions and the types of parameters. The methods
 * themselves come from a table that the caller passes in. org.varlink.service (GetInfo,
 * GetInterfaceDescription) is built in.
 *
 * No client can block the daemon, or the other clients for long:
 * - There are at most CONTROL_CLIENTS_MAX connections. When all are in use, a new one evicts the
 *   one that has been idle longest, provided that it has been idle for a second or is a stream.
 *   Otherwise the new one is closed.
 * - The event loop serves the clients round robin, one step (such as one call) at a time. All other
 *   work of the main thread has a higher priority.
 * - A client's message has at most CONTROL_MESSAGE_MAX bytes, and its output buffer at most
 *   CONTROL_OUT_MAX. Until it has read its replies, its further calls wait in its socket.
 * - A client that has sent part of a message, or does not read its replies, is disconnected after
 *   CONTROL_STALL_MS without progress. An idle client is disconnected after CONTROL_SILENCE_MS,
 *   unless it waits for a stream. The reader of a bulk stream (`flows`) gets CONTROL_PATIENCE_MS,
 *   because a person may be paging through the output.
 * - A deferred reply is a stream of one item, to a call without `more`. Its timeout is
 *   CONTROL_LATE_MS.
 * - A stream's next item is built only after the last one was sent, so a client that does not read
 *   costs no memory.
 */
#ifndef DHT_DAEMON_CONTROL_CONTROL_H
#define DHT_DAEMON_CONTROL_CONTROL_H

#include <jansson.h>
#include <stddef.h>
#include <systemd/sd-event.h>

#include "daemon/control/control_socket.h"

#define CONTROL_CLIENTS_MAX 64 /* dhtctl names this number in a hint */
#define CONTROL_MESSAGE_MAX 65536
#define CONTROL_OUT_MAX     (1u << 20)
#define CONTROL_STALL_MS    5000
#define CONTROL_SILENCE_MS  30000
#define CONTROL_PATIENCE_MS 60000
#define CONTROL_LATE_MS     10000

enum control_access {
	CONTROL_READ,   /* for all who can open the socket */
	CONTROL_CHANGE, /* only for callers with may_change (struct control_peer) */
	CONTROL_OWN,    /* only for callers with is_owner, as the reply has secrets */
};

/* Describes a parameter of a method. The service refuses calls with unknown parameters, so that
 * callers notice their mistakes. */
struct control_param {
	const char *name;
	enum control_type {
		CONTROL_TEXT,
		CONTROL_FLAG,
		CONTROL_NUMBER, /* min to max */
		CONTROL_HEX,    /* min to max bytes in hexadecimal */
	} type;
	bool optional; /* it may be missing, or null */
	uint32_t min, max;
};

#define CONTROL_PARAMS 2

/* A call of a method. `parameters` is the JSON object with its arguments, valid only during the
 * call. */
struct control_call {
	const json_t *parameters;
	const struct control_peer *peer;
	const char *asked_by; /* describes the caller, for the log */
};

/* Decodes the CONTROL_HEX parameter `name`, which must be present, into out. Returns the number of
 * bytes. */
size_t control_bytes(const struct control_call *call, const char *name, uint8_t *out, size_t size);

/* A stream of replies, or a single deferred reply. next() returns a new item (the parameters of a
 * reply), or NULL if none is ready; it is called again after control_wake(). It sets *last with the
 * last item. A call without Varlink's flag "more" gets only the first item. done() frees
 * `state`. */
struct control_stream {
	json_t *(*next)(void *state, bool *last);
	void (*done)(void *state);
	void *state;
	bool flows; /* a bulk stream: next() never waits, so its NULL means out of memory */
	/* Optional. Whether a bulk stream has to wait for control_wake() before its next item. */
	bool (*pauses)(void *state);
	/* Optional. Returns a long text to be sent as the field "page" of the current item
	 * (varlink_reply_with()), or NULL if the item has none. The text is valid until the next
	 * item. */
	const char *(*page)(void *state);
};

/* What a method returns. All zero is a reply without parameters. */
struct control_answer {
	json_t *parameters; /* of the reply or of the error; a new reference, or NULL */
	const char *error; /* "org.dht.Control.Name" or "org.varlink.service.Name"; NULL: a reply */
	struct control_stream stream; /* if next is set, the answer is a stream, or comes later */
	bool no_memory;               /* the connection will be closed */
};

/* A method's handler. owner is the pointer that was passed to control_new(). */
typedef struct control_answer control_run(void *owner, const struct control_call *call);

struct control_method {
	const char *name; /* "GetStatus" */
	enum control_access access;
	bool needs_more; /* refuse a call that lacks Varlink's flag "more" (ExpectedMore) */
	control_run *run;
	struct control_param params[CONTROL_PARAMS]; /* unused ones have no name */
};

struct control_interface {
	const char *name;        /* "org.dht.Control" */
	const char *description; /* the interface's definition, in Varlink's IDL */
	const struct control_method *methods;
	size_t method_count;
};

/* Finishes building a JSON value. Returns value if err is 0. Otherwise adding some part has failed:
 * it frees value and returns NULL. */
json_t *control_whole(json_t *value, int err);

/* Builds a reply, and takes ownership of parameters. Pass NULL to report that memory ran out. */
struct control_answer control_reply(json_t *parameters);

/* An org.varlink.service.InvalidParameter error about this parameter. */
struct control_answer control_invalid(const char *parameter);

#define CONTROL_REFUSED   "org.dht.Control.Refused"  /* the request is not possible now */
#define CONTROL_NOT_FOUND "org.dht.Control.NotFound" /* the call names something unknown */

/* Builds an error reply; `error` is CONTROL_REFUSED or CONTROL_NOT_FOUND. `reason` is a printf
 * format for a message to the user. `hint` says what the user should do first, and may be NULL. */
[[gnu::format(printf, 3, 4)]] struct control_answer control_refuse(
	const char *error, const char *hint, const char *reason, ...);

struct control;

/* Serves the interface on the socket, which is borrowed. Returns NULL with errno on failure. */
struct control *control_new(sd_event *event, const struct control_socket *socket,
	const struct control_interface *interface, void *owner);

/* Closes all connections. NULL does nothing. */
void control_free(struct control *c);

/* Call this when a stream may have new items. The event loop then polls all streams. */
void control_wake(struct control *c);

/* Counters since control_new(). */
struct control_counts {
	uint64_t accepted; /* connections */
	uint64_t refused;  /* connections closed at once: no free slot, or no memory */
	uint64_t cut_off;  /* connections closed because the client broke a limit, or evicted */
	uint64_t calls;
	uint64_t denied; /* calls that the caller has no permission for */
};
struct control_counts control_counts(const struct control *c);

#endif
