/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/agent_client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/hidden.h"
#include "share/line/protocol.h"
#include "sys/clock.h"
#include "tools/dht/sharer.h"

#define ANSWER_MS 2000 /* timeout for dht share to respond */
#define AGAIN_MS  50   /* between attempts to reach a dht share that has gone */

static bool is_ready(int fd, short events)
{
	return poll(&(struct pollfd){.fd = fd, .events = events}, 1, ANSWER_MS) == 1;
}

/* Offers the partial file to the dht share that shares this folder, if there is one. below: the
 * file's path relative to the folder. */
static bool say_hello(
	struct agent_client *g, const char *folder, const char *below, struct line_addresses *out)
{
	struct agent_hello k = {0};
	struct stat st;

	if (stat(folder, &st) != 0)
		return false;
	*out = (struct line_addresses){0};
	memcpy(k.sha256, g->sha256, sizeof(k.sha256));
	snprintf(k.path, sizeof(k.path), "%s", below);
	const char *slash = strrchr(below, '/');
	snprintf(g->folder, sizeof(g->folder), "%.*s", slash ? (int)(slash - below) + 1 : 0, below);
	g->fd = sharer_connect_folder(&st);
	if (g->fd >= 0 && send(g->fd, &k, sizeof(k), MSG_NOSIGNAL) == sizeof(k) &&
		is_ready(g->fd, POLLIN) &&
		recv(g->fd, out, sizeof(*out), 0) >=
			(ssize_t)offsetof(struct line_addresses, knows_zones) &&
		out->count > 0 && out->count <= LINE_ADDRESSES &&
		memchr(out->zone, '\0', sizeof(out->zone)))
		return true;
	agent_client_close(g);
	return false;
}

static bool find_service(struct agent_client *g, struct line_addresses *out)
{
	char path[PATH_MAX];

	if (!realpath(g->part, path))
		return false;
	for (size_t at = strlen(path); at-- > 0;) {
		if (path[at] != '/')
			continue;
		path[at] = '\0';
		if (say_hello(g, at > 0 ? path : "/", path + at + 1, out))
			return true;
		path[at] = '/';
	}
	return false;
}

static bool outlet_open(void *arg, uint64_t total, struct line_addresses *out)
{
	(void)total;
	return find_service(arg, out);
}

/* Offers the file again after dht share was restarted. A service that hangs must not take much of
 * the download's time. */
static void reconnect(struct agent_client *g)
{
	uint64_t begun_ms = clock_ms();

	if (begun_ms < g->again_ms)
		return;
	(void)outlet_open(g, 0, &(struct line_addresses){0});
	g->told = (struct line_status){0};
	g->again_ms = begun_ms + AGAIN_MS + 10 * (clock_ms() - begun_ms);
}

/* Sends a status to dht share. If the socket is full, a mere progress update is dropped. A change
 * of role or position must arrive: if it cannot be sent, the connection is closed. */
static void outlet_tell(void *arg, const struct line_status *status)
{
	struct agent_client *g = arg;

	if (g->fd < 0)
		reconnect(g);
	if (g->fd < 0)
		return;
	bool matters = status->role != g->told.role || status->size < g->told.size ||
	               status->total != g->told.total ||
	               !line_is_same_place(&status->place, &g->told.place);
	char *text = line_write_status(status);
	if (text && (!matters || is_ready(g->fd, POLLOUT)) &&
		send(g->fd, text, strlen(text), MSG_NOSIGNAL) > 0)
		g->told = *status;
	else if (matters || errno != EAGAIN)
		agent_client_close(g);
	free(text);
}

static bool outlet_is_away(void *arg)
{
	const struct agent_client *g = arg;

	return g->fd < 0;
}

struct outlet agent_client_outlet(struct agent_client *g)
{
	return (struct outlet){outlet_open, outlet_tell, g, outlet_is_away};
}

void agent_client_vouch(
	struct agent_client *g, const struct stat *st, const struct piece_table *table)
{
	const struct line_status whole = {
		.role = LINE_WHOLE, .size = table->size, .total = table->size};
	struct agent_vouch *v;

	if (g->fd < 0 && table->size >= LINE_FILE_MIN &&
		outlet_open(g, table->size, &(struct line_addresses){0}))
		outlet_tell(g, &whole);
	if (g->fd < 0 || !(v = calloc(1, sizeof(*v))))
		return;
	v->kind[0] = AGENT_VOUCH;
	v->stamp = stamp_of(st, 0);
	size_t len = offsetof(struct agent_vouch, table) + piece_table_encode(table, v->table);
	if (is_ready(g->fd, POLLOUT) && send(g->fd, v, len, MSG_NOSIGNAL) > 0)
		(void)is_ready(g->fd, POLLIN);
	free(v);
}

void agent_client_arrived(struct agent_client *g, const uint8_t sha256[static 32], const char *path)
{
	struct agent_arrival a;
	int top_len = (int)strlen(g->folder) - (int)strlen(HIDDEN_STAGE "/");
	int len = snprintf(a.path, sizeof(a.path), "%.*s%s", top_len, g->folder, path);

	a.kind = AGENT_ARRIVAL;
	memcpy(a.sha256, sha256, sizeof(a.sha256));
	/* If this is lost, the next machine asks a provider. */
	if (g->fd >= 0 && len < PATH_MAX)
		(void)send(g->fd, &a, offsetof(struct agent_arrival, path) + (size_t)len + 1,
			MSG_NOSIGNAL);
}

void agent_client_close(struct agent_client *g)
{
	if (g->fd >= 0)
		close(g->fd);
	g->fd = -1;
}
