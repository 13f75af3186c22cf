/* SPDX-License-Identifier: BSD-2-Clause */
/* The side of dht share: listens at a Unix socket (a door) for each shared folder, and accepts the
 * partial files of `dht fetch` processes (guests). See door.h. */
#include "share/line/door.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/hex.h"
#include "share/line/desk.h"
#include "sys/thread.h"
#include "sys/clock.h"

#define LOOK_MS  1000
#define KNOCK_MS 5000 /* timeout for a new connection's first message */
#define BATCH    64   /* most messages to read from one connection at a time */

struct door {
	int fd; /* the listening socket; -1: its name is taken, or the folder is missing */
	struct folders_top top;
};

struct guest {
	int fd; /* the connection of a dht fetch; -1: the slot is free */
	size_t door;
	uint64_t came_ms;
	struct desk_part *part; /* NULL: it has not named its file yet */
	uint64_t size;          /* the file's size in its last status; UINT64_MAX: none yet */
};

struct doors {
	struct desk *desk;
	struct folders *folders;
	struct outlet_places places;
	_Atomic(uint64_t) *loaded;
	pthread_t thread;
	int wake_fd;
	atomic_bool stopping;
	size_t door_count;
	struct door doors[DOOR_FOLDERS];
	struct guest guests[DOOR_GUESTS];
};

/* ---- Connections of dht fetch ---- */

static void dismiss(struct guest *g)
{
	if (g->part)
		desk_close(g->part);
	close(g->fd);
	*g = (struct guest){.fd = -1};
}

static void let_in(struct doors *d, size_t door)
{
	int fd = accept4(d->doors[door].fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0) {
		/* Without free descriptors the socket stays readable: sleep, to avoid a busy
		 * loop. */
		poll(NULL, 0, 10);
		return;
	}
	for (struct guest *g = d->guests; g < d->guests + DOOR_GUESTS; g++)
		if (g->fd < 0) {
			*g = (struct guest){fd, door, clock_ms(), NULL, UINT64_MAX};
			return;
		}
	close(fd);
}

/* Whether the path names the hash's partial file: HASH.part, HASH.1.part and so on (place.h). */
static bool names_a_part(const struct door_knock *k)
{
	const char *slash = strrchr(k->path, '/'), *name = slash ? slash + 1 : k->path;
	char hash[65];

	hex_encode(k->sha256, sizeof(k->sha256), hash);
	return strncmp(name, hash, 64) == 0 && name[64] == '.' &&
	       strcmp(strrchr(name, '.'), ".part") == 0;
}

static bool take_knock(struct doors *d, struct guest *g)
{
	struct door_knock k;

	if (recv(g->fd, &k, sizeof(k), 0) != sizeof(k) || !memchr(k.path, '\0', sizeof(k.path)) ||
		!names_a_part(&k))
		return false;
	int fd = folders_open_below(d->folders, g->door, k.path);
	g->part = fd >= 0 ? desk_open(d->desk, k.sha256, fd, 0, 0) : NULL;
	return g->part && send(g->fd, &d->places, sizeof(d->places), MSG_NOSIGNAL) > 0;
}

/* Reads status messages from a dht fetch. Returns false if it has disconnected, or sent garbage. */
static bool take_statuses(struct doors *d, struct guest *g)
{
	struct line_status status;
	char text[TALK_TEXT_MAX];

	for (int i = 0; i < BATCH; i++) {
		ssize_t n = recv(g->fd, text, sizeof(text), 0);
		if (n <= 0)
			return n < 0 && errno == EAGAIN;
		if (!talk_read_status(text, (size_t)n, &status))
			return false;
		*d->loaded += status.size > g->size ? status.size - g->size : 0;
		g->size = status.size;
		desk_update(g->part, &status);
	}
	return true;
}

/* ---- The listening sockets ---- */

static void shut(struct door *door)
{
	if (door->fd >= 0)
		close(door->fd);
	door->fd = -1;
}

static void open_door(struct door *door)
{
	struct sockaddr_un name;
	socklen_t len = door_address(&door->top, &name);

	door->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (door->fd >= 0 && (bind(door->fd, (struct sockaddr *)&name, len) != 0 ||
				     listen(door->fd, DOOR_GUESTS) != 0))
		shut(door);
}

