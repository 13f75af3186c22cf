/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <dlfcn.h>
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>

#include "daemon/log/log.h"
#include "daemon/net/seeds.h"

#include "unit/unit.h"

#define PORT     8471
#define SEEN_MAX 64

/* The addresses that were found last, and how many times found() was called. */
struct finder {
	pthread_mutex_t lock;
	pthread_cond_t told;
	unsigned calls;
	struct addr addrs[SEEN_MAX];
	size_t count;
	bool awaits_more;
};

static void found(void *owner, const struct addr *addrs, size_t n, bool awaits_more)
{
	struct finder *f = owner;

	assert_true(n <= SEEN_MAX);
	pthread_mutex_lock(&f->lock);
	f->calls++;
	f->count = n;
	f->awaits_more = awaits_more;
	if (n)
		memcpy(f->addrs, addrs, n * sizeof(addrs[0]));
	pthread_cond_signal(&f->told);
	pthread_mutex_unlock(&f->lock);
}

static void finder_init(struct finder *f)
{
	memset(f, 0, sizeof(*f));
	pthread_mutex_init(&f->lock, NULL);
	pthread_cond_init(&f->told, NULL);
}

static unsigned calls_of(struct finder *f)
{
	pthread_mutex_lock(&f->lock);
	unsigned calls = f->calls;
	pthread_mutex_unlock(&f->lock);
	return calls;
}

static void wait_for_calls(struct finder *f, unsigned calls)
{
	struct timespec until;
	int err = 0;

	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += HANG_S;
	pthread_mutex_lock(&f->lock);
	while (f->calls < calls && err == 0)
		err = pthread_cond_timedwait(&f->told, &f->lock, &until);
	pthread_mutex_unlock(&f->lock);
	assert_int_equal(err, 0);
}

/* The address of container.test, as Docker's DNS has it: only while the container runs. */
static _Atomic(const char *) container;

/* Stands before the one of the C library. */
int getaddrinfo(
	const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
	typedef int function(
		const char *, const char *, const struct addrinfo *, struct addrinfo **);
	function *next = (function *)dlsym(RTLD_NEXT, "getaddrinfo");
	bool ours = name && strcmp(name, "container.test") == 0;
	const char *at = ours ? atomic_load(&container) : name;

	return ours && !at ? EAI_NONAME : next(at, service, req, pai);
}

static struct seeds *seek_as(const char *own, struct finder *f, const char *const *texts, size_t n)
{
	struct server_name names[SEEN_MAX + 1];
	struct addr self;

	for (size_t i = 0; i < n; i++)
		assert_int_equal(server_name_parse(texts[i], &names[i]), 0);
	assert_int_equal(addr_parse(own, PORT, &self), 0);
	unsigned calls = calls_of(f);
	struct seeds *s = seeds_new(&(struct server_list){names, n}, &self, found, f);
	assert_non_null(s);
	assert_true(calls_of(f) > calls);
	memset(names, 0, sizeof(names)); /* the seeds must have their own copies */
	return s;
}

static struct seeds *seek(struct finder *f, const char *const *texts, size_t n)
{
	return seek_as("192.0.2.9", f, texts, n);
}

static bool has(const struct finder *f, const char *text)
{
	struct addr want;

	assert_int_equal(addr_parse(text, 0, &want), 0);
	for (size_t i = 0; i < f->count; i++)
		if (addr_equal(&f->addrs[i], &want))
			return true;
	return false;
}

static void addresses_are_found_at_once(void **)
{
	static const char *const texts[] = {"192.0.2.1", "192.0.2.2:99", "[2001:db8::1]:7"};
	struct finder f;

	finder_init(&f);
	struct seeds *s = seek(&f, texts, 3);
	assert_int_equal(f.calls, 1);
	assert_int_equal(f.count, 3);
	assert_false(f.awaits_more);
	assert_true(has(&f, "192.0.2.1:8471") && has(&f, "192.0.2.2:99"));
	assert_true(has(&f, "[2001:db8::1]:7"));
	seeds_free(s);
	assert_int_equal(f.calls, 1);
}

static void none_is_said_too(void **)
{
	struct finder f;

	finder_init(&f);
	seeds_free(seek(&f, NULL, 0));
	assert_int_equal(f.calls, 1);
	assert_int_equal(f.count, 0);
	seeds_free(NULL);
}

