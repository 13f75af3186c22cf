/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/local_user.h"

#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "base/addr.h"
#include "sys/group.h"

#define INITIAL_NAMESPACE 0xEFFFFFFDU /* the inode of the first user namespace */

/* Writes one end of a connection as sock_diag(7) wants it, and returns its address family. */
static uint8_t put_end(const struct sockaddr_storage *end, uint32_t ip[static 4], uint16_t *port)
{
	struct addr a = {};

	(void)addr_from_sockaddr(end, &a);
	size_t len = ip_is_v4(&a.ip) ? sizeof(struct in_addr) : sizeof(a.ip.b);
	memcpy(ip, a.ip.b + sizeof(a.ip.b) - len, len);
	*port = htons(a.port);
	return ip_is_v4(&a.ip) ? AF_INET : AF_INET6;
}

static uid_t owner_of_tcp_peer(int fd, const struct sockaddr_storage *own)
{
	struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 body;
	} ask = {{.nlmsg_len = sizeof(ask),
			 .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			 .nlmsg_flags = NLM_F_REQUEST},
		{.sdiag_protocol = IPPROTO_TCP,
			.id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
	struct {
		struct nlmsghdr head;
		struct inet_diag_msg body;
	} got;
	struct inet_diag_sockid *id = &ask.body.id;
	struct sockaddr_storage peer = {};

	if (getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)}) != 0)
		return LOCAL_USER_NONE;
	ask.body.sdiag_family = put_end(&peer, id->idiag_src, &id->idiag_sport);
	(void)put_end(own, id->idiag_dst, &id->idiag_dport);
	int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	if (kernel < 0)
		return LOCAL_USER_NONE;
	bool is_found = send(kernel, &ask, sizeof(ask), 0) == sizeof(ask) &&
	                recv(kernel, &got, sizeof(got), MSG_DONTWAIT) == sizeof(got) &&
	                got.head.nlmsg_type == SOCK_DIAG_BY_FAMILY;
	close(kernel);
	/* A closed socket has no inode, and seems to be root's. In place of one that is gone, the
	 * kernel finds any that listens at its port. */
	return is_found && got.body.idiag_inode != 0 && got.body.id.idiag_dport == id->idiag_dport
	               ? got.body.idiag_uid
	               : LOCAL_USER_NONE;
}

/* Whether OVERFLOW_ID can be taken for the user who has that number. A container may run as him,
 * but where not even root is mapped, all users may look like our own. */
static bool is_overflow_real(void)
{
	struct stat st;

	if (stat("/proc/self/ns/user", &st) == 0 && st.st_ino == INITIAL_NAMESPACE)
		return true;
	return geteuid() == OVERFLOW_ID && stat("/", &st) == 0 && st.st_uid != OVERFLOW_ID;
}

uid_t local_user_of(int fd)
{
	struct ucred peer = {.uid = LOCAL_USER_NONE};
	struct sockaddr_storage own = {};

	if (getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}) != 0)
		return LOCAL_USER_NONE;
	if (own.ss_family == AF_UNIX)
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)});
	else
		peer.uid = owner_of_tcp_peer(fd, &own);
	return peer.uid != OVERFLOW_ID || is_overflow_real() ? peer.uid : LOCAL_USER_NONE;
}

struct passwd *local_user_entry(const char *name, uid_t uid)
{
	struct passwd *entry, *found = NULL;
	int error = ERANGE;

	for (size_t size = NSS_ROOM_MIN; error == ERANGE && size <= NSS_ROOM_MAX; size *= 4) {
		if (!(entry = malloc(sizeof(*entry) + size)))
			return NULL;
		error = name ? getpwnam_r(name, entry, (char *)(entry + 1), size, &found)
		             : getpwuid_r(uid, entry, (char *)(entry + 1), size, &found);
		if (found)
			return entry;
		free(entry);
	}
	return NULL;
}

uid_t local_user_find(const char *name)
{
	char *end;
	unsigned long long uid = strtoull(name, &end, 10);

	if (isdigit((unsigned char)*name) && !*end)
		return uid < LOCAL_USER_NONE ? (uid_t)uid : LOCAL_USER_NONE;
	struct passwd *user = local_user_entry(name, 0);
	uid = user ? user->pw_uid : LOCAL_USER_NONE;
	free(user);
	return (uid_t)uid;
}

bool local_user_is_own(uid_t uid)
{
	return uid == 0 || uid == geteuid();
}

bool local_user_is_service(uid_t uid)
{
	struct stat st;

	if (local_user_is_own(uid))
		return true;
	return uid != LOCAL_USER_NONE &&
	       (uid == local_user_find(LOCAL_USER_SHARE) ||
		       (stat(LOCAL_USER_STATE, &st) == 0 && uid == st.st_uid));
}

bool local_user_is_in(uid_t uid, gid_t group)
{
	struct passwd *user = local_user_entry(NULL, uid);
	gid_t *groups = malloc(GROUPS_MAX * sizeof(*groups));
	int count = GROUPS_MAX;
	bool is_in = false;

	if (user && groups && getgrouplist(user->pw_name, user->pw_gid, groups, &count) >= 0)
		for (int i = 0; i < count; i++)
			is_in |= groups[i] == group;
	free(groups);
	free(user);
	return is_in;
}
