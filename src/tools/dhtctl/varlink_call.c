/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/varlink_call.h"

#include <errno.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/err.h"
#include "base/exitcode.h"
#include "base/units.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "cli/waiting.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/varlink_reply.h"

#define BACKLOG_WAIT 20 /* ms between two tries, while the backlog is full */

/* ---- Error messages ---- */

struct meaning {
	int error;
	int status;
	const char *code;
	const char *before, *after; /* the socket's path goes between them */
	const char *hint;
};

#define CANNOT "cannot reach dhtd at "

static const struct meaning meanings[] = {
	{ENOENT, EXIT_UNREACHABLE, "noSocket", CANNOT, ": no such socket",
		"is the path right, and is dhtd running?"},
	{ECONNREFUSED, EXIT_UNREACHABLE, "refused", CANNOT, ": nobody listens there any more",
		"systemctl status dht"},
	{EACCES, EXIT_NOT_PERMITTED, "notPermitted", CANNOT, ": you may not open it",
		"use sudo, or run 'usermod -aG _dht YOU' and log in again; for read-only access, "
		"the group _dht-read is enough"},
	{ENOTSOCK, EXIT_UNREACHABLE, "notASocket", CANNOT, ": it is not a stream socket",
		"give dhtd's control socket with -s SOCKET"},
	{ENAMETOOLONG, EXIT_USAGE, "usage", CANNOT, ": the path is too long for a socket",
		"at most 107 bytes; a relative path or a link may be shorter"},
	{ETIMEDOUT, EXIT_NO_ANSWER, "noAnswer", "dhtd at ", " did not answer",
		"is it stopped or overloaded? systemctl status dht"},
	{ECONNRESET, EXIT_UNREACHABLE, "closed", "dhtd at ",
		" closed the connection before it answered",
		"is it stopping, are all its 64 connections in use, or was it restarted? systemctl "
		"status dht"},
	{EMSGSIZE, EXIT_FAILED, "tooLong", "dhtd at ", " sent a reply of more than 16 MiB", ""},
	{EPROTO, EXIT_FAILED, "protocol", "the service at ", " does not speak Varlink",
		"is it dhtd's control socket?"},
	{EINTR, EXIT_FAILED, "interrupted", "the request to dhtd at ", " was interrupted", ""},
};

/* This hint is given only for the default socket, as a daemon at another socket is not
 * dht.service. */
#define ABSENT_UNIT "is it running? See systemctl status dht"

/* Maps errno values that mean the same to a user onto one entry of meanings[]. */
static int same_as(const char *path, int error)
{
	struct stat st;

	switch (error) {
	case ENOTDIR: return ENOENT;
	case EPERM: return EACCES;
	case EPROTOTYPE: return ENOTSOCK;
	case EPIPE: return ECONNRESET;
	case ECONNREFUSED:
		if (stat(path, &st) == 0 && !S_ISSOCK(st.st_mode))
			return ENOTSOCK;
		return error;
	default: return error;
	}
}

/* Closes the connection, and describes errno in the fault. */
static int close_with_fault(struct varlink *v, struct fault *f)
{
	int error = same_as(v->path, errno);
	char span[UNITS_TEXT_MAX];

	varlink_close(v);
	duration_format(v->wait_ms, span);
	for (size_t i = 0; i < countof(meanings); i++) {
		const struct meaning *m = &meanings[i];
		bool absent_unit = error == ENOENT && strcmp(v->path, ADMIN_SOCKET) == 0;

		if (m->error == error)
			return fault_set(f, m->status, m->code, absent_unit ? ABSENT_UNIT : m->hint,
				"%s%s%s%s%s", m->before, v->path, m->after,
				error == ETIMEDOUT ? " within " : "",
				error == ETIMEDOUT ? span : "");
	}
	return fault_set(f, EXIT_FAILED, "system", NULL, CANNOT "%s: %s", v->path, strerror(error));
}

