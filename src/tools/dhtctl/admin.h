/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * admin: the context of a dhtctl command: the options, the console, and a connection to the daemon
 * that opens on first use.
 *
 * A command calls the daemon, prints the reply (render.h), and returns an exit status. It stores an
 * error in the console's struct fault, which main prints. Fields of a reply that are missing, or
 * have the wrong type, read as empty or zero. Daemons of other versions have other fields, and no
 * reply may crash this program.
 */
#ifndef DHT_TOOLS_DHTCTL_ADMIN_H
#define DHT_TOOLS_DHTCTL_ADMIN_H

#include <jansson.h>
#include <stdint.h>

#include "client/dht.h"
#include "cli/cells.h"
#include "cli/render.h"
#include "cli/subcommand.h"
#include "tools/dhtctl/varlink_call.h"

#define ADMIN_SOCKET   "/run/dht/control"
#define ADMIN_HASH_MAX (2 * DHT_HASH_MAX + 1)
#define ADMIN_LEVELS   "one of error, warning, notice, info, debug"
#define CONTROL        "org.dht.Control."

/* The program's own options. */
struct flags {
	const char *socket; /* NULL: ADMIN_SOCKET */
	int output;         /* index into admin_outputs, from 1; 0: not given */
	bool help;
	bool version;
};

/* The values of --output, terminated by NULL. */
extern const char *const admin_outputs[];
/* The log levels, terminated by NULL. */
extern const char *const admin_levels[];

struct admin {
	struct flags flags;
	struct console console;
	struct varlink varlink;
};

/* Call this after the options were parsed into a->flags, even if parsing failed. */
void admin_init(struct admin *a);

/* After this call, Ctrl-C interrupts waits instead of killing the program (interrupt.h). */
void admin_catch_interrupt(struct admin *a);

/* Like admin_catch_interrupt(), for a command that streams output. Waits also end when the reader
 * closes standard output. */
void admin_follow(struct admin *a);

/* Prints the pending error and closes the descriptors. Returns the program's exit status. */
int admin_end(struct admin *a, int status);

/* Calls a method, such as CONTROL "GetStatus". Returns a new reference to the reply's parameters,
 * or NULL with the error set. Takes ownership of parameters. */
json_t *admin_ask(struct admin *a, const char *method, json_t *parameters);

/* Like admin_ask(), for a paged reply. Returns the first page, with the items of all pages in its
 * array `list`. `from` names the method's cursor parameter. */
json_t *admin_ask_all(struct admin *a, const char *method, json_t *parameters, const char *from,
	const char *list);

/* Checks that the daemon answers. Returns 0, or the error's exit status. */
int admin_check_answers(struct admin *a);

/* Returns 0 if the reply to GetStatus says that the server is healthy, and otherwise sets `why`,
 * with `reason` unless that is NULL. Also checks "starting" and "partial", because dhtd 0.2
 * reports itself healthy while it still copies records. */
int admin_check_health(const json_t *status, const char *reason, struct fault *why);

/* Sleeps until end_ms or an interrupt. Returns true if it was interrupted. */
bool admin_pause(const struct admin *a, uint64_t end_ms);

/* Returns whether the pending error is an interrupted call, and if so clears it. */
bool admin_interrupted(struct admin *a);

/* If the server has rejected the parameter of a call, replaces the error with the usage error
 * "'VALUE' is not WHAT". Returns the exit status of the error, if there is one. */
int admin_explain_value(struct admin *a, const char *value, const char *what, const char *hint);

/* ---- For commands, whose context is the struct admin ---- */

/* Like admin_ask(), with the only operand, a server's address, as the parameter. */
json_t *admin_ask_about_peer(const struct invocation *v, const char *method);

/* Parses the only operand as a hash, and writes it in hexadecimal. Returns 0 or an exit status. */
int admin_read_hash(const struct invocation *v, char text[static ADMIN_HASH_MAX]);

/* Prints a note if the reply to Lookup or Explain says that the hash is blocked, and returns
 * whether it does. */
bool admin_note_block(const struct admin *a, const json_t *reply);

#endif
