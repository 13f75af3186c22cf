/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * varlink_call: calls methods of a Varlink service on a Unix socket (varlink.org, UAPI.20).
 *
 *     struct varlink v;
 *     varlink_init(&v, "/run/dht/control");
 *     reply = varlink_call(&v, "org.dht.Control.GetStatus", NULL, &fault);
 *     …
 *     varlink_close(&v);
 *
 * A message is one JSON object and a NUL byte. Replies are parsed as strictly as by systemd's own
 * implementation: no unknown keys, none twice, the right types. Nothing waits for ever: connecting
 * has a deadline, and sending a call and receiving its reply have one together. Only the replies of
 * a stream may take any time. A reply has at most VARLINK_REPLY_MAX bytes.
 *
 * Every failure becomes a fault, which tells apart a service that is absent, one that is silent,
 * and one that refuses.
 */
#ifndef DHT_TOOLS_DHTCTL_VARLINK_CALL_H
#define DHT_TOOLS_DHTCTL_VARLINK_CALL_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "cli/fault.h"

#define VARLINK_CALL_MAX  65536 /* with the NUL; dhtd closes the connection after a longer one */
#define VARLINK_REPLY_MAX (16u << 20)
#define VARLINK_WAIT_MS   10000

struct varlink {
	const char *path;
	int fd;             /* -1: not connected */
	int interrupt_fd;   /* ends all waiting when readable; -1: none */
	int output_fd;      /* ends all waiting when its reader closes it; -1: none */
	uint32_t wait_ms;   /* how long a call may take */
	uint64_t end_ms;    /* deadline of the call under way; UINT64_MAX: none */
	bool streaming;     /* more replies of a stream are to come */
	const char *method; /* the method of the current call; borrowed */

	/* Bytes that were received and not used yet: in[0..len); the first `scanned` have no
	 * NUL. */
	char *in;
	size_t len, scanned;
};

/* Borrows path. Opens nothing yet. */
void varlink_init(struct varlink *v, const char *path);

/* Connects, unless already connected. Returns 0, or an exit status with f set. */
int varlink_open(struct varlink *v, struct fault *f);

/* Calls a method, "interface.Method", and returns its reply's parameters, a new object; NULL with
 * the fault set. Takes ownership of parameters, which may be NULL for none. Connects if needed.
 * After a fault the connection is closed, unless the service has answered with an error. */
json_t *varlink_call(struct varlink *v, const char *method, json_t *parameters, struct fault *f);

/* Like varlink_call(), for a method that streams replies; read them with varlink_next(). Borrows
 * method until the stream ends. */
int varlink_start(struct varlink *v, const char *method, json_t *parameters, struct fault *f);

/* Returns the stream's next reply, like varlink_call(). Returns NULL without setting f at the end
 * of the stream, or when interrupt_fd or output_fd ends the wait. */
json_t *varlink_next(struct varlink *v, struct fault *f);

/* Waits until the service closes the connection, for wait_ms at most. False when it did not, or
 * after an interrupt. */
bool varlink_wait_closed(struct varlink *v);

/* Closes the connection; the next call makes another. */
void varlink_close(struct varlink *v);

#endif
