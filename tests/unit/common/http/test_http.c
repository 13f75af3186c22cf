/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/http.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "base/err.h"

#include "ask.h"

#define ROOMY 500000 /* the limit of a body at /roomy */
#define SIZE  300000
#define TAG   "\"sha256:ab\""

/* libmicrohttpd 0.9.72 (Debian 11) sends a 304 without the optional Content-Length, and reports
 * an impossible size for a request's headers. */
#define OLD_LIBRARY (MHD_VERSION < 0x00097300)

static struct http_server *server;
static struct http_request *held; /* a request to /later */
static sem_t holding;

/* ---- The server ---- */

static void answer_text(struct http_request *r, unsigned status, const char *text)
{
	struct http_header more[] = {{"Cache-Control", "no-store"}};

	http_answer(r, &(struct http_answer){.status = status,
			       .type = "text/plain",
			       .headers = more,
			       .header_count = 1,
			       .body = text,
			       .length = strlen(text)});
}

static void answer_file(struct http_request *r, size_t size)
{
	struct http_file file = {memfd_create("file", 0), size, TAG};

	for (size_t i = 0; i < size; i += 100)
		dprintf(file.fd, "%099zu\n", i);
	http_answer(r, &(struct http_answer){.status = 200, .file = &file});
}

/* More than the sockets' buffers take. */
static void answer_large(struct http_request *r)
{
	struct http_file file = {memfd_create("large", 0), 1 << 30, TAG};

	assert_int_equal(ftruncate(file.fd, 1 << 30), 0);
	http_answer(r, &(struct http_answer){.status = 200, .file = &file});
}

/* The alphabet, two letters at a time, and nothing at every other call. */
static struct letters {
	uint64_t end;   /* no more comes from here on */
	ssize_t at_end; /* what read returns then */
	bool pauses;
	sem_t closed;
} letters;

static ssize_t read_letters(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct letters *l = arg;
	size_t n = max < 2 ? max : 2;

	l->pauses = !l->pauses;
	if (l->pauses || at >= l->end)
		return at >= l->end ? l->at_end : 0;
	for (size_t i = 0; i < n; i++)
		((char *)buffer)[i] = (char)('a' + at + i);
	return (ssize_t)n;
}

static void close_letters(void *arg)
{
	sem_post(&((struct letters *)arg)->closed);
}

/* Tells what came in, in the order of the functions. */
static void echo(struct http_request *r)
{
	char text[500], client[ADDR_TEXT_MAX];
	struct addr from = http_client(r), local = http_local(r);
	struct addr at = http_address(server, ip_is_v4(&local.ip) ? 0 : 1);
	const char *query = http_query(r, "ns"), *header = http_header(r, "X-Test");
	size_t length;
	const char *body = http_body(r, &length);

	addr_format(&from, client);
	assert_true(addr_equal(&local, &at));
	snprintf(text, sizeof(text), "%s %s %s %s %.*s %d %.8s", http_method(r), http_path(r),
		query ? query : "-", header ? header : "-", (int)length, body ? body : "",
		http_is_foreign(r), client);
	answer_text(r, 200, text);
}

static void handle(void *arg, struct http_request *r)
{
	assert_ptr_equal(arg, &server);
	if (strcmp(http_path(r), "/file") == 0) {
		answer_file(r, SIZE);
	} else if (strcmp(http_path(r), "/empty") == 0) {
		answer_file(r, 0);
	} else if (strcmp(http_path(r), "/large") == 0) {
		answer_large(r);
	} else if (strcmp(http_path(r), "/stream") == 0) {
		struct http_stream stream = {read_letters, close_letters, &letters};
		http_answer(r, &(struct http_answer){.status = 200,
				       .file = &(struct http_file){-1, 8, TAG},
				       .stream = &stream});
	} else if (strcmp(http_path(r), "/later") == 0) {
		held = r;
		sem_post(&holding);
	} else {
		echo(r);
	}
}

static bool allow(void *, const struct addr *client, const struct addr *)
{
	return client->ip.b[15] != 9;
}

static int start(void **)
{
	struct addr at[2];
	struct http_conf conf = {
		.listen = at,
		.listen_count = 2,
		.allow = allow,
		.handle = handle,
		.arg = &server,
		.connections_each = 2,
	};
	char reason[HTTP_REASON];

	assert_int_equal(addr_parse("127.88.2.1:0", 0, &at[0]), 0);
	assert_int_equal(addr_parse(test_has_ipv6() ? "[::1]:0" : "127.88.2.2:0", 0, &at[1]), 0);
	sem_init(&holding, 0, 0);
	assert_int_equal(http_start(&server, &conf, reason), 0);
	return 0;
}

static int stop(void **)
{
	http_stop(server);
	sem_destroy(&holding);
	return 0;
}

