/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * netstat: the kernel's UDP counters for the whole network namespace.
 *
 * A socket's own counter (udp_overflows()) says how many datagrams were dropped, but not why: a
 * checksum error counts like a full buffer. Only /proc/self/net/snmp and snmp6 separate the
 * reasons.
 */
#ifndef DHT_DAEMON_NET_NETSTAT_H
#define DHT_DAEMON_NET_NETSTAT_H

#include <stdint.h>

/* Returns how many datagrams the kernel has dropped since boot for other reasons than a full
 * buffer, or 0 if that is unknown. It takes about 10 microseconds. */
int64_t netstat_other_losses(void);

/* Computes that number from the contents of the two files; snmp6 is empty without IPv6. */
[[nodiscard]] int64_t netstat_parse(const char *snmp, const char *snmp6);

#endif