/* The addresses come first, without waiting for a name. The second call has everything. */
static void names_are_looked_up_behind(void **)
{
	static const char *const texts[] = {"localhost:5", "192.0.2.1"};
	struct finder f;

	finder_init(&f);
	struct seeds *s = seek(&f, texts, 2);
	wait_for_calls(&f, 2);
	pthread_mutex_lock(&f.lock);
	assert_true(has(&f, "192.0.2.1:8471"));
	assert_true(f.count >= 2);
	assert_true(has(&f, "127.0.0.1:5"));
	assert_false(f.awaits_more);
	pthread_mutex_unlock(&f.lock);
	seeds_free(s);
}

/* A server has one address, and can only send to addresses of the same family. */
static void names_have_addresses_of_both_families(void **)
{
	static const char *const texts[] = {"localhost:5"};
	struct finder f;

	finder_init(&f);
	struct seeds *s = seek(&f, texts, 1);
	wait_for_calls(&f, 2);
	assert_false(has(&f, "[::1]:5"));
	seeds_free(s);
	finder_init(&f);
	s = seek_as("2001:db8::9", &f, texts, 1);
	wait_for_calls(&f, 2);
	assert_false(has(&f, "127.0.0.1:5"));
	seeds_free(s);
}

/* A machine's own name may lead to a loopback address. Then it means this server, not one that is
 * missing. */
static void ones_own_name_is_oneself(void **)
{
	static const char *const texts[] = {"localhost"};
	struct finder f;

	finder_init(&f);
	struct seeds *s = seek(&f, texts, 1);
	wait_for_calls(&f, 2);
	pthread_mutex_lock(&f.lock);
	assert_true(has(&f, "192.0.2.9:8471"));
	assert_false(has(&f, "127.0.0.1:8471"));
	pthread_mutex_unlock(&f.lock);
	seeds_free(s);
	finder_init(&f);
	s = seek_as("127.0.0.9", &f, texts, 1);
	wait_for_calls(&f, 2);
	assert_true(has(&f, "127.0.0.1:8471"));
	seeds_free(s);
}

/* The seeds may be freed at any moment of a look-up. After that there must be no more calls. */
static void nothing_comes_after_the_end(void **)
{
	static const char *const texts[] = {"localhost"};
	const struct timespec while_it_looks = {.tv_nsec = 200000}, after = {.tv_nsec = 300000000};
	struct finder f;

	finder_init(&f);
	for (int i = 0; i < 100; i++) {
		struct seeds *s = seek(&f, texts, 1);
		if (i % 2)
			nanosleep(&while_it_looks, NULL);
		seeds_free(s);
	}
	unsigned calls = calls_of(&f);
	assert_in_range(calls, 100, 200);
	nanosleep(&after, NULL);
	assert_int_equal(calls_of(&f), calls);
}

/* Twice, as a look-up may have begun before this was called. */
static void look_again(struct seeds *s, struct finder *f)
{
	for (int i = 0; i < 2; i++) {
		unsigned calls = calls_of(f);
		seeds_hurry(s);
		wait_for_calls(f, calls + 1);
	}
}

/* The server of a name without an address may start later. When it stops, it is still a seed. */
static void names_come_and_go(void **)
{
	static const char *const texts[] = {"192.0.2.1", "container.test"};
	struct finder f;

	finder_init(&f);
	atomic_store(&container, NULL);
	struct seeds *s = seek(&f, texts, 2);
	wait_for_calls(&f, 2);
	assert_true(f.awaits_more && f.count == 1 && has(&f, "192.0.2.1:8471"));
	atomic_store(&container, "192.0.2.2");
	look_again(s, &f);
	assert_true(!f.awaits_more && f.count == 2 && has(&f, "192.0.2.2:8471"));
	atomic_store(&container, NULL);
	look_again(s, &f);
	assert_true(!f.awaits_more && f.count == 2 && has(&f, "192.0.2.2:8471"));
	atomic_store(&container, "192.0.2.3");
	look_again(s, &f);
	assert_true(!f.awaits_more && f.count == 2 && has(&f, "192.0.2.3:8471"));
	seeds_free(s);
}