static int connect_to(size_t listener)
{
	struct addr at = http_address(server, listener);

	return ask_connect(&at, NULL);
}

static const char *ask(const char *lines)
{
	struct addr at = http_address(server, 0);

	return ask_from(&at, NULL, lines, "");
}

/* ---- Requests and answers ---- */

static void what_comes_in(void **)
{
	assert_string_equal(ask("GET /a%20b/../c?x=1&ns=d%2Fe HTTP/1.1\r\nX-Test: \xc3\xa4\r\n"),
		"GET /a b/../c d/e \xc3\xa4  0 127.0.0.");
	has("HTTP/1.1 200 OK\r\n");
	has("Content-Type: text/plain\r\n");
	has("Cache-Control: no-store\r\n");
	has("X-Content-Type-Options: nosniff\r\n");
	assert_string_equal(ask("BREW / HTTP/1.1\r\n"), "BREW / - -  0 127.0.0.");
	assert_string_equal(
		ask("GET / HTTP/1.1\r\nOrigin: http://example.org\r\n"), "GET / - -  1 127.0.0.");
	assert_string_equal(ask("HEAD / HTTP/1.1\r\n"), "");
	has("Content-Length: 22\r\n");
	assert_string_equal(
		ask("GET HTTP://127.0.0.1:80/a?ns=b HTTP/1.1\r\n"), "GET /a b -  0 127.0.0.");
	assert_string_equal(ask("GET http://example.org HTTP/1.1\r\n"), "GET / - -  1 127.0.0.");
	ask("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n");
	has("HTTP/1.1 400 ");
}

static void bodies(void **)
{
	static char long_one[HTTP_BODY_MAX + 200];

	int fd = connect_to(0);
	dprintf(fd,
		"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nConnection: close\r\n\r\nab");
	usleep(20000);
	dprintf(fd, "cde");
	ask_read(fd);
	has("\r\n\r\nPOST / - - abcde 1 127.0.0.");

	fd = connect_to(0);
	dprintf(fd, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\nConnection: close\r\n\r\n",
		HTTP_BODY_MAX + 1);
	memset(long_one, 'x', HTTP_BODY_MAX + 1);
	assert_int_equal(send(fd, long_one, HTTP_BODY_MAX + 1, 0), HTTP_BODY_MAX + 1);
	ask_read(fd);
	has("HTTP/1.1 413 ");

	/* These bodies never come. */
	static const char *const announced[] = {"1000000000000", "65537\r\nExpect: 100-continue"};
	for (size_t i = 0; i < countof(announced); i++) {
		fd = connect_to(0);
		dprintf(fd, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: %s\r\n\r\n",
			announced[i]);
		ask_read(fd);
		assert_memory_equal(answer, "HTTP/1.1 413 ", 13);
	}
}

static size_t body_max(const char *path)
{
	return strcmp(path, "/roomy") == 0 ? ROOMY : 3;
}

static void echo_body(void *, struct http_request *r)
{
	struct http_answer a = {.status = 200};

	a.body = http_body(r, &a.length);
	http_answer(r, &a);
}

static void each_path_may_have_its_own_limit_for_bodies(void **)
{
	static char too_long[ROOMY + 2];
	const char *longest = too_long + 1;
	struct addr at;
	struct http_conf conf = {
		.listen = &at, .listen_count = 1, .handle = echo_body, .body_max = body_max};
	struct http_server *limited;
	char reason[HTTP_REASON];

	assert_int_equal(addr_parse("127.88.2.1:0", 0, &at), 0);
	assert_int_equal(http_start(&limited, &conf, reason), 0);
	at = http_address(limited, 0);
	memset(too_long, 'x', ROOMY + 1);
	assert_string_equal(ask_from(&at, NULL, "POST /roomy?a=b HTTP/1.1\r\n", longest), longest);
	ask_from(&at, NULL, "POST /roomy HTTP/1.1\r\nExpect: 100-continue\r\n", longest);
	has("HTTP/1.1 200 ");
	ask_from(&at, NULL, "POST /roomy HTTP/1.1\r\n", too_long);
	has("HTTP/1.1 413 ");
	ask_from(&at, NULL, "POST /other HTTP/1.1\r\n", "four");
	has("HTTP/1.1 413 ");
	http_stop(limited);
}

static void has_length_of_304(const char *line)
{
	if (OLD_LIBRARY)
		has_not("Content-Length");
	else
		has(line);
}

