/* SPDX-License-Identifier: BSD-2-Clause */
/* varlink_reply: parses a reply from a Varlink service. It does no I/O. */
#ifndef DHT_TOOLS_DHTCTL_VARLINK_REPLY_H
#define DHT_TOOLS_DHTCTL_VARLINK_REPLY_H

#include <jansson.h>
#include <stddef.h>

#include "cli/fault.h"

struct varlink_reply {
	json_t *parameters; /* an object, never NULL; owned */
	char *error;        /* "interface.Name"; NULL: it is no error; owned */
	bool continues;     /* more replies follow */
};

/* Parses a message, without its NUL. `more` says whether the call asked for several replies.
 * Returns 0, and then the caller has to free r; DHT_EINVAL if the message is not a valid reply; or
 * DHT_ENOMEM. */
[[nodiscard]] int varlink_reply_parse(
	struct varlink_reply *r, const char *bytes, size_t len, bool more);
void varlink_reply_fini(struct varlink_reply *r);

/* Turns the error reply to `method` into a message and a hint in f. Returns the exit status. */
int varlink_reply_fault(const struct varlink_reply *r, const char *method, struct fault *f);

#endif
