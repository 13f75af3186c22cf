/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/group.h"

#include <ctype.h>
#include <grp.h>
#include <stdlib.h>

gid_t group_find(const char *group)
{
	char room[16384], *end;
	struct group entry, *found = NULL;

	if (!group || !*group)
		return GROUP_NONE;
	unsigned long long gid = strtoull(group, &end, 10);
	if (!isdigit((unsigned char)*group) || *end) {
		if (getgrnam_r(group, &entry, room, sizeof(room), &found) != 0 || !found)
			return GROUP_NONE;
		gid = found->gr_gid;
	}
	return gid >= GROUP_NONE || gid == OVERFLOW_ID ? GROUP_NONE : (gid_t)gid;
}