static void files(void **)
{
	const char *body = ask("GET /file HTTP/1.1\r\n");
	has("HTTP/1.1 200 OK\r\n");
	has("Content-Length: 300000\r\n");
	has("Accept-Ranges: bytes\r\n");
	has("ETag: " TAG "\r\n");
	assert_int_equal(strlen(body), SIZE);
	assert_int_equal(atoi(body + SIZE - 100), SIZE - 100);

	body = ask("GET /file HTTP/1.1\r\nRange: bytes=150000-150199\r\nIf-Range: " TAG "\r\n");
	has("HTTP/1.1 206 ");
	has("Content-Range: bytes 150000-150199/300000\r\n");
	has("Content-Length: 200\r\n");
	assert_int_equal(strlen(body), 200);
	assert_int_equal(atoi(body + 100), 150100);

	assert_string_equal(ask("GET /file HTTP/1.1\r\nRange: bytes=300000-\r\n"), "");
	has("HTTP/1.1 416 ");
	has("Content-Range: bytes */300000\r\n");
	assert_string_equal(ask("GET /file HTTP/1.1\r\nIf-None-Match: " TAG "\r\n"), "");
	has("HTTP/1.1 304 ");
	has_length_of_304("Content-Length: 300000\r\n");
	assert_string_equal(ask("HEAD /file HTTP/1.1\r\nRange: bytes=0-1\r\n"), "");
	has("HTTP/1.1 200 OK\r\n");
	has("Content-Length: 300000\r\n");
	assert_string_equal(ask("GET /empty HTTP/1.1\r\n"), "");
	has("Content-Length: 0\r\n");
}

