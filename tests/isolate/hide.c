/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hide: a library to preload, which hides an installed dht where no namespaces can be made.
 *
 *     HIDE_LIST     lines of "PREFIX ANCHOR DEVICE INODE"
 *     HIDE_SUFFIX   is added to the name of the abstract socket for passes
 *
 * A path that begins with a PREFIX does not exist, and cannot be made. The prefix "accounts" hides
 * dht's users and groups. The prefix "network" moves dht's ports, except on the loopback addresses
 * that tests use. A line applies only while its ANCHOR is still that inode. So a test that has
 * mounted its own /etc, or made its own network, sees what it has put there.
 *
 * It sees only the calls that are listed here, and only absolute paths.
 */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h> /* any cc compiles this file, also one that is older than C23 */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#define NOWHERE     "/proc/none/hidden" /* not even root can make it */
#define PASS_SOCKET "\0dht-share/1/pass"
#define FIRST_PORT  8469
#define LAST_PORT   8481
#define PORT_SHIFT  20000
#define RULES_MAX   32

static struct rule {
	char prefix[256], anchor[256];
	unsigned long long device, inode;
} rules[RULES_MAX];
static size_t rule_count;
static char suffix[16];

[[gnu::constructor]] static void read_environment(void)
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
	for (const struct rule *r = rules; r < rules + rule_count; r++)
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
	[[gnu::constructor]] static void find_##name(void)                                         \
	{                                                                                          \
		next_##name = NEXT(name);                                                          \
	}                                                                                          \
	long own_##name(__VA_ARGS__) __asm__(#name);                                               \
	long own_##name(__VA_ARGS__)

/* ---- Files, users and groups ---- */

static const char *visible(const char *path)
{
	return path && path[0] == '/' && is_hidden(path) ? NOWHERE : path;
}

static const char *visible_account(const char *name)
{
	return strncmp(name, "_dht", strlen("_dht")) == 0 && is_hidden("accounts") ? NOWHERE : name;
}

#define ACCOUNT(function)                                                                          \
	REPLACE(function, const char *name, long b, long c, long d, long e)                        \
	{                                                                                          \
		return NEXT(function)((long)visible_account(name), b, c, d, e);                    \
	}
#define PATH_FIRST(function)                                                                       \
	REPLACE(function, const char *name, long b, long c, long d, long e)                        \
	{                                                                                          \
		return NEXT(function)((long)visible(name), b, c, d, e);                            \
	}
#define PATH_SECOND(function)                                                                      \
	REPLACE(function, long a, const char *name, long c, long d, long e)                        \
	{                                                                                          \
		return NEXT(function)(a, visible(name), c, d, e);                                  \
	}
#define PATH_THIRD(function)                                                                       \
	REPLACE(function, long a, long b, const char *name, long d, long e)                        \
	{                                                                                          \
		return NEXT(function)(a, b, visible(name), d, e);                                  \
	}

/* With an older glibc, dlsym() finds a version of realpath() that needs a buffer. */
REPLACE(realpath, const char *name, char *out)
{
	char room[PATH_MAX];

	if (!NEXT(realpath)((long)visible(name), out ? out : room))
		return 0;
	return (long)(out ? out : strdup(room));
}

/* clang-format off */
PATH_FIRST(open) PATH_FIRST(open64) PATH_FIRST(__open_2) PATH_FIRST(__open64_2)
PATH_SECOND(openat) PATH_SECOND(openat64) PATH_SECOND(__openat_2) PATH_SECOND(__openat64_2)
PATH_FIRST(fopen) PATH_FIRST(fopen64) PATH_FIRST(opendir) PATH_FIRST(scandir) PATH_FIRST(scandir64)
PATH_FIRST(glob) PATH_FIRST(glob64) PATH_FIRST(__realpath_chk)
PATH_SECOND(statx) PATH_FIRST(access) PATH_SECOND(faccessat)
#if !defined(__GLIBC__) || __GLIBC_MINOR__ >= 33 /* an older glibc exports only __xstat and so on */
PATH_FIRST(stat) PATH_FIRST(stat64) PATH_FIRST(lstat) PATH_FIRST(lstat64)
PATH_SECOND(fstatat) PATH_SECOND(fstatat64)
#else
PATH_THIRD(__fxstatat) PATH_THIRD(__fxstatat64)
#endif
PATH_SECOND(__xstat) PATH_SECOND(__xstat64) PATH_SECOND(__lxstat) PATH_SECOND(__lxstat64)
PATH_FIRST(mkdir) PATH_SECOND(mkdirat) PATH_FIRST(mkostemp) PATH_FIRST(mkostemp64)
PATH_FIRST(rename) PATH_FIRST(link) PATH_FIRST(chmod) PATH_FIRST(lchown)
PATH_FIRST(unlink) PATH_SECOND(unlinkat) PATH_FIRST(rmdir) PATH_FIRST(remove)
ACCOUNT(getpwnam) ACCOUNT(getpwnam_r) ACCOUNT(getgrnam) ACCOUNT(getgrnam_r)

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
	return port >= FIRST_PORT && port <= LAST_PORT && !is_for_tests(a) && is_hidden("network");
}

static bool move_name(union address *a, socklen_t *len)
{
	char *name = a->local.sun_path;

	if (memcmp(name, PASS_SOCKET, sizeof(PASS_SOCKET)) == 0 && is_hidden("network"))
		strcat(name + 1, suffix);
	else if (visible(name) != name)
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