/* ---- The connection ---- */

void varlink_init(struct varlink *v, const char *path)
{
	*v = (struct varlink){
		.path = path,
		.fd = -1,
		.interrupt_fd = -1,
		.output_fd = -1,
		.wait_ms = VARLINK_WAIT_MS,
	};
}

void varlink_close(struct varlink *v)
{
	fd_clear(&v->fd);
	free(v->in);
	v->in = NULL;
	v->len = v->scanned = 0;
	v->streaming = false;
}

/* Waits until the connection is ready. False with errno: ETIMEDOUT, or EINTR when interrupted. */
static bool wait_ready(struct varlink *v, short events)
{
	struct pollfd fds[3] = {{.fd = v->fd, .events = events},
		{.fd = v->interrupt_fd, .events = POLLIN}, {.fd = v->output_fd}};
	int n;

	do
		n = poll(fds, 3, clock_left_ms(v->end_ms));
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return false;
	if (n > 0 && !fds[1].revents && !fds[2].revents)
		return true;
	errno = n > 0 ? EINTR : ETIMEDOUT;
	return false;
}

/* Connects, and retries while the listen backlog is full, as a non-blocking connect() fails then.
 * Returns false with errno set. */
static bool connect_patiently(struct varlink *v, const struct sockaddr_un *address)
{
	while (connect(v->fd, (const struct sockaddr *)address, sizeof(*address)) < 0) {
		if (errno != EAGAIN && errno != EINTR)
			return false;
		if (fd_is_ready(v->interrupt_fd, POLLIN, BACKLOG_WAIT)) {
			errno = EINTR;
			return false;
		}
		if (clock_left_ms(v->end_ms) == 0) {
			errno = ETIMEDOUT;
			return false;
		}
	}
	return true;
}

int varlink_open(struct varlink *v, struct fault *f)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	size_t len = strlen(v->path);

	if (v->fd >= 0)
		return 0;
	v->end_ms = clock_ms() + v->wait_ms;
	if (len >= sizeof(address.sun_path)) {
		errno = ENAMETOOLONG;
		return close_with_fault(v, f);
	}
	memcpy(address.sun_path, v->path, len);
	v->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (v->fd < 0 || !connect_patiently(v, &address))
		return close_with_fault(v, f);
	return 0;
}

/* ---- Messages ---- */

/* Sends all bytes before the call's deadline. Returns false with errno set. */
static bool send_all(struct varlink *v, const char *bytes, size_t len)
{
	while (len > 0) {
		ssize_t n = send(v->fd, bytes, len, MSG_NOSIGNAL);

		if (n >= 0) {
			bytes += n;
			len -= (size_t)n;
		} else if (errno == EAGAIN) {
			if (!wait_ready(v, POLLOUT))
				return false;
		} else if (errno != EINTR) {
			return false;
		}
	}
	return true;
}

/* Serializes a call as JSON. Takes ownership of parameters. Returns NULL when out of memory. */
static char *call_text(const char *method, json_t *parameters, bool more)
{
	json_t *call = json_pack("{s:s}", "method", method);
	char *text = NULL;
	int err = 0;

	if (more)
		err |= json_object_set_new(call, "more", json_true());
	if (parameters)
		err |= json_object_set_new(call, "parameters", parameters);
	if (err == 0)
		text = json_dumps(call, JSON_COMPACT);
	json_decref(call);
	return text;
}

static int send_call(
	struct varlink *v, const char *method, json_t *parameters, bool more, struct fault *f)
{
	char *text = call_text(method, parameters, more);
	bool sent = false;

	if (!text)
		return fault_no_memory(f);
	size_t len = strlen(text) + 1;
	if (len > VARLINK_CALL_MAX) {
		fault_set(f, EXIT_USAGE, "usage", NULL,
			"the request has %zu bytes, and dhtd takes at most %d", len,
			VARLINK_CALL_MAX);
	} else if (varlink_open(v, f) == 0) {
		v->method = method;
		v->end_ms = clock_ms() + v->wait_ms;
		errno = EPROTO; /* the error if unread data precedes the call */
		sent = v->len == 0 && send_all(v, text, len);
		if (!sent)
			close_with_fault(v, f);
	}
	free(text);
	return sent ? 0 : f->status;
}