/* One connection for several requests that come at once, and one for a client of 1996. */
static void many_on_one_connection(void **)
{
	SKIP_WITHOUT_IPV6();
	int fd = connect_to(1);

	dprintf(fd, "GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /file HTTP/1.1\r\nHost: a\r\n\r\n"
		    "HEAD /2 HTTP/1.1\r\nHost: a\r\n\r\n"
		    "GET /3 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
	ask_read(fd);
	const char *first = strstr(answer, "GET /1 "), *second = strstr(answer, "\nETag"),
		   *last = strstr(answer, "GET /3 ");
	assert_true(first && second && last && first < second && second < last);

	fd = connect_to(0);
	dprintf(fd, "GET /old HTTP/1.0\r\n\r\n");
	ask_read(fd);
	has("\r\n\r\nGET /old - -  0 ");
}

/* ---- Answers that come later ---- */

static void later(void **)
{
	int fd = connect_to(0);

	dprintf(fd, "GET /later HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
	sem_wait(&holding);
	ask("GET /now HTTP/1.1\r\n");
	has("GET /now");
	assert_int_equal(recv(fd, answer, 1, MSG_DONTWAIT), -1);
	assert_string_equal(http_path(held), "/later");
	answer_file(held, 500);
	assert_true(ask_read(fd) > 500);
	has("Content-Length: 500\r\n");
}

/* The client has gone, or the server has stopped, before there is an answer. */
static void too_late(void **)
{
	int fd = connect_to(0);

	dprintf(fd, "GET /later HTTP/1.1\r\nHost: a\r\n\r\n");
	sem_wait(&holding);
	close(fd);
	answer_text(held, 200, "nobody reads this");

	fd = connect_to(0);
	dprintf(fd, "GET /later HTTP/1.1\r\nHost: a\r\n\r\n");
	sem_wait(&holding);
	http_stop(server);
	assert_int_equal(ask_read(fd), 0);
	server = NULL;
	answer_file(held, 100);
}

/* ---- Limits ---- */

static void not_allowed(void **)
{
	struct addr at = http_address(server, 0);
	int fd = ask_connect(&at, "127.88.2.9");

	send(fd, "GET / HTTP/1.1\r\n\r\n", 18, MSG_NOSIGNAL);
	assert_int_equal(ask_read(fd), 0);
}

/* One client has all connections, and does not read. Another one gets an answer. */
static void a_greedy_client(void **)
{
	struct addr at = http_address(server, 0);
	struct http_conf conf = {.listen = &at,
		.listen_count = 1,
		.handle = handle,
		.arg = &server,
		.connections = 4};
	struct http_server *small;
	char reason[HTTP_REASON];
	int fds[4];

	at.port = 0;
	assert_int_equal(http_start(&small, &conf, reason), 0);
	at = http_address(small, 0);
	for (size_t i = 0; i < countof(fds); i++) {
		fds[i] = ask_connect(&at, "127.88.2.3");
		dprintf(fds[i], "GET /large HTTP/1.1\r\nHost: a\r\n\r\n");
		assert_int_equal(recv(fds[i], answer, 1, 0), 1);
	}
	ask_from(&at, "127.88.2.4", "GET /empty HTTP/1.1\r\n", "");
	has("200 OK");
	for (size_t i = 0; i < countof(fds); i++)
		close(fds[i]);
	http_stop(small);
}

static void long_heads(void **)
{
	static char head[1 << 20];

	memset(head, 'x', sizeof(head));
	memcpy(head, "GET / HTTP/1.1\r\nX-Test: ", 24);
	int fd = connect_to(0);
	send(fd, head, sizeof(head), MSG_NOSIGNAL);
	ask_read(fd);
	has_not("200 OK");

	/* Cookies take twice the memory. */
	memcpy(head, "GET / HTTP/1.1\r\nCookie: a=", 26);
	for (size_t len = HTTP_HEAD_MAX + 4000; len > 7000; len -= 100) {
		memcpy(head + len, "\r\n\0", 3);
		ask(head);
		has(len >= HTTP_HEAD_MAX - 64 && !OLD_LIBRARY ? "HTTP/1.1 431 " : "HTTP/1.1 200 ");
	}
}

static void reasons(void **)
{
	struct http_server *other = NULL;
	struct addr at = http_address(server, 0);
	struct http_conf conf = {.listen = &at, .listen_count = 1, .handle = handle};
	char reason[HTTP_REASON], text[ADDR_TEXT_MAX];

	addr_format(&at, text);
	assert_int_equal(http_start(&other, &conf, reason), DHT_EBUSY);
	assert_null(other);
	assert_non_null(strstr(reason, text));
	assert_int_equal(addr_parse("192.0.2.7:0", 0, &at), 0);
	assert_int_equal(http_start(&other, &conf, reason), DHT_ESYSTEM);
	assert_string_equal(reason, "192.0.2.7:0: Cannot assign requested address");
}

static void streams(void **)
{
	letters = (struct letters){.end = 8, .at_end = -1};
	sem_init(&letters.closed, 0, 0);
	assert_string_equal(ask("GET /stream HTTP/1.1\r\n"), "abcdefgh");
	assert_string_equal(ask("GET /stream HTTP/1.1\r\nRange: bytes=2-4\r\n"), "cde");
	has("Content-Range: bytes 2-4/8\r\n");
	assert_string_equal(ask("GET /stream HTTP/1.1\r\nRange: bytes=0-\r\n"), "abcdefgh");
	has("HTTP/1.1 200 ");
	assert_string_equal(ask("HEAD /stream HTTP/1.1\r\n"), "");
	has("Content-Length: 8\r\n");
	assert_string_equal(ask("GET /stream HTTP/1.1\r\nRange: bytes=8-\r\n"), "");
	has("HTTP/1.1 416 ");
	assert_string_equal(ask("GET /stream HTTP/1.1\r\nIf-None-Match: " TAG "\r\n"), "");
	has("HTTP/1.1 304 ");
	has_length_of_304("Content-Length: 8\r\n");
	for (int i = 0; i < 6; i++)
		sem_wait(&letters.closed);

	letters.end = 4;
	assert_string_equal(ask("GET /stream HTTP/1.1\r\n"), "abcd");
	has("Content-Length: 8\r\n");
	sem_wait(&letters.closed);

	/* It waits for more, until the client has had enough. */
	letters.at_end = 0;
	int fd = connect_to(0);
	dprintf(fd, "GET /stream HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
	assert_true(recv(fd, answer, 1, 0) > 0);
	close(fd);
	sem_wait(&letters.closed);
}

static void connections_inherit_nodelay(void **)
{
	const struct addr at = http_address(server, 0);
	int is_on = 0;

	for (int fd = 3; fd < FD_SETSIZE && !is_on; fd++) {
		struct sockaddr_storage name;
		struct addr own;
		if (getsockname(fd, (struct sockaddr *)&name, &(socklen_t){sizeof(name)}) == 0 &&
			addr_from_sockaddr(&name, &own) == 0 && addr_equal(&own, &at))
			getsockopt(
				fd, IPPROTO_TCP, TCP_NODELAY, &is_on, &(socklen_t){sizeof(is_on)});
	}
	assert_true(is_on);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(what_comes_in, start, stop),
		cmocka_unit_test_setup_teardown(bodies, start, stop),
		cmocka_unit_test(each_path_may_have_its_own_limit_for_bodies),
		cmocka_unit_test_setup_teardown(streams, start, stop),
		cmocka_unit_test_setup_teardown(files, start, stop),
		cmocka_unit_test_setup_teardown(many_on_one_connection, start, stop),
		cmocka_unit_test_setup_teardown(later, start, stop),
		cmocka_unit_test_setup_teardown(too_late, start, stop),
		cmocka_unit_test_setup_teardown(not_allowed, start, stop),
		cmocka_unit_test_setup_teardown(a_greedy_client, start, stop),
		cmocka_unit_test_setup_teardown(long_heads, start, stop),
		cmocka_unit_test_setup_teardown(reasons, start, stop),
		cmocka_unit_test_setup_teardown(connections_inherit_nodelay, start, stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