static void a_reload_sees_other_names(void **)
{
	static const char *const texts[] = {"192.0.2.1", "container.test:9"};
	struct server_name same[2], fewer[1], other[2], at_another_port[2];
	struct finder f;

	finder_init(&f);
	struct seeds *s = seek(&f, texts, 2);
	for (int i = 0; i < 2; i++)
		assert_int_equal(server_name_parse(texts[i], &same[i]), 0);
	fewer[0] = other[0] = at_another_port[0] = same[0];
	assert_int_equal(server_name_parse("other.test:9", &other[1]), 0);
	assert_int_equal(server_name_parse("container.test", &at_another_port[1]), 0);
	assert_true(seeds_are(s, &(struct server_list){same, 2}));
	assert_false(seeds_are(s, &(struct server_list){fewer, 1}));
	assert_false(seeds_are(s, &(struct server_list){other, 2}));
	assert_false(seeds_are(s, &(struct server_list){at_another_port, 2}));
	assert_false(seeds_are(NULL, &(struct server_list){same, 2}));
	seeds_free(s);
}

/* A label of 64 letters is too long for DNS, so the look-up fails without asking any server. */
static void names_are_looked_up_again(void **)
{
	struct server_name names[2] = {{.port = 1}, {.port = 2}};
	struct addr self = {.port = PORT};
	char fault[SEEDS_FAULT_MAX];
	struct finder f;

	memset(names[0].host, 'a', 64);
	memset(names[1].host, 'b', 64);
	seeds_hurry(NULL);
	seeds_fault(NULL, fault);
	assert_string_equal(fault, "");
	finder_init(&f);
	assert_int_equal(ip_parse("192.0.2.9", &self.ip), 0);
	struct seeds *s = seeds_new(&(struct server_list){names, 2}, &self, found, &f);
	assert_non_null(s);
	wait_for_calls(&f, 3);
	seeds_fault(s, fault);
	assert_memory_equal(fault, "cluster.seeds: aaaaaaaa", 23);
	assert_non_null(strstr(fault, " (and 1 more)"));
	uint64_t start_ms = test_real_ms();
	for (unsigned i = 0; i < 10; i++) { /* at once, not after 2 + 4 + … s */
		unsigned calls = calls_of(&f);
		seeds_hurry(s);
		wait_for_calls(&f, calls + 1);
	}
	TIMED("ten look-ups in a hurry", test_real_ms() - start_ms, 20000);
	seeds_free(s);
}

/* seeds_try() only checks the names. It writes no log, and reports no addresses. */
static void names_are_tried_before_they_count(void **)
{
	struct server_name names[2] = {{.port = 1}, {.host = "192.0.2.1"}}, many[SEEN_MAX + 1];
	struct addr self = {.port = PORT};
	char fault[SEEDS_FAULT_MAX];
	uint64_t logged = log_newest();

	memset(names[0].host, 'a', 64);
	assert_int_equal(ip_parse("192.0.2.9", &self.ip), 0);
	seeds_try(&(struct server_list){names, 2}, &self, HANG_S, fault);
	assert_memory_equal(fault, "cluster.seeds: aaaaaaaa", 23);
	seeds_try(&(struct server_list){names + 1, 1}, &self, HANG_S, fault);
	assert_string_equal(fault, "");
	assert_int_equal(server_name_parse("localhost", &names[0]), 0);
	seeds_try(&(struct server_list){names, 1}, &self, HANG_S, fault);
	assert_string_equal(fault, "");
	for (size_t i = 0; i < countof(many); i++)
		many[i] = names[1];
	seeds_try(&(struct server_list){many, countof(many)}, &self, HANG_S, fault);
	assert_int_equal(log_newest(), logged);
}

static void there_is_a_limit(void **)
{
	const char *texts[SEEN_MAX + 1];
	struct finder f;

	finder_init(&f);
	for (size_t i = 0; i < countof(texts); i++)
		texts[i] = "192.0.2.1";
	seeds_free(seek(&f, texts, countof(texts)));
	assert_int_equal(f.count, SEEN_MAX);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(addresses_are_found_at_once),
		cmocka_unit_test(none_is_said_too),
		cmocka_unit_test(names_are_looked_up_behind),
		cmocka_unit_test(names_have_addresses_of_both_families),
		cmocka_unit_test(ones_own_name_is_oneself),
		cmocka_unit_test(nothing_comes_after_the_end),
		cmocka_unit_test(names_come_and_go),
		cmocka_unit_test(a_reload_sees_other_names),
		cmocka_unit_test(names_are_looked_up_again),
		cmocka_unit_test(names_are_tried_before_they_count),
		cmocka_unit_test(there_is_a_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