/* Receives more bytes; returns false with errno set. The buffer has the maximum size from the
 * start, as untouched pages cost no memory. */
static bool receive_some(struct varlink *v)
{
	ssize_t n;

	if (!v->in)
		v->in = malloc(VARLINK_REPLY_MAX + 1);
	if (!v->in)
		return false;
	if (v->len > VARLINK_REPLY_MAX) {
		errno = EMSGSIZE;
		return false;
	}
	if (!wait_ready(v, POLLIN))
		return false;
	n = recv(v->fd, v->in + v->len, VARLINK_REPLY_MAX + 1 - v->len, 0);
	if (n > 0)
		v->len += (size_t)n;
	else if (n == 0)
		errno = ECONNRESET;
	return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

/* Receives a whole message, which then starts at in[0]. Returns its length without the NUL, or -1
 * with errno. */
static ssize_t receive_message(struct varlink *v)
{
	for (;;) {
		size_t fresh = v->len - v->scanned;
		char *end = fresh > 0 ? memchr(v->in + v->scanned, '\0', fresh) : NULL;

		if (end)
			return end - v->in;
		v->scanned = v->len;
		if (!receive_some(v))
			return -1;
	}
}

/* Receives and parses one reply. Returns false with errno set. */
static bool take_reply(struct varlink *v, bool more, struct varlink_reply *r)
{
	ssize_t n = receive_message(v);
	size_t used = (size_t)n + 1;
	int err;

	if (n < 0)
		return false;
	err = varlink_reply_parse(r, v->in, (size_t)n, more);
	memmove(v->in, v->in + used, v->len - used);
	v->len -= used;
	v->scanned = 0;
	errno = err == DHT_ENOMEM ? ENOMEM : EPROTO;
	return err == 0;
}

/* Returns the reply's parameters, or NULL with f set for an error reply. Takes ownership of r. */
static json_t *unpack(struct varlink *v, struct varlink_reply *r, struct fault *f)
{
	json_t *parameters = json_incref(r->parameters);

	v->streaming = r->continues;
	if (r->error) {
		varlink_reply_fault(r, v->method, f);
		json_decref(parameters);
		parameters = NULL;
	}
	varlink_reply_fini(r);
	return parameters;
}

json_t *varlink_call(struct varlink *v, const char *method, json_t *parameters, struct fault *f)
{
	struct varlink_reply r;
	json_t *reply = NULL;

	waiting_start("for an answer from dhtd at %s", v->path);
	if (send_call(v, method, parameters, false, f) == 0) {
		if (take_reply(v, false, &r))
			reply = unpack(v, &r, f);
		else
			close_with_fault(v, f);
	}
	waiting_end();
	return reply;
}

int varlink_start(struct varlink *v, const char *method, json_t *parameters, struct fault *f)
{
	if (send_call(v, method, parameters, true, f) != 0)
		return f->status;
	v->end_ms = CLOCK_NEVER;
	v->streaming = true;
	return 0;
}

json_t *varlink_next(struct varlink *v, struct fault *f)
{
	struct varlink_reply r;

	if (!v->streaming)
		return NULL;
	if (take_reply(v, true, &r))
		return unpack(v, &r, f);
	if (errno != EINTR)
		close_with_fault(v, f);
	return NULL;
}

bool varlink_wait_closed(struct varlink *v)
{
	char byte;

	v->end_ms = clock_ms() + v->wait_ms;
	while (wait_ready(v, POLLIN)) {
		ssize_t n = recv(v->fd, &byte, 1, 0);

		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
			return true;
	}
	return false;
}
