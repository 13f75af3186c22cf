/* SPDX-License-Identifier: BSD-2-Clause */
/* The side of dht fetch: connects to the Unix socket of dht share, and reports the download's
 * progress. See door.h. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "share/line/door.h"
#include "share/line/talk.h"

#define ANSWER_MS 2000 /* timeout for dht share to respond */

socklen_t door_address(const struct folders_top *top, struct sockaddr_un *out)
{
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path + 1, sizeof(out->sun_path) - 1, "dht-share/1/%llx/%llx",
		(unsigned long long)top->device, (unsigned long long)top->inode);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

static bool is_ready(int fd, short events)
{
	return poll(&(struct pollfd){.fd = fd, .events = events}, 1, ANSWER_MS) == 1;
}

/* Offers the partial file to the dht share that shares this folder, if there is one. below: the
 * file's path relative to the folder. */
static bool knock(
	struct door_guest *g, const char *folder, const char *below, struct outlet_places *out)
{
	struct door_knock k = {0};
	struct sockaddr_un name;
	struct stat st;

	if (stat(folder, &st) != 0)
		return false;
	socklen_t len = door_address(&(struct folders_top){st.st_dev, st.st_ino}, &name);
	memcpy(k.sha256, g->sha256, sizeof(k.sha256));
	snprintf(k.path, sizeof(k.path), "%s", below);
	g->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (g->fd >= 0 && connect(g->fd, (struct sockaddr *)&name, len) == 0 &&
		send(g->fd, &k, sizeof(k), MSG_NOSIGNAL) == sizeof(k) && is_ready(g->fd, POLLIN) &&
		recv(g->fd, out, sizeof(*out), 0) == sizeof(*out) && out->count > 0 &&
		out->count <= OUTLET_PLACES)
		return true;
	door_leave(g);
	return false;
}

static bool guest_open(void *arg, uint64_t total, struct outlet_places *out)
{
	struct door_guest *g = arg;
	char path[PATH_MAX];

	(void)total;
	if (!realpath(g->part, path))
		return false;
	for (size_t at = strlen(path); at-- > 0;) {
		if (path[at] != '/')
			continue;
		path[at] = '\0';
		if (knock(g, at > 0 ? path : "/", path + at + 1, out))
			return true;
		path[at] = '/';
	}
	return false;
}

/* Sends a status to dht share. If the socket is full, a mere progress update is dropped. A change
 * of role or position must arrive: if it cannot be sent, the connection is closed, and the file is
 * no longer passed on. */
static void guest_tell(void *arg, const struct line_status *status)
{
	struct door_guest *g = arg;
	bool matters = status->role != g->told.role || status->size < g->told.size ||
	               status->total != g->told.total || status->place.line != g->told.place.line ||
	               status->place.number != g->told.place.number;
	char *text = g->fd >= 0 ? talk_write_status(status) : NULL;

	if (text && (!matters || is_ready(g->fd, POLLOUT)) &&
		send(g->fd, text, strlen(text), MSG_NOSIGNAL) > 0)
		g->told = *status;
	else if (matters)
		door_leave(g);
	free(text);
}

struct outlet door_outlet(struct door_guest *g)
{
	return (struct outlet){guest_open, guest_tell, g};
}

void door_leave(struct door_guest *g)
{
	if (g->fd >= 0)
		close(g->fd);
	g->fd = -1;
}
