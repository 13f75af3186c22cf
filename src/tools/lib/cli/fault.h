/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fault: an error as a value, with an exit status, a message and a hint.
 *
 * The function that detects an error describes it here, and returns its exit status. Only main
 * prints it, as one line
 *
 *     dht: 192.0.2.7:8470 is shutting down: try again, or name another server with -S
 *          ^ message                         ^ hint
 *
 * on standard error, or with JSON output as {"error": {"code", "message", "hint"}} on standard
 * output. The first error is kept; later ones are ignored.
 */
#ifndef DHT_CLI_FAULT_H
#define DHT_CLI_FAULT_H

#include <jansson.h>
#include <stdio.h>

/* For a dhtd whose listen.address is an interface or a network without an address. */
#define FAULT_NO_ADDRESS                                                                           \
	"dhtd has no address yet, because none on its machine matches listen.address"
#define FAULT_NO_ADDRESS_HINT                                                                      \
	"compare 'dhtctl status' with 'ip address' there, and start that network or correct the "  \
	"setting"

struct fault {
	int status;       /* exit status; 0: nothing went wrong */
	const char *code; /* one word for programs, "unreachable"; static */
	bool shown;       /* the error was already printed, inside a JSON document */
	char message[600];
	char hint[300]; /* what to do about it; may be empty */
	int cause;      /* the errno of a write that has failed, for callers that act on it; or 0 */
	size_t private_at; /* the offset in `message` of text that may be secret; 0: it has none */
};

/* Records an error, unless f has one already, and returns the recorded exit status. hint may be
 * NULL; use fault_hint() for a formatted one. */
[[gnu::format(printf, 5, 6)]] int fault_set(
	struct fault *f, int status, const char *code, const char *hint, const char *format, ...);

/* Stores an errno in f->cause, unless f already holds an error. Returns f, so that the call can be
 * the first argument of fault_set(). */
struct fault *fault_because(struct fault *f, int error);

/* Whether the cause is a full disk, or a quota. */
bool fault_is_full(const struct fault *f);

/* Returns the exit status for the errno of a failed file operation. */
int fault_file_status(int error);

/* These record an error as fault_set() does. The first records "cannot WHAT PATH" with the text of
 * an errno, and the second "out of memory". */
int fault_file(struct fault *f, int error, const char *what, const char *path);
int fault_no_memory(struct fault *f);

/* Appends text that may be secret to the message of a recorded error, and returns its status. */
[[gnu::format(printf, 2, 3)]] int fault_add_private(struct fault *f, const char *format, ...);

/* How many bytes of the message anybody may see. It may be more than the message has. */
static inline int fault_public_len(const struct fault *f)
{
	return (int)(f->private_at != 0 ? f->private_at : sizeof(f->message));
}

/* Replaces the hint. */
[[gnu::format(printf, 2, 3)]] void fault_hint(struct fault *f, const char *format, ...);

/* Returns a new JSON object {"code", "message", "hint"}, or NULL when out of memory. */
json_t *fault_json(const struct fault *f);

/* Prints one line on err, or with json an object on out. */
void fault_print(const struct fault *f, const char *program, bool json, FILE *out, FILE *err);

#endif
