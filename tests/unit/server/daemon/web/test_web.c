/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/web/web.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/err.h"

#include "../../../common/http/ask.h"

#define AT    "127.88.3.1:9470"
#define OTHER "127.88.3.1:9471"
#define TRIED "127.88.3.1:9472"

static sd_event *event;
static struct web *web;
static struct addr at;
static unsigned answered;

static void answer_things(void *owner, struct http_request *r, const char *rest)
{
	assert_ptr_equal(owner, &web);
	answered++;
	web_json(r, json_pack("{s:s}", "rest", rest));
}

static void answer_whole(void *, struct http_request *r, const char *rest)
{
	assert_string_equal(rest, "");
	answered++;
	web_text(r, 200, "whole\n");
}

static const struct web_route routes[] = {
	{"/", answer_whole},
	{"/whole", answer_whole},
	{"/things/", answer_things},
};

static struct addr addr_of(const char *text)
{
	struct addr a = {};

	assert_int_equal(addr_parse(text, 0, &a), 0);
	return a;
}

static int start(void **)
{
	char reason[HTTP_REASON];

	answered = 0;
	at = addr_of(AT);
	assert_true(sd_event_new(&event) >= 0);
	web = web_new(event, routes, countof(routes), &web);
	assert_non_null(web);
	assert_int_equal(web_listen(web, &at, false, reason), 0);
	return 0;
}

static int stop(void **)
{
	web_free(web);
	sd_event_unref(event);
	return 0;
}

static int send_lines(const char *lines)
{
	int fd = ask_connect(&at, NULL);

	dprintf(fd, "%sHost: 127.88.3.1\r\nConnection: close\r\n\r\n", lines);
	return fd;
}

/* Runs the main thread's loop until there is an answer to read. */
static const char *ask(const char *lines)
{
	struct pollfd p = {.fd = send_lines(lines), .events = POLLIN};

	WAIT_UNTIL(sd_event_run(event, 10000) < 0 || poll(&p, 1, 0) != 0);
	ask_read(p.fd);
	const char *end = strstr(answer, "\r\n\r\n");
	return end ? end + 4 : "";
}

static void routes_are_found(void **)
{
	assert_string_equal(ask("GET /things/a%20b?c=d HTTP/1.1\r\n"), "{\"rest\":\"a b\"}");
	has("HTTP/1.1 200 ");
	has("Content-Type: application/json\r\n");
	has("Cache-Control: no-store\r\n");
	assert_string_equal(ask("GET /things/ HTTP/1.1\r\n"), "{\"rest\":\"\"}");
	assert_string_equal(ask("GET /whole HTTP/1.1\r\n"), "whole\n");
	assert_string_equal(ask("GET / HTTP/1.1\r\n"), "whole\n");
	assert_string_equal(ask("HEAD / HTTP/1.1\r\n"), "");
	has("Content-Length: 6\r\n");
	assert_int_equal(answered, 5);
}

/* These never reach the main thread. */
static void others_are_refused(void **)
{
	static const struct {
		const char *lines, *status;
	} odd[] = {
		{"GET /things HTTP/1.1\r\n", "404"},
		{"GET /whole/ HTTP/1.1\r\n", "404"},
		{"GET /wholeness HTTP/1.1\r\n", "404"},
		{"GET //things/ HTTP/1.1\r\n", "404"},
		{"POST / HTTP/1.1\r\nContent-Length: 0\r\n", "405"},
		{"BREW /whole HTTP/1.1\r\n", "405"},
		{"GET / HTTP/1.1\r\nOrigin: http://example.org\r\n", "403"},
	};

	for (size_t i = 0; i < countof(odd); i++) {
		char status[40];
		ask_read(send_lines(odd[i].lines));
		snprintf(status, sizeof(status), "HTTP/1.1 %s ", odd[i].status);
		has(status);
	}
	assert_int_equal(answered, 0);
	assert_int_equal(web_counts(web).requests, 0);
}

/* The main thread does something else. So many requests wait, and the others are refused at once.
 */
