/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/agent.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/hex.h"
#include "folder/folders.h"
#include "share/line/lend_protocol.h"
#include "share/serve/channels.h"
#include "share/serve/lend.h"
#include "share/serve/routes.h"
#include "share/serve/upload.h"
#include "sys/thread.h"
#include "sys/clock.h"
#include "sys/local_user.h"
#include "tools/dht/sharer.h"

#define LOOK_MS  1000
#define HELLO_MS 5000 /* timeout for a new connection's first message */
#define BATCH    64   /* most messages to read from one connection at a time */

struct listener {
	int fd; /* the listening socket; -1: its name is taken, or the folder is missing */
	struct folders_top top;
};

struct client {
	int fd; /* the connection of a dht fetch; -1: the slot is free */
	size_t listener;
	uint64_t came_ms;
	struct upload *part; /* NULL: it has not named its file yet */
	uint64_t size;       /* the file's size in its last status; UINT64_MAX: none yet */
	uint8_t sha256[32];
	struct channels *channels; /* not NULL: it is a dht follow */
};

struct agent {
	struct uploads *uploads;
	struct folders *folders;
	const struct routes *routes;
	struct line_addresses addresses; /* the thread's copy of `given` */
	pthread_mutex_t lock;            /* guards `given` */
	struct line_addresses given;
	_Atomic(uint64_t) *loaded;
	pthread_t thread;
	int wake_fd;
	atomic_bool stopping;
	atomic_bool was_woken,
		has_looked; /* agent_wake() was called; the sockets were updated since */
	size_t listener_count;
	struct listener listeners[AGENT_FOLDERS];
	struct client clients[AGENT_CLIENTS];
	union { /* the message that is being read */
		char text[LINE_TEXT_MAX];
		struct agent_vouch vouch;
		struct agent_arrival arrival;
	};
	struct piece_table table;
};

/* ---- Connections of dht fetch ---- */

static void close_client(struct client *g)
{
	if (g->part)
		upload_close(g->part);
	if (g->channels)
		channels_part(g->channels, g->fd);
	close(g->fd);
	*g = (struct client){.fd = -1};
}

static void accept_client(struct agent *d, size_t listener)
{
	int fd = accept4(d->listeners[listener].fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0) {
		/* Without free descriptors the socket stays readable: sleep, to avoid a busy
		 * loop. */
		poll(NULL, 0, 10);
		return;
	}
	for (struct client *g = d->clients; g < d->clients + AGENT_CLIENTS; g++)
		if (g->fd < 0) {
			*g = (struct client){.fd = fd,
				.listener = listener,
				.came_ms = clock_ms(),
				.size = UINT64_MAX};
			return;
		}
	uploads_full(d->uploads,
		"too many dht fetch commands run at once: further ones pass nothing on");
	close(fd);
}

/* Whether the path names the hash's partial file: HASH.part, HASH.1.part and so on (dest.h). */
static bool names_a_part(const struct agent_hello *k)
{
	const char *slash = strrchr(k->path, '/'), *name = slash ? slash + 1 : k->path;
	char hash[65];

	hex_encode(k->sha256, sizeof(k->sha256), hash);
	return strncmp(name, hash, 64) == 0 && folders_is_partial(name);
}

/* Opens the partial file if it is the caller's. Others must not tell its state. On a disk without
 * owners, all may write it. */
static int open_part(const struct agent *d, const struct client *g, const char *path)
{
	int fd = folders_open_below(d->folders, g->listener, path);
	uid_t uid = local_user_of(g->fd);
	struct stat st;

	if (fd < 0 || local_user_is_own(uid) ||
		(fstat(fd, &st) == 0 && (st.st_uid == uid || st.st_mode & S_IWOTH)))
		return fd;
	close(fd);
	return -1;
}

/* Returns false, because the end of the connection is the answer. */
static bool take_link(const struct agent *d, const struct client *g, const void *message)
{
	struct agent_link link;

	memcpy(&link, message, sizeof(link));
	if (local_user_is_own(local_user_of(g->fd)))
		folders_vouch_link(d->folders, &link.stamp, link.sha256);
	return false;
}

