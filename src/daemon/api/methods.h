/* SPDX-License-Identifier: BSD-2-Clause */
/* methods: the table of the control socket's methods (the Varlink interface org.dht.Control). Each
 * handler gets the struct daemon as its argument `owner`. */
#ifndef DHT_DAEMON_API_METHODS_H
#define DHT_DAEMON_API_METHODS_H

#include "daemon/control/control.h"

extern const struct control_interface daemon_interface;

/* org.dht.Control.varlink as a string. The build makes control_idl.c from that file. */
extern const char control_idl[];

#endif
