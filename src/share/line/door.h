/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * door: a Unix socket over which `dht fetch` offers its partial file to the `dht share` that shares
 * the folder. dht share then passes the file on to other machines while it grows. In the code a
 * door is such a socket, a guest is a connected fetch, and a knock is its first message.
 *
 *     dht fetch ── the partial file's path below the shared folder ──▶ dht share ─▶ desk.h
 *               ◀── the addresses at which other machines reach dht share ──
 *               ── its status, repeatedly ──▶
 *
 * dht share has an abstract socket for each shared folder, named after the folder's device and
 * inode. A fetch tries each folder above its file. So the two need no setting to find each other,
 * even if dht share sees the folder at another path. A file outside the shared folders is never
 * passed on.
 *
 * Any local program can connect, or bind such a name. So no descriptor is passed: dht share opens
 * the file with its own permissions, below its folder, and only if it is named like this hash's
 * partial file. When the connection closes, it knows that the fetch has ended.
 *
 * One thread serves up to DOOR_GUESTS fetches. Further fetches do not pass their files on.
 */
#ifndef DHT_SHARE_LINE_DOOR_H
#define DHT_SHARE_LINE_DOOR_H

#include <limits.h>
#include <sys/un.h>

#include "folder/folders.h"
#include "share/line/outlet.h"

#define DOOR_GUESTS  128
#define DOOR_FOLDERS 256

/* ---- The side of dht share: door.c ---- */

struct desk;
struct doors;

/* Starts the thread that serves the sockets. Borrows desk and folders, and copies `places`, this
 * machine's addresses. If there are none, the thread opens no socket, and only calls desk_tidy().
 * *loaded counts the bytes that the connected fetches download. Returns NULL if it cannot get
 * memory or a thread. */
struct doors *doors_start(struct desk *desk, struct folders *folders,
	const struct outlet_places *places, _Atomic(uint64_t) *loaded);

/* Makes the thread update its sockets, because the shared folders may have changed. */
void doors_wake(struct doors *d);

/* d may be NULL. */
void doors_stop(struct doors *d);

/* ---- The side of dht fetch: door_guest.c ---- */

struct door_guest {
	/* The caller sets part and sha256, and fd to -1. */
	const char *part; /* the path of the partial file */
	const uint8_t *sha256;
	int fd;
	struct line_status told;
};

/* Returns the callbacks by which a download reports to dht share over this connection. */
struct outlet door_outlet(struct door_guest *g);
void door_leave(struct door_guest *g);

/*
 * ---- The protocol between the two ----
 *
 * Both sides are the same program, but their versions may differ. So the socket's name has a
 * version number, which must change with struct door_knock and struct outlet_places. A status is
 * sent as the JSON of talk.h.
 */

struct door_knock {
	uint8_t sha256[32];
	char path[PATH_MAX];
};

socklen_t door_address(const struct folders_top *top, struct sockaddr_un *out);

#endif
