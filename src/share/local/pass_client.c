/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/local/pass_client.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/fd.h"
#include "sys/local_user.h"

#define NAME      "\0dht-share/1/pass"
#define ANSWER_MS 5000
#define CONNECT_S 1
#define AGAIN_MS  5000
/* A pass is renewed this early in its life, which leaves the rest for clocks that differ. */
#define RENEWALS 15

socklen_t pass_address(struct sockaddr_un *out)
{
	*out = (struct sockaddr_un){.sun_family = AF_UNIX, .sun_path = NAME};
	return offsetof(struct sockaddr_un, sun_path) + sizeof(NAME) - 1;
}

void pass_client_init(struct pass_client *c, bool expects_service)
{
	*c = (struct pass_client){.fd = -1, .expects_service = expects_service};
}

static void hang_up(struct pass_client *c)
{
	fd_clear(&c->fd);
	c->is_waiting = false;
}

/* Only a refused connection shows that there is no socket. Others may have filled its backlog. */
static void call_service(struct pass_client *c)
{
	const struct timeval patience = {.tv_sec = CONNECT_S};
	struct sockaddr_un name;
	socklen_t len = pass_address(&name);

	c->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (c->fd >= 0 &&
		setsockopt(c->fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
		connect(c->fd, (struct sockaddr *)&name, len) == 0) {
		uid_t uid = local_user_of(c->fd);
		c->is_trusted = local_user_is_service(uid);
		c->is_waiting = c->is_trusted || (uid == LOCAL_USER_NONE && c->admits_unmapped);
		c->expects_service |= c->is_trusted;
		c->lack = c->is_trusted        ? PASS_NO_ANSWER
		          : c->expects_service ? PASS_FALSE_SERVICE
		                               : PASS_PLAIN;
	} else if (errno == EAGAIN) {
		c->lack = PASS_NO_ANSWER;
		c->again_ms = clock_ms() + AGAIN_MS;
	} else {
		c->lack = c->expects_service ? PASS_NO_SERVICE : PASS_PLAIN;
	}
	if (!c->is_waiting)
		hang_up(c);
}

bool pass_client_would_believe(void)
{
	struct pass_client c = {.fd = -1};

	call_service(&c);
	hang_up(&c);
	return c.expects_service;
}

static void take_grant(struct pass_client *c)
{
	struct pass_grant g;

	c->is_waiting = false;
	ssize_t len = recv(c->fd, &g, sizeof(g), MSG_DONTWAIT | MSG_TRUNC);
	if (len == PASS_REFUSAL_LEN) {
		c->granted_ms = 0;
		c->lack = PASS_REFUSED;
	}
	bool is_whole = len == sizeof(g) && g.pass.name[PASS_NAME_LEN] == '\0';
	if (is_whole && (c->is_trusted || g.lifetime_s > 0)) {
		c->expects_service = true;
		c->grant = g;
		c->granted_ms = clock_boot_ms();
	} else {
		hang_up(c);
	}
	sodium_memzero(&g, sizeof(g));
}

static bool has_lasted(const struct pass_client *c, unsigned share)
{
	return c->grant.lifetime_s > 0 &&
	       clock_boot_ms() - c->granted_ms >= c->grant.lifetime_s * UINT64_C(1000) / share;
}

enum pass_state pass_client_renew(struct pass_client *c)
{
	if (c->is_waiting && fd_is_ready(c->fd, POLLIN, 0))
		take_grant(c);
	if (c->fd >= 0 && !c->is_waiting &&
		(fd_is_ready(c->fd, POLLIN, 0) || has_lasted(c, RENEWALS)))
		hang_up(c);
	/* A service that stops just now closes the first connection without a grant. */
	for (int i = 0; i < 2 && c->fd < 0 && clock_ms() >= c->again_ms; i++) {
		call_service(c);
		if (!c->is_waiting)
			break;
		if (fd_is_ready(c->fd, POLLIN, ANSWER_MS))
			take_grant(c);
	}
	if (c->granted_ms == 0 || has_lasted(c, 1))
		return c->lack;
	if (c->grant.lifetime_s > 0)
		return PASS_READY;
	/* Leave to use plain HTTP lasts while the service stands by it, or has no socket any more.
	 */
	return (c->fd >= 0 && !c->is_waiting) || c->lack == PASS_NO_SERVICE ? PASS_PLAIN : c->lack;
}
