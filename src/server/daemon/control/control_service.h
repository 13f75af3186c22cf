/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * control_service: dispatches a call to its method. It knows nothing of connections.
 *
 * It looks up the method, checks the caller's permission and the parameters, and runs it.
 * org.varlink.service, which every Varlink service has, is built in. The caller supplies the other
 * interface.
 */
#ifndef DHT_DAEMON_CONTROL_CONTROL_SERVICE_H
#define DHT_DAEMON_CONTROL_CONTROL_SERVICE_H

#include <stdint.h>

#include "daemon/control/control.h"
#include "daemon/log/log.h"
#include "daemon/control/varlink.h"

/* The caller sets `interface` and `owner`, and zeroes the other fields. */
struct control_service {
	const struct control_interface *interface; /* borrowed */
	void *owner;                               /* passed to its methods */
	struct log_gate denials;
	uint64_t calls, denied;
};

/* Runs a call and returns its answer. The caller owns the answer's parameters and stream, and frees
 * them itself or with control_answer_release(). */
struct control_answer control_service_answer(struct control_service *s,
	const struct varlink_call *call, const struct control_peer *peer);

/* Frees an answer that is not used. */
void control_answer_release(struct control_answer *a);

#endif
