/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/group.h"

#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <sys/socket.h>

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

/* Returns the peer's supplementary groups in memory from malloc(), or NULL on failure. */
static gid_t *groups_of(int fd, size_t *count)
{
	socklen_t len = 32 * sizeof(gid_t), room = len;
	gid_t *groups = malloc(len);

	/* When the buffer is too short, the kernel sets len to the length that it needs. An
	 * emulator, such as qemu-user, may not. */
	while (groups && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &len) != 0) {
		gid_t *more = errno == ERANGE && len > room ? realloc(groups, len) : NULL;
		if (!more)
			free(groups);
		groups = more;
		room = len;
	}
	*count = len / sizeof(gid_t);
	return groups;
}

bool group_has_peer(gid_t group, int fd)
{
	struct ucred peer;
	size_t count;

	if (group == GROUP_NONE || group == OVERFLOW_ID ||
		getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)}) != 0)
		return false;
	if (peer.gid == group)
		return true;
	gid_t *groups = groups_of(fd, &count);
	bool found = false;
	for (size_t i = 0; groups && i < count && !found; i++)
		found = groups[i] == group;
	free(groups);
	return found;
}
