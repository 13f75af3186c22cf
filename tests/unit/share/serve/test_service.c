/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/service.h"

#include "base/err.h"

#include "../../common/http/ask.h"

static struct addr parsed(const char *text)
{
	struct addr a;

	assert_int_equal(addr_parse(text, 0, &a), 0);
	return a;
}

static bool served(const struct addr *at, const char *source)
{
	int fd = ask_connect(at, source);

	send(fd, "GET /v2/ HTTP/1.0\r\n\r\n", 21, MSG_NOSIGNAL);
	return ask_read(fd) > 0;
}

/* 127/8 stands for all networks here, and each address in it for a machine, because the service
 * takes every loopback address for this machine. */
static void starts_and_stops(void **)
{
	struct addr listen[] = {parsed("127.88.4.1:0"), parsed("127.88.4.2:0")};
	struct addr local = parsed("127.88.4.3:0");
	const struct encryption_conf no_key = {};
	struct service_conf conf = {
		.listen = listen, .listen_count = 2, .local = &local, .encryption = &no_key};
	struct service *s, *other;
	char reason[HTTP_REASON];

	assert_int_equal(service_start(&s, &conf, reason), 0);
	assert_true(service_is_local(s));
	struct addr first = service_address(s, 0), second = service_address(s, 1);
	assert_true(served(&first, NULL));
	assert_true(served(&second, "127.88.4.9"));

	/* Another program has the local address: that is no error. One that was asked for is. */
	struct service_conf same = {.local = &first, .encryption = &no_key};
	assert_int_equal(service_start(&other, &same, reason), 0);
	assert_false(service_is_local(other));
	service_stop(other);
	same = (struct service_conf){
		.listen = &first, .listen_count = 1, .local = &local, .encryption = &no_key};
	assert_int_equal(service_start(&other, &same, reason), DHT_EBUSY);
	service_stop(s);

	/* The local address may be one of those that were asked for. */
	same.local = &first;
	assert_int_equal(service_start(&s, &same, reason), 0);
	assert_true(service_is_local(s));
	assert_true(served(&first, NULL));
	service_stop(s);
	service_stop(NULL);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(starts_and_stops),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
