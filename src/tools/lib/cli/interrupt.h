/* SPDX-License-Identifier: BSD-2-Clause */
/* interrupt: signals as a descriptor to poll, so that a command can end properly when it is
 * interrupted. */
#ifndef DHT_CLI_INTERRUPT_H
#define DHT_CLI_INTERRUPT_H

/* Blocks SIGINT, SIGTERM and SIGHUP, and returns a signalfd for them. An ignored SIGHUP (nohup)
 * stays ignored. Returns -1 with errno set on failure, and then leaves the signals as they were. */
int interrupt_open(void);

#endif