static void look_around(struct doors *d)
{
	struct folders_top tops[DOOR_FOLDERS] = {{0}};

	if (d->folders && d->places.count > 0)
		d->door_count = folders_tops(d->folders, tops, DOOR_FOLDERS);
	for (size_t i = 0; i < d->door_count; i++) {
		struct door *door = &d->doors[i];
		if (door->top.device != tops[i].device || door->top.inode != tops[i].inode)
			shut(door);
		door->top = tops[i];
		if (door->fd < 0 && door->top.inode != 0)
			open_door(door);
	}
	for (struct guest *g = d->guests; g < d->guests + DOOR_GUESTS; g++)
		if (g->fd >= 0 && !g->part && clock_ms() > g->came_ms + KNOCK_MS)
			dismiss(g);
	desk_tidy(d->desk);
}

/* Polls all sockets once, and handles them. Returns true if doors_wake() was called. */
static bool serve(struct doors *d, int wait_ms)
{
	struct pollfd fds[1 + DOOR_FOLDERS + DOOR_GUESTS] = {{.fd = d->wake_fd, .events = POLLIN}};
	struct pollfd *doors = fds + 1, *guests = doors + d->door_count;
	size_t seats = DOOR_GUESTS;

	while (seats > 0 && d->guests[seats - 1].fd < 0)
		seats--;
	for (size_t i = 0; i < d->door_count; i++)
		doors[i] = (struct pollfd){.fd = d->doors[i].fd, .events = POLLIN};
	for (size_t i = 0; i < seats; i++)
		guests[i] = (struct pollfd){.fd = d->guests[i].fd, .events = POLLIN};
	if (poll(fds, 1 + d->door_count + seats, wait_ms) <= 0)
		return false;
	for (size_t i = 0; i < seats; i++) {
		struct guest *g = &d->guests[i];
		if (guests[i].revents && !(g->part ? take_statuses(d, g) : take_knock(d, g)))
			dismiss(g);
	}
	for (size_t i = 0; i < d->door_count; i++)
		if (doors[i].revents)
			let_in(d, i);
	return fds[0].revents && eventfd_read(d->wake_fd, &(eventfd_t){0}) == 0;
}

static void *run_doors(void *arg)
{
	struct doors *d = arg;
	uint64_t look_ms = clock_ms() + LOOK_MS;

	thread_name("doors");
	while (!d->stopping)
		if (serve(d, clock_left_ms(look_ms)) || clock_left_ms(look_ms) == 0) {
			look_around(d);
			look_ms = clock_ms() + LOOK_MS;
		}
	return NULL;
}

static void free_doors(struct doors *d)
{
	for (size_t i = 0; i < d->door_count; i++)
		shut(&d->doors[i]);
	for (struct guest *g = d->guests; g < d->guests + DOOR_GUESTS; g++)
		if (g->fd >= 0)
			dismiss(g);
	if (d->wake_fd >= 0)
		close(d->wake_fd);
	free(d);
}

struct doors *doors_start(struct desk *desk, struct folders *folders,
	const struct outlet_places *places, _Atomic(uint64_t) *loaded)
{
	struct doors *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->desk = desk;
	d->loaded = loaded;
	d->folders = folders;
	d->places = *places;
	for (size_t i = 0; i < DOOR_FOLDERS; i++)
		d->doors[i].fd = -1;
	for (size_t i = 0; i < DOOR_GUESTS; i++)
		d->guests[i].fd = -1;
	look_around(d);
	d->wake_fd = eventfd(0, EFD_CLOEXEC);
	if (d->wake_fd >= 0 && thread_start(&d->thread, run_doors, d) == 0)
		return d;
	free_doors(d);
	return NULL;
}

void doors_wake(struct doors *d)
{
	eventfd_write(d->wake_fd, 1);
}

void doors_stop(struct doors *d)
{
	if (!d)
		return;
	d->stopping = true;
	doors_wake(d);
	pthread_join(d->thread, NULL);
	free_doors(d);
}