static void the_queue_is_bounded(void **)
{
	int fds[WEB_QUEUE];

	for (size_t i = 0; i < WEB_QUEUE; i++)
		fds[i] = send_lines("GET / HTTP/1.1\r\n");
	WAIT_UNTIL(web_counts(web).requests >= WEB_QUEUE);
	assert_int_equal(web_counts(web).requests, WEB_QUEUE);
	for (int i = 0; i < 3; i++) {
		ask_read(send_lines("GET / HTTP/1.1\r\n"));
		has("HTTP/1.1 503 ");
		has("Retry-After: 1\r\n");
	}
	assert_int_equal(web_counts(web).refused, 3);
	/* One at a time, so that nothing else has to wait for them all. */
	assert_true(sd_event_run(event, HANG_MS * UINT64_C(1000)) >= 0);
	assert_int_equal(answered, 1);
	while (answered < WEB_QUEUE)
		assert_true(sd_event_run(event, 1000000) >= 0);
	for (size_t i = 0; i < WEB_QUEUE; i++) {
		ask_read(fds[i]);
		has("HTTP/1.1 200 ");
	}
}

static void who_waits_at_the_end_is_cut_off(void **)
{
	int fd = send_lines("GET / HTTP/1.1\r\n");

	WAIT_UNTIL(web_counts(web).requests != 0);
	assert_int_equal(web_counts(web).requests, 1);
	web_free(web);
	web = NULL;
	assert_int_equal(ask_read(fd), 0);
	assert_int_equal(answered, 0);
}

static bool is_open(const char *address)
{
	struct addr a = addr_of(address);
	struct sockaddr_storage ss;
	socklen_t len = addr_to_sockaddr(&a, true, &ss);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	bool open = connect(fd, (struct sockaddr *)&ss, len) == 0;

	close(fd);
	return open;
}

static int listen_at(const char *address, bool try, char reason[static HTTP_REASON])
{
	struct addr a = address ? addr_of(address) : (struct addr){};

	return web_listen(web, &a, try, reason);
}

static void it_moves(void **)
{
	char reason[HTTP_REASON];

	assert_int_equal(listen_at(OTHER, true, reason), 0);
	assert_false(is_open(OTHER));
	assert_int_equal(listen_at(OTHER, false, reason), 0);
	assert_true(is_open(OTHER));
	assert_false(is_open(AT));
	assert_int_equal(listen_at(NULL, false, reason), 0);
	assert_false(is_open(OTHER));
}

static atomic_bool asks;

/* Asks at TRIED again and again, whether somebody listens there or not. */
static void *ask_all_the_time(void *arg)
{
	static const char request[] = "GET / HTTP/1.1\r\nHost: 127.88.3.1\r\n\r\n";
	struct addr a = addr_of(TRIED);
	struct sockaddr_storage ss;
	socklen_t len = addr_to_sockaddr(&a, true, &ss);

	while (atomic_load(&asks)) {
		int fd = socket(AF_INET, SOCK_STREAM, 0);
		if (connect(fd, (struct sockaddr *)&ss, len) == 0)
			(void)!send(fd, request, sizeof(request) - 1, MSG_NOSIGNAL);
		close(fd);
	}
	return arg;
}

/* The request would be gone before the main thread looks at it. */
static void nobody_is_served_where_it_only_tries(void **)
{
	char reason[HTTP_REASON];
	pthread_t thread;

	atomic_store(&asks, true);
	assert_int_equal(pthread_create(&thread, NULL, ask_all_the_time, NULL), 0);
	for (int i = 0; i < 300; i++)
		assert_int_equal(listen_at(TRIED, true, reason), 0);
	atomic_store(&asks, false);
	pthread_join(thread, NULL);
	assert_int_equal(web_counts(web).requests, 0);
}

static void it_stays_where_it_cannot_move(void **)
{
	char reason[HTTP_REASON];
	struct sockaddr_storage ss;
	struct addr taken = addr_of(OTHER);
	socklen_t len = addr_to_sockaddr(&taken, true, &ss);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(fd, (struct sockaddr *)&ss, len), 0);
	assert_int_equal(listen(fd, 1), 0);
	for (int try = 1; try >= 0; try--) {
		assert_int_equal(listen_at(OTHER, try, reason), DHT_EBUSY);
		assert_string_equal(reason, OTHER ": Address already in use");
	}
	assert_string_equal(ask("GET / HTTP/1.1\r\n"), "whole\n");
	close(fd);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(routes_are_found),
		TEST(others_are_refused),
		TEST(the_queue_is_bounded),
		TEST(who_waits_at_the_end_is_cut_off),
		TEST(it_moves),
		TEST(nobody_is_served_where_it_only_tries),
		TEST(it_stays_where_it_cannot_move),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
