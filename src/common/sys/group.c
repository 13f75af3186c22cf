/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/group.h"

#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <stdlib.h>

/* The buffer must also hold each group that comes before this one in /etc/group. */
static gid_t look_up(const char *name)
{
	struct group entry, *found = NULL;
	int error = ERANGE;

	for (size_t size = NSS_ROOM_MIN; error == ERANGE && size <= NSS_ROOM_MAX; size *= 4) {
		char *room = malloc(size);
		error = room ? getgrnam_r(name, &entry, room, size, &found) : ENOMEM;
		free(room);
	}
	return found ? entry.gr_gid : GROUP_NONE;
}

gid_t group_find(const char *group)
{
	char *end;

	if (!group || !*group)
		return GROUP_NONE;
	unsigned long long gid = strtoull(group, &end, 10);
	if (!isdigit((unsigned char)*group) || *end)
		gid = look_up(group);
	return gid >= GROUP_NONE || gid == OVERFLOW_ID ? GROUP_NONE : (gid_t)gid;
}
