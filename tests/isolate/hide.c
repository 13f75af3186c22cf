/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hide: a library to preload, which hides an installed dht where no namespaces can be made.
 *
 *     HIDE_LIST     lines of "PREFIX ANCHOR DEVICE INODE"
 *     HIDE_SUFFIX   is added to the name of the abstract socket for passes
 *
 * A path, a user or a group whose name begins with a PREFIX does not exist, and cannot be made. The
 * prefix "@network" moves dht's ports, except on the loopback addresses that tests use. A line
 * applies only while its ANCHOR is still that inode. So a test that has mounted its own /etc, or
 * made its own network, sees what it has put there.
 *
 * It sees only the calls that are listed here, and only absolute paths.
 */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#define NOWHERE     "/proc/none/hidden" /* not even root can make it */
#define NETWORK     "@network"
#define PASS_SOCKET "\0dht-share/1/pass"
#define FIRST_PORT  8470
#define LAST_PORT   8481
#define PORT_SHIFT  20000
#define RULES_MAX   32

static struct rule {
	char prefix[256], anchor[256];
	unsigned long long device, inode;
} rules[RULES_MAX];
static size_t rule_count;
static char suffix[16];

__attribute__((constructor)) static void read_environment(void)
{
	const char *list = getenv("HIDE_LIST"), *given = getenv("HIDE_SUFFIX");

	snprintf(suffix, sizeof(suffix), "/%s", given ? given : "");
	for (int used; list && rule_count < RULES_MAX; list += used, rule_count++) {
		struct rule *r = &rules[rule_count];

		if (sscanf(list, "%255s %255s %llu %llu%n", r->prefix, r->anchor, &r->device,
			    &r->inode, &used) != 4)
			break;
	}
}

static bool applies(const struct rule *r)
{
	struct stat st;

	return stat(r->anchor, &st) != 0 || (st.st_dev == r->device && st.st_ino == r->inode);
}

static bool is_hidden(const char *name)
{
	for (const struct rule *r = rules; name && r < rules + rule_count; r++)
		if (strncmp(name, r->prefix, strlen(r->prefix)) == 0 && applies(r))
			return true;
	return false;
}

/*
 * All these functions take and return only integers and pointers, so one type serves for them.
 * REPLACE defines a function under libc's name, which a header may have declared with other types.
 * NEXT is libc's own. It is looked up at the start, as dlsym() is not safe after a fork.
 */
typedef long libc_function(long, ...);

#define NEXT(name) (next_##name ? next_##name : (libc_function *)dlsym(RTLD_NEXT, #name))
#define REPLACE(name, ...)                                                                         \
	static libc_function *next_##name;                                                         \
	__attribute__((constructor)) static void find_##name(void)                                 \
	{                                                                                          \
		next_##name = NEXT(name);                                                          \
	}                                                                                          \
	long own_##name(__VA_ARGS__) __asm__(#name);                                               \
	long own_##name(__VA_ARGS__)

/* ---- Files, users and groups ---- */

#define NAME_FIRST(function)                                                                       \
	REPLACE(function, const char *name, long b, long c, long d, long e)                        \
	{                                                                                          \
		return NEXT(function)((long)(is_hidden(name) ? NOWHERE : name), b, c, d, e);       \
	}
#define NAME_SECOND(function)                                                                      \
	REPLACE(function, long a, const char *name, long c, long d, long e)                        \
	{                                                                                          \
		return NEXT(function)(a, is_hidden(name) ? NOWHERE : name, c, d, e);               \
	}

