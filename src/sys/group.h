/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * group: the number of a Unix group that a setting names.
 *
 * A group can be written as a name or as a number. Inside a user namespace (PrivateUsers=) the
 * kernel shows every user and group that it does not map as number 65534. So that group never
 * gets any rights here: anybody could seem to be in it.
 */
#ifndef DHT_SYS_GROUP_H
#define DHT_SYS_GROUP_H

#include <sys/types.h>

#define GROUP_NONE  ((gid_t)-1)
#define OVERFLOW_ID 65534 /* the user and the group of everybody who is not mapped */

/* The group's number. GROUP_NONE when there is no such group, when the text is empty or NULL, and
 * for OVERFLOW_ID. */
gid_t group_find(const char *group);

#endif
