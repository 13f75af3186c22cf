/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * own_name: checks whether a host name belongs to this machine.
 *
 * Debian maps the machine's host name to a loopback address. So a Prometheus that scrapes its own
 * machine by name connects over loopback, just like the victim of a DNS rebinding attack
 * (http/csrf.h). The Host header tells them apart: an attacker controls neither the host name
 * nor /etc/hosts. DNS is not consulted, because an attacker can control that.
 */
#ifndef DHT_DAEMON_WEB_OWN_NAME_H
#define DHT_DAEMON_WEB_OWN_NAME_H

#define OWN_NAME_HOSTS "/etc/hosts"

/* Whether `host` (a Host header, with or without a port; may be NULL) is the machine's host name,
 * its first label, or a name that hosts_file maps to a loopback address. Thread-safe. */
bool own_name_is(const char *host, const char *hosts_file);

#endif
