/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/reuse.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hex.h"
#include "base/sha256.h"
#include "share/progress/reporter.h"
#include "sys/fd.h"
#include "sys/local_user.h"
#include "session/session.h"
#include "session/sharer.h"

#define ANSWER_MS 2000 /* timeout for dht share to respond */
#define LOOK_MS   1000 /* interval for checking that the fetch with the claim is running */
#define TRIES     100  /* to connect to a socket that is bound, but does not listen yet */
#define SOCKET    (SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC)

static pid_t pid_of(int fd)
{
	struct ucred peer = {.pid = -1};

	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)});
	return peer.pid;
}

void reuse_init(struct reuse *r, struct session *s, const char *path, uint64_t rate)
{
	struct folders_top top;
	int near = sharer_find(path, &top);

	*r = (struct reuse){.session = s, .rate = rate, .claim = -1};
	r->share = sharer_connect(&r->top);
	if (local_user_is_service(local_user_of(near)) && pid_of(near) != pid_of(r->share)) {
		fd_clear(&r->share);
		r->share = near;
		r->top = top;
	} else {
		fd_clear(&near);
	}
}

void reuse_fini(struct reuse *r)
{
	fd_clear(&r->share);
	fd_clear(&r->claim);
}

/* ---- From dht share ---- */

static bool ask(struct reuse *r, const uint8_t *sha256, int *file)
{
	return send(r->share, sha256, LEND_QUESTION_LEN, MSG_NOSIGNAL) == LEND_QUESTION_LEN &&
	       lend_receive(r->share, ANSWER_MS, file, &r->is_private);
}

/* dht share closes a connection that is idle. */
static bool is_connected(struct reuse *r)
{
	if (r->share >= 0 && fd_is_ready(r->share, POLLIN, 0)) {
		fd_clear(&r->share);
		r->share = sharer_connect(&r->top);
	}
	return r->share >= 0;
}

void reuse_ask_many(struct reuse *r, const uint8_t *hashes, uint8_t has[static LEND_MANY])
{
	const ssize_t len = LEND_MANY_LEN;

	memset(has, 1, LEND_MANY);
	if (!is_connected(r) || send(r->share, hashes, (size_t)len, MSG_NOSIGNAL) != len)
		return;
	if (fd_is_ready(r->share, POLLIN, ANSWER_MS))
		(void)recv(r->share, has, LEND_MANY, 0);
	else
		fd_clear(&r->share);
}

int reuse_borrow(struct reuse *r, const uint8_t sha256[static 32])
{
	struct stat st;
	int file = -1;

	if (is_connected(r) && !ask(r, sha256, &file))
		fd_clear(&r->share);
	if (file >= 0 && (fstat(file, &st) != 0 || !S_ISREG(st.st_mode)))
		fd_clear(&file);
	return file;
}

/* ---- From another fetch ---- */

/* Fetches wait for each other only if they have the same user, servers, rate limit and dht share.
 * With two services, each has to get its own copy to pass on. */
static socklen_t claim_address(
	const struct reuse *r, const uint8_t *sha256, struct sockaddr_un *out)
{
	const uint64_t numbers[] = {geteuid(), r->top.device, r->top.inode, r->rate};
	const char *servers = r->session->settings.server ? r->session->settings.server : "";
	struct sha256_ctx state;
	uint8_t key[32];
	char hex[65];

	sha256_init(&state);
	sha256_update(&state, 32, sha256);
	sha256_update(&state, sizeof(numbers), (const uint8_t *)numbers);
	sha256_update(&state, strlen(servers), (const uint8_t *)servers);
	sha256_result(&state, key);
	hex_encode(key, sizeof(key), hex);
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path + 1, sizeof(out->sun_path) - 1, "dht-fetch/1/%s", hex);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

static bool is_stopped(pid_t pid)
{
	char path[32], text[128];

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	fd_read_text(AT_FDCWD, path, text, sizeof(text));
	const char *end = strrchr(text, ')');
	return end && strncmp(end, ") T", 3) == 0;
}

/* Waits until the other fetch answers or ends. Returns false if it is stopped, as by Ctrl-Z. */
static bool await_other(struct reuse *r, int fd, int *file)
{
	while (!fd_is_ready(fd, POLLIN, LOOK_MS))
		if (is_stopped(pid_of(fd)))
			return false;
	(void)lend_receive(fd, 0, file, &r->is_private);
	return true;
}

int reuse_claim(struct reuse *r, const uint8_t sha256[static 32], const char *note)
{
	struct sockaddr_un address;
	socklen_t len = claim_address(r, sha256, &address);
	bool was_told = false;
	int file = -1;

	for (int tries = 0; r->claim < 0 && file < 0 && tries < TRIES;) {
		int fd = socket(AF_UNIX, SOCKET, 0);
		if (fd < 0)
			break;
		if (bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, SOMAXCONN) == 0) {
			r->claim = fd;
			break;
		}
		if (errno != EADDRINUSE || connect(fd, (struct sockaddr *)&address, len) != 0) {
			tries += errno == ECONNREFUSED ? 1 : TRIES;
			poll(NULL, 0, 1);
		} else if (local_user_of(fd) != geteuid()) {
			tries = TRIES; /* another user must not be able to make us wait */
		} else {
			if (!was_told)
				console_note(&r->session->console, "%s", note);
			was_told = true;
			reporter_wait(r->reporter, "another dht fetch there is downloading it");
			tries = await_other(r, fd, &file) ? tries : TRIES;
			reporter_wait(r->reporter, "");
		}
		close(fd);
	}
	return file;
}

void reuse_release(struct reuse *r, int folder, const char *name)
{
	int file = -1;

	for (int fd; r->claim >= 0 && (fd = accept4(r->claim, NULL, NULL, SOCK_CLOEXEC)) >= 0;) {
		if (file < 0)
			file = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
		if (local_user_of(fd) == geteuid())
			(void)lend_send(fd, file, true);
		close(fd);
	}
	fd_clear(&file);
	fd_clear(&r->claim);
}
