/* SPDX-License-Identifier: BSD-2-Clause */
/* machine: what a setup needs to know about this machine: its networks, files and
 * programs. */
#ifndef DHT_SETUP_MACHINE_H
#define DHT_SETUP_MACHINE_H

#include <limits.h>

#include "base/addr.h"
#include "cli/fault.h"

/* Finds an address of this machine in the network `within`, and the subnet of its interface. If
 * within is NULL, takes the first address that is neither loopback nor link-local. A
 * load balancer's virtual IP is taken only if no other address fits. */
bool machine_address(const struct prefix *within, struct ip *ip, struct prefix *subnet);

bool machine_has_address(const struct ip *ip, struct prefix *subnet);

/* Reads a file into a string, which the caller frees; "" if there is no such file. Returns NULL
 * with f set on an error. */
char *machine_read(const char *path, struct fault *f);

/* Returns the first line of a file's text that does not begin with '#'. */
const char *machine_skip_comments(const char *text);

/* Whether this user may list a folder and open what is in it. Only root can find that out. */
[[nodiscard]] bool machine_may_read(const char *user, const char *folder);

/* Runs a program, and returns its standard output, which the caller frees. The program is looked
 * for first in this program's own folder and in ../sbin, which is not in everybody's PATH. Returns
 * NULL if it fails; f then has the first line of its standard error, and the code "missing" if it
 * is not installed. */
char *machine_run(const char *const *argv, int interrupt_fd, struct fault *f);

/* Like machine_run(), but returns the standard error, whatever the exit status is; or NULL. */
char *machine_complaints(const char *const *argv, int interrupt_fd);

/* Writes the path of a program that is installed beside this one, or else its bare name. */
void machine_locate(const char *name, char path[static PATH_MAX]);

/* Whether one of dht's programs is installed beside this one. */
bool machine_has_program(const char *name);

#endif