static bool take_hello(struct agent *d, struct client *g)
{
	struct agent_hello k;
	ssize_t len = recv(g->fd, &k, sizeof(k), 0);

	if (len == LEND_QUESTION_LEN) {
		g->came_ms = clock_ms();
		return lend_answer(g->fd, d->folders, k.sha256);
	}
	if (len == sizeof(struct agent_link))
		return take_link(d, g, &k);
	if (len > 0 && len < MESSAGE_MAX) {
		g->channels = d->routes->channels;
		return channels_hear(g->channels, g->fd, (const char *)&k, (size_t)len,
			d->addresses.at, routes_may_report(d->routes, local_user_of(g->fd)));
	}
	if (len != sizeof(k) || !memchr(k.path, '\0', sizeof(k.path)))
		return false;
	if (k.path[0] == '\0') /* it asks only for the addresses */
		(void)send(g->fd, &d->addresses, sizeof(d->addresses), MSG_NOSIGNAL);
	if (d->listeners[g->listener].top.inode == 0 || !names_a_part(&k))
		return false;
	memcpy(g->sha256, k.sha256, sizeof(g->sha256));
	int fd = open_part(d, g, k.path);
	g->part = fd >= 0 ? upload_open(d->uploads, k.sha256, fd, 0, 0) : NULL;
	return g->part && send(g->fd, &d->addresses, sizeof(d->addresses), MSG_NOSIGNAL) > 0;
}

static bool take_vouch(struct agent *d, const struct client *g, size_t len)
{
	const size_t header = offsetof(struct agent_vouch, table);

	if (len < header || !piece_table_decode(&d->table, d->vouch.table, len - header))
		return false;
	if (local_user_is_own(local_user_of(g->fd)))
		folders_vouch(d->folders, &d->vouch.stamp, g->sha256, &d->table);
	return send(g->fd, "", 1, MSG_NOSIGNAL) == 1;
}

static bool take_arrival(const struct agent *d, const struct client *g, size_t len)
{
	const size_t header = offsetof(struct agent_arrival, path);

	if (len <= header || len > sizeof(d->arrival) || d->arrival.path[len - header - 1] != '\0')
		return false;
	upload_arrived(g->part, d->arrival.sha256, g->listener, d->arrival.path);
	return true;
}

/* Reads status messages from a dht fetch. Returns false if it has disconnected, or sent garbage. */
static bool take_statuses(struct agent *d, struct client *g)
{
	struct line_status status;

	for (int i = 0; i < BATCH; i++) {
		ssize_t n = recv(g->fd, &d->vouch, sizeof(d->vouch), 0);
		if (n <= 0)
			return n < 0 && errno == EAGAIN;
		if (d->text[0] == AGENT_VOUCH)
			return take_vouch(d, g, (size_t)n);
		if (d->text[0] == AGENT_ARRIVAL && take_arrival(d, g, (size_t)n))
			continue;
		if ((size_t)n > sizeof(d->text) || !line_read_status(d->text, (size_t)n, &status))
			return false;
		/* A release's bytes are counted with its files. */
		if (status.step == 0 && status.size > g->size)
			*d->loaded += status.size - g->size;
		g->size = status.size;
		upload_update(g->part, &status);
	}
	return true;
}

/* ---- The listening sockets ---- */

static void close_listener(struct listener *listener)
{
	if (listener->fd >= 0)
		close(listener->fd);
	listener->fd = -1;
}

static void open_listener(struct listener *listener)
{
	struct sockaddr_un name;
	socklen_t len = sharer_address(&listener->top, &name);

	listener->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (listener->fd >= 0 && (bind(listener->fd, (struct sockaddr *)&name, len) != 0 ||
					 listen(listener->fd, AGENT_CLIENTS) != 0))
		close_listener(listener);
}

/* A service that only loopback addresses reach does not stand for this machine. */
static bool serves_machine(const struct agent *d)
{
	for (size_t i = 0; i < d->addresses.count; i++)
		if (!ip_is_loopback(&d->addresses.at[i].ip))
			return true;
	return false;
}

/* The last listener has a top of zeros: it is the machine's own socket (tools/dht/sharer.h). */
static void update_listeners(struct agent *d)
{
	struct folders_top tops[AGENT_FOLDERS] = {{0}};

	pthread_mutex_lock(&d->lock);
	d->addresses = d->given;
	pthread_mutex_unlock(&d->lock);
	if (d->folders && d->addresses.count > 0)
		d->listener_count = folders_tops(d->folders, tops, AGENT_FOLDERS - 1) + 1;
	for (size_t i = 0; i < d->listener_count; i++) {
		struct listener *listener = &d->listeners[i];
		bool is_due = tops[i].inode != 0 ||
		              (i == d->listener_count - 1 && serves_machine(d));
		if (!is_due || listener->top.device != tops[i].device ||
			listener->top.inode != tops[i].inode)
			close_listener(listener);
		listener->top = tops[i];
		if (listener->fd < 0 && is_due)
			open_listener(listener);
	}
	for (struct client *g = d->clients; g < d->clients + AGENT_CLIENTS; g++)
		if (g->fd >= 0 && !g->part && !g->channels && clock_ms() > g->came_ms + HELLO_MS)
			close_client(g);
	uploads_tidy(d->uploads);
}

