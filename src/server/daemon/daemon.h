/* SPDX-License-Identifier: BSD-2-Clause */
/* daemon: dhtd as a whole, from its arguments to its exit status. startup.c has the order. */
#ifndef DHT_DAEMON_DAEMON_H
#define DHT_DAEMON_DAEMON_H

/* Returns an enum exit_code (base/exitcode.h). */
int daemon_main(int argc, char **argv);

#endif