/* clang-format off */
NAME_FIRST(open) NAME_FIRST(open64) NAME_FIRST(__open_2) NAME_FIRST(__open64_2)
NAME_SECOND(openat) NAME_SECOND(openat64) NAME_SECOND(__openat_2) NAME_SECOND(__openat64_2)
NAME_FIRST(fopen) NAME_FIRST(fopen64) NAME_FIRST(opendir) NAME_FIRST(scandir) NAME_FIRST(scandir64)
NAME_FIRST(glob) NAME_FIRST(glob64) NAME_FIRST(realpath) NAME_FIRST(__realpath_chk)
NAME_FIRST(stat) NAME_FIRST(stat64) NAME_FIRST(lstat) NAME_FIRST(lstat64) NAME_SECOND(statx)
NAME_SECOND(fstatat) NAME_SECOND(fstatat64) NAME_FIRST(access) NAME_SECOND(faccessat)
NAME_SECOND(__xstat) NAME_SECOND(__xstat64) NAME_SECOND(__lxstat) NAME_SECOND(__lxstat64)
NAME_FIRST(mkdir) NAME_SECOND(mkdirat) NAME_FIRST(mkostemp) NAME_FIRST(mkostemp64)
NAME_FIRST(rename) NAME_FIRST(link) NAME_FIRST(chmod) NAME_FIRST(lchown)
NAME_FIRST(unlink) NAME_SECOND(unlinkat) NAME_FIRST(rmdir) NAME_FIRST(remove)
NAME_FIRST(getpwnam) NAME_FIRST(getpwnam_r) NAME_FIRST(getgrnam) NAME_FIRST(getgrnam_r)

/* ---- Sockets ---- */

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_un local;
};
/* clang-format on */

/* Tests have 127.1.0.0 and the rest of the loopback network. */
static bool is_for_tests(const union address *a)
{
	bool is_v4 = a->any.sa_family == AF_INET;
	const uint8_t *ip = is_v4 ? (const uint8_t *)&a->v4.sin_addr : a->v6.sin6_addr.s6_addr + 12;

	return (is_v4 || IN6_IS_ADDR_V4MAPPED(&a->v6.sin6_addr)) && ip[0] == 127 && ip[1] != 0;
}

static bool move_port(union address *a)
{
	uint16_t port = ntohs(a->v4.sin_port); /* IPv6 has it in the same place */

	a->v4.sin_port = htons((uint16_t)(port + PORT_SHIFT));
	return port >= FIRST_PORT && port <= LAST_PORT && !is_for_tests(a) && is_hidden(NETWORK);
}

static bool move_name(union address *a, socklen_t *len)
{
	char *name = a->local.sun_path;

	if (memcmp(name, PASS_SOCKET, sizeof(PASS_SOCKET)) == 0 && is_hidden(NETWORK))
		strcat(name + 1, suffix);
	else if (is_hidden(name))
		strcpy(name, NOWHERE);
	else
		return false;
	*len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + strlen(name + 1));
	return true;
}

/* Returns `given`, or its replacement in `room` if an installed dht may have that address. */
static void *moved(void *given, socklen_t *len, union address *room)
{
	if (!given || *len > sizeof(*room))
		return given;
	memset(room, 0, sizeof(*room));
	memcpy(room, given, *len);
	if (room->any.sa_family == AF_INET || room->any.sa_family == AF_INET6)
		return move_port(room) ? room : given;
	return room->any.sa_family == AF_UNIX && move_name(room, len) ? room : given;
}

REPLACE(bind, int fd, void *at, socklen_t len)
{
	union address room;

	at = moved(at, &len, &room);
	return NEXT(bind)(fd, at, len);
}

REPLACE(connect, int fd, void *to, socklen_t len)
{
	union address room;

	to = moved(to, &len, &room);
	return NEXT(connect)(fd, to, len);
}

REPLACE(sendto, int fd, const void *data, size_t size, int flags, void *to, socklen_t len)
{
	union address room;

	to = moved(to, &len, &room);
	return NEXT(sendto)(fd, data, size, flags, to, len);
}

REPLACE(sendmsg, int fd, const struct msghdr *message, int flags)
{
	struct msghdr copy = *message;
	union address room;

	copy.msg_name = moved(copy.msg_name, &copy.msg_namelen, &room);
	return NEXT(sendmsg)(fd, &copy, flags);
}

static bool is_moved(struct msghdr message)
{
	union address room;

	return moved(message.msg_name, &message.msg_namelen, &room) == &room;
}

REPLACE(sendmmsg, int fd, struct mmsghdr *messages, unsigned count, int flags)
{
	bool has_moved = false;

	for (unsigned i = 0; i < count; i++)
		has_moved |= is_moved(messages[i].msg_hdr);
	if (!has_moved)
		return NEXT(sendmmsg)(fd, messages, count, flags);
	for (unsigned i = 0; i < count; i++) {
		long sent = own_sendmsg(fd, &messages[i].msg_hdr, flags);

		if (sent < 0)
			return i > 0 ? (long)i : -1;
		messages[i].msg_len = (unsigned)sent;
	}
	return count;
}