/* Polls all sockets once, and handles them. Returns true if agent_wake() was called. */
static bool serve(struct agent *d, int wait_ms)
{
	struct pollfd fds[1 + AGENT_FOLDERS + AGENT_CLIENTS] = {
		{.fd = d->wake_fd, .events = POLLIN}};
	struct pollfd *listeners = fds + 1, *clients = listeners + d->listener_count;
	size_t seats = AGENT_CLIENTS;

	while (seats > 0 && d->clients[seats - 1].fd < 0)
		seats--;
	for (size_t i = 0; i < d->listener_count; i++)
		listeners[i] = (struct pollfd){.fd = d->listeners[i].fd, .events = POLLIN};
	for (size_t i = 0; i < seats; i++)
		clients[i] = (struct pollfd){.fd = d->clients[i].fd, .events = POLLIN};
	if (poll(fds, 1 + d->listener_count + seats, wait_ms) <= 0)
		return false;
	for (size_t i = 0; i < seats; i++) {
		struct client *g = &d->clients[i];
		if (clients[i].revents && !(g->part ? take_statuses(d, g) : take_hello(d, g)))
			close_client(g);
	}
	for (size_t i = 0; i < d->listener_count; i++)
		if (listeners[i].revents)
			accept_client(d, i);
	return fds[0].revents && eventfd_read(d->wake_fd, &(eventfd_t){0}) == 0;
}

static void *run_agent(void *arg)
{
	struct agent *d = arg;
	uint64_t look_ms = clock_ms() + LOOK_MS;

	thread_name("agent");
	while (!d->stopping)
		if (serve(d, clock_left_ms(look_ms)) || clock_left_ms(look_ms) == 0) {
			bool was_woken = d->was_woken;
			update_listeners(d);
			d->has_looked = was_woken;
			look_ms = clock_ms() + LOOK_MS;
		}
	return NULL;
}

static void free_agent(struct agent *d)
{
	for (size_t i = 0; i < d->listener_count; i++)
		close_listener(&d->listeners[i]);
	for (struct client *g = d->clients; g < d->clients + AGENT_CLIENTS; g++)
		if (g->fd >= 0)
			close_client(g);
	if (d->wake_fd >= 0)
		close(d->wake_fd);
	pthread_mutex_destroy(&d->lock);
	free(d);
}

struct agent *agent_start(const struct routes *routes, const struct line_addresses *addresses,
	_Atomic(uint64_t) *loaded)
{
	struct agent *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->uploads = routes->uploads;
	d->loaded = loaded;
	d->folders = routes->folders;
	d->routes = routes;
	d->given = *addresses;
	pthread_mutex_init(&d->lock, NULL);
	for (size_t i = 0; i < AGENT_FOLDERS; i++)
		d->listeners[i].fd = -1;
	for (size_t i = 0; i < AGENT_CLIENTS; i++)
		d->clients[i].fd = -1;
	update_listeners(d);
	d->wake_fd = eventfd(0, EFD_CLOEXEC);
	if (d->wake_fd >= 0 && thread_start(&d->thread, run_agent, d) == 0)
		return d;
	free_agent(d);
	return NULL;
}

void agent_set_addresses(struct agent *d, const struct line_addresses *addresses)
{
	pthread_mutex_lock(&d->lock);
	d->given = *addresses;
	pthread_mutex_unlock(&d->lock);
	agent_wake(d);
}

void agent_wake(struct agent *d)
{
	d->was_woken = true;
	eventfd_write(d->wake_fd, 1);
	while (!d->has_looked && !d->stopping)
		poll(NULL, 0, 1);
}

void agent_stop(struct agent *d)
{
	if (!d)
		return;
	d->stopping = true;
	agent_wake(d);
	pthread_join(d->thread, NULL);
	free_agent(d);
}
