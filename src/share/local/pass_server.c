/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/local/pass_server.h"

#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "share/local/pass_client.h"
#include "sys/fd.h"
#include "sys/thread.h"

#define BIND_MS  1000
#define PAUSE_MS 10
#define BACKLOG  1024

struct pass_server {
	int fd; /* the listening socket; -1: its name is taken */
	int stop_fd;
	pthread_t thread;
	struct encryption *encryption;
	pthread_mutex_t lock;             /* guards the fields below */
	int clients[PASS_SERVER_CLIENTS]; /* a ring; -1: the slot is free */
	size_t next;
};

static int open_socket(void)
{
	struct sockaddr_un name;
	socklen_t len = pass_address(&name);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || (bind(fd, (struct sockaddr *)&name, len) == 0 && listen(fd, BACKLOG) == 0))
		return fd;
	close(fd);
	return -1;
}

static void set_client(int *slot, int fd)
{
	fd_close(*slot);
	*slot = fd;
}

static void grant_one(struct pass_server *p)
{
	int fd = accept4(p->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct pass_grant grant = {};

	if (fd < 0) {
		/* Without free descriptors the socket stays readable: avoid a busy loop. */
		poll(NULL, 0, PAUSE_MS);
		return;
	}
	/* What a client sends could hold memory and descriptors, and would turn our close into a
	 * reset. */
	shutdown(fd, SHUT_RD);
	pthread_mutex_lock(&p->lock);
	bool is_guest = !encryption_trusts_peer(p->encryption, fd);
	if (is_guest && encryption_limits_users(p->encryption)) {
		(void)send(fd, &grant, PASS_REFUSAL_LEN, MSG_NOSIGNAL);
		close(fd);
	} else {
		if (encryption_issue(p->encryption, is_guest, &grant.pass))
			grant.lifetime_s = PASS_LIFETIME_S;
		(void)send(fd, &grant, sizeof(grant), MSG_NOSIGNAL);
		set_client(&p->clients[p->next++ % PASS_SERVER_CLIENTS], fd);
	}
	pthread_mutex_unlock(&p->lock);
	sodium_memzero(&grant, sizeof(grant));
}

static void *run_pass_server(void *arg)
{
	struct pass_server *p = arg;

	thread_name("passes");
	for (;;) {
		struct pollfd fds[] = {
			{.fd = p->stop_fd, .events = POLLIN}, {.fd = p->fd, .events = POLLIN}};
		poll(fds, 2, p->fd < 0 ? BIND_MS : -1);
		if (fds[0].revents)
			return NULL;
		if (fds[1].revents)
			grant_one(p);
		if (p->fd < 0)
			p->fd = open_socket();
	}
}

void pass_server_update(struct pass_server *p)
{
	pthread_mutex_lock(&p->lock);
	for (size_t i = 0; i < PASS_SERVER_CLIENTS; i++)
		set_client(&p->clients[i], -1);
	pthread_mutex_unlock(&p->lock);
}

static void free_pass_server(struct pass_server *p)
{
	set_client(&p->fd, -1);
	set_client(&p->stop_fd, -1);
	pass_server_update(p);
	pthread_mutex_destroy(&p->lock);
	free(p);
}

struct pass_server *pass_server_start(struct encryption *e, bool *is_taken)
{
	struct pass_server *p = calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	pthread_mutex_init(&p->lock, NULL);
	for (size_t i = 0; i < PASS_SERVER_CLIENTS; i++)
		p->clients[i] = -1;
	p->encryption = e;
	p->fd = open_socket();
	*is_taken = p->fd < 0;
	p->stop_fd = eventfd(0, EFD_CLOEXEC);
	if (p->stop_fd >= 0 && thread_start(&p->thread, run_pass_server, p) == 0)
		return p;
	free_pass_server(p);
	return NULL;
}

void pass_server_stop(struct pass_server *p)
{
	if (!p)
		return;
	eventfd_write(p->stop_fd, 1);
	pthread_join(p->thread, NULL);
	free_pass_server(p);
}
