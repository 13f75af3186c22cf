/* SPDX-License-Identifier: BSD-2-Clause */
/* Lookups, between a directory and providers that the test plays. */
#include "unit/unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "../../client/responder.h"
#include "base/hex.h"
#include "share/peers/lookup.h"

#define LOOKUP     16 /* the type of the message */
#define PLACES     6
#define SLOW_MS    30000 /* a time that is never reached, even on a busy machine */
#define ETAG_RIGHT "ETag: \"sha256:*\"\r\n"

/* ---- Providers ---- */

/* A web server that gives the same answer to every request. */
struct place {
	const char *answer; /* '*' is the hash that was asked for; NULL: it never answers */
	int fd;
	pthread_t thread;
	_Atomic(unsigned) asked, ended;
	atomic_int client; /* the connection that was last asked on */
};

static void serve(struct place *p, int fd)
{
	char request[4096] = "", answer[4096], *hash;
	size_t len = 0;
	ssize_t n;

	while (!strstr(request, "\r\n\r\n") &&
		(n = read(fd, request + len, sizeof(request) - len - 1)) > 0)
		len += (size_t)n;
	if (len == 0)
		return;
	p->client = fd;
	p->asked++;
	hash = strstr(request, "/sha256/");
	assert_non_null(hash);
	assert_memory_equal(request, "HEAD ", 5);
	assert_memory_equal(hash + 8 + 64, "?hop=1 ", 7);
	hash[8 + 64] = '\0';
	if (!p->answer) {
		while (read(fd, request, sizeof(request)) > 0)
			; /* until the client has had enough */
		return;
	}
	len = strcspn(p->answer, "*");
	len = (size_t)snprintf(answer, sizeof(answer), "%.*s%s%s", (int)len, p->answer,
		p->answer[len] ? hash + 8 : "", p->answer[len] ? p->answer + len + 1 : "");
	assert_int_equal(write(fd, answer, len), len);
}

static void *accept_all(void *arg)
{
	struct place *p = arg;
	int fd;

	while ((fd = accept(p->fd, NULL, NULL)) >= 0) {
		serve(p, fd);
		close(fd);
		p->ended++;
	}
	return NULL;
}

/* Listens on 127.8.1.(1 + i), at any free port. */
static void open_place(struct place *p, unsigned i, struct sockaddr_in *at)
{
	socklen_t len = sizeof(*at);

	*at = (struct sockaddr_in){.sin_family = AF_INET};
	at->sin_addr.s_addr = htonl(0x7f080101 + i);
	p->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(p->fd, (struct sockaddr *)at, sizeof(*at)), 0);
	assert_int_equal(getsockname(p->fd, (struct sockaddr *)at, &len), 0);
	assert_int_equal(listen(p->fd, 16), 0);
	assert_int_equal(pthread_create(&p->thread, NULL, accept_all, p), 0);
}

/* ---- A directory that names them, and a lookup thread ---- */

struct scene {
	struct responder directory;
	struct place places[PLACES];
	struct sockaddr_in at[PLACES];
	struct lookup *lookup;
	sem_t told;
	atomic_int error; /* read while the next answer comes */
	struct lookup_answer answer;
	pthread_t teller; /* the thread that called back */
};

/* directory_ms: as in struct lookup_conf. first: a server that is asked before the scene's own, as
 * "127.8.0.1:40000,", or "". */
static void start_with(struct scene *s, const char *const *answers, uint8_t count,
	const char *network, uint32_t patience_ms, uint32_t directory_ms, const char *first)
{
	char servers[80];
	struct dht_options options = {.servers = servers, .timeout_ms = SLOW_MS};
	struct prefix near;
	struct lookup_conf conf = {
		.servers = &options, .patience_ms = patience_ms, .directory_ms = directory_ms};

	memset(s, 0, sizeof(*s));
	responder_start(&s->directory, 20);
	snprintf(servers, sizeof(servers), "%s%s", first, s->directory.address);
	sem_init(&s->told, 0, 0);
	for (uint8_t i = 0; i < count; i++) {
		s->places[i].answer = answers[i];
		open_place(&s->places[i], i, &s->at[i]);
	}
	s->directory.providers = s->at;
	s->directory.provider_count = count;
	if (network) {
		assert_int_equal(prefix_parse(network, &near), 0);
		conf.neighbours = &near;
		conf.neighbour_count = 1;
	}
	assert_int_equal(lookup_new(&s->lookup, &conf), 0);
}

static void start(struct scene *s, const char *const *answers, uint8_t count, const char *network,
	uint32_t patience_ms)
{
	start_with(s, answers, count, network, patience_ms, 0, "");
}

static void stop(struct scene *s)
{
	lookup_free(s->lookup);
	for (size_t i = 0; i < s->directory.provider_count; i++) {
		shutdown(s->places[i].fd, SHUT_RDWR);
		pthread_join(s->places[i].thread, NULL);
		close(s->places[i].fd);
	}
	responder_stop(&s->directory);
	sem_destroy(&s->told);
}

static void on_answer(void *arg, int error, const struct lookup_answer *answer)
{
	struct scene *s = arg;

	s->error = error;
	s->answer = *answer;
	s->teller = pthread_self();
	sem_post(&s->told);
}

static void wait_told(struct scene *s)
{
	struct timespec end;

	clock_gettime(CLOCK_REALTIME, &end);
	end.tv_sec += HANG_MS / 1000;
	assert_int_equal(sem_timedwait(&s->told, &end), 0);
}

static void ask(struct scene *s, uint8_t first)
{
	const uint8_t sha256[32] = {first, 7};

	lookup_ask(s->lookup, sha256, false, on_answer, s);
	wait_told(s);
}

/* Asks again. */
static bool has_providers(struct scene *s, uint8_t first, size_t count)
{
	ask(s, first);
	return s->error == 0 && s->answer.count >= count;
}

/* The index of a place in the answer; -1: it is not there. */
static int find(const struct scene *s, size_t place)
{
	for (size_t i = 0; i < s->answer.count; i++)
		if (s->answer.providers[i].port == ntohs(s->at[place].sin_port))
			return (int)i;
	return -1;
}

/* ---- Tests ---- */

static void only_providers_with_a_proof_are_named(void **)
{
	static const char *const answers[] = {
		"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n" ETAG_RIGHT "\r\n",
		"HTTP/1.1 404 Not Found\r\n" ETAG_RIGHT "\r\n",
		"HTTP/1.1 200 OK\r\nETag: \"sha256:00*\"\r\n\r\n",
		"HTTP/1.1 307 Temporary Redirect\r\nLocation: http://127.8.1.1/\r\n" ETAG_RIGHT
		"\r\n",
		"SSH-2.0-OpenSSH_9.2\r\n",
		"HTTP/1.1 200 OK\r\nETag: \"5f-1\"\r\n" ETAG_RIGHT "\r\n",
	};
	struct scene s;

	start(&s, answers, countof(answers), "127.8.1.0/24", SLOW_MS);
	ask(&s, 1);
	assert_int_equal(s.error, 0);
	assert_int_equal(s.answer.named, countof(answers));
	assert_int_equal(s.answer.outside, 0);
	for (size_t i = 1; i < 5; i++)
		assert_int_equal(find(&s, i), -1);
	/* The second may have come too late for the first answer, but is in the next one. */
	WAIT_UNTIL(has_providers(&s, 1, 2));
	assert_true(find(&s, 0) >= 0 && find(&s, 5) >= 0);
	assert_int_equal(s.answer.sizes[find(&s, 0)], 5);
	stop(&s);
}

static void a_silent_provider_costs_little_and_only_once(void **)
{
	static const char *const answers[] = {NULL};
	struct scene s;

	start(&s, answers, 1, "127.8.1.0/24", 1000);
	ask(&s, 1);
	assert_int_equal(s.error, 0);
	assert_int_equal(s.answer.count, 0);
	assert_int_equal(s.answer.named, 1);
	ask(&s, 2); /* another file */
	assert_int_equal(s.answer.count, 0);
	assert_int_equal(s.places[0].asked, 1);
	stop(&s);
}

static void nobody_is_asked_outside_of_the_neighbours(void **)
{
	static const char *const answers[] = {"HTTP/1.1 200 OK\r\n" ETAG_RIGHT "\r\n"};
	static const char *const networks[] = {NULL, "0.0.0.0/0", "127.8.2.0/24"};

	for (size_t i = 0; i < countof(networks); i++) {
		struct scene s;
		start(&s, answers, 1, networks[i], SLOW_MS);
		ask(&s, 1);
		assert_int_equal(s.answer.count, 0);
		assert_int_equal(s.answer.outside, 1);
		assert_int_equal(s.places[0].asked, 0);
		stop(&s);
	}
}

static void answers_are_remembered_until_forgotten(void **)
{
	static const char *const answers[] = {"HTTP/1.1 200 OK\r\n" ETAG_RIGHT "\r\n"};
	struct scene s;

	start(&s, answers, 1, "127.8.1.0/24", SLOW_MS);
	ask(&s, 1);
	assert_false(pthread_equal(s.teller, pthread_self()));
	ask(&s, 1);
	assert_true(pthread_equal(s.teller, pthread_self()));
	assert_int_equal(s.answer.count, 1);
	assert_int_equal(s.places[0].asked, 1);
	lookup_forget(s.lookup);
	ask(&s, 1);
	assert_int_equal(s.answer.count, 1);
	assert_int_equal(s.places[0].asked, 2);
	stop(&s);
}

static void open_questions_are_cancelled(void **)
{
	static const char *const answers[] = {NULL};
	const uint8_t sha256[32] = {1};
	struct scene s;

	start(&s, answers, 1, "127.8.1.0/24", SLOW_MS);
	lookup_ask(s.lookup, sha256, false, on_answer, &s);
	WAIT_UNTIL(s.places[0].asked > 0);
	lookup_free(s.lookup);
	s.lookup = NULL;
	wait_told(&s);
	assert_int_equal(s.error, DHT_ERR_CANCELLED);
	stop(&s);
}

static atomic_bool names_are_slow; /* to look them up takes until this is false */

int __real_dht_look_up_again(struct dht *d, uint32_t silent_ms);
int __wrap_dht_look_up_again(struct dht *d, uint32_t silent_ms);

int __wrap_dht_look_up_again(struct dht *d, uint32_t silent_ms)
{
	while (atomic_load(&names_are_slow))
		usleep(1000);
	return __real_dht_look_up_again(d, silent_ms);
}

/* There are more questions than the lookup thread looks for at a time. */
static void nobody_waits_for_a_silent_directory(void **)
{
	static const char *const answers[] = {"HTTP/1.1 200 OK\r\n" ETAG_RIGHT "\r\n"};
	uint8_t sha256[32] = {1};
	struct scene s;

	start_with(&s, answers, 1, "127.8.1.0/24", SLOW_MS, 300, "");
	s.directory.silent = true;
	atomic_store(&names_are_slow, true);
	for (uint8_t i = 0; i < 2 * LOOKUP_SEARCHES; i++) {
		sha256[1] = i;
		usleep(i == 1 ? 100000 : 0); /* the others have waited less than the first */
		lookup_ask(s.lookup, sha256, false, on_answer, &s);
	}
	for (int i = 0; i < 2 * LOOKUP_SEARCHES; i++) {
		wait_told(&s);
		assert_int_equal(s.error, DHT_ERR_TIMEOUT);
	}
	ask(&s, 2);
	assert_int_equal(s.error, DHT_ERR_TIMEOUT);
	assert_true(pthread_equal(s.teller, pthread_self())); /* so it did not wait */
	atomic_store(&names_are_slow, false);
	s.directory.silent = false;
	WAIT_UNTIL(has_providers(&s, 3, 1));
	assert_int_equal(s.error, 0);
	assert_int_equal(s.answer.count, 1);
	stop(&s);
}

static void a_known_provider_does_not_hide_those_of_a_slow_directory(void **)
{
	static const char *const answers[] = {"HTTP/1.1 200 OK\r\n" ETAG_RIGHT "\r\n"};
	struct lookup_wish wish = {.sha256 = (const uint8_t[32]){1}, .patient = true};
	struct scene s;

	start(&s, answers, 1, "127.8.1.0/24", 100);
	s.directory.silent = true;
	assert_int_equal(addr_parse("127.8.1.1", ntohs(s.at[0].sin_port), &wish.known), 0);
	wish.proof_ms = SLOW_MS;
	assert_int_equal(lookup_wait(s.lookup, &wish, &s.answer), 0);
	assert_int_equal(s.answer.count, 1);
	assert_int_equal(s.answer.unheard, 1);
	stop(&s);
}

static void an_assumed_provider_is_not_asked_and_hides_no_other(void **)
{
	static const char *const answers[] = {NULL, "HTTP/1.1 200 OK\r\n" ETAG_RIGHT "\r\n"};
	struct lookup_answer assumed = {1, .sizes = {7}};
	struct lookup_wish wish = {.sha256 = (const uint8_t[32]){1}, .assumed = &assumed};
	struct scene s;

	start(&s, answers, 2, "127.8.1.0/24", 10 * SLOW_MS);
	assert_int_equal(addr_parse("127.8.1.1", ntohs(s.at[0].sin_port), &wish.known), 0);
	assumed.providers[0] = wish.known;
	assert_int_equal(lookup_wait(s.lookup, &wish, &s.answer), 0);
	assert_int_equal(s.answer.count, 2);
	assert_true(addrs_contain(s.answer.providers, 2, &wish.known));
	assert_int_equal(s.places[0].asked, 0);
	stop(&s);
}

static void a_silent_server_is_left_for_the_next(void **)
{
	static const char *const answers[] = {"HTTP/1.1 200 OK\r\n" ETAG_RIGHT "\r\n"};
	struct responder silent;
	char first[40];
	struct scene s;

	responder_start(&silent, 21);
	silent.silent = true;
	snprintf(first, sizeof(first), "%s,", silent.address);
	start_with(&s, answers, 1, "127.8.1.0/24", SLOW_MS, 1000, first);
	WAIT_UNTIL(has_providers(&s, 1, 1));
	assert_int_equal(s.error, 0);
	assert_int_equal(s.answer.count, 1);
	assert_true(silent.received[LOOKUP] > 0);
	stop(&s);
	responder_stop(&silent);
}

static void on_list(void *arg, int error, const struct dht_answer *answer)
{
	struct scene *s = arg;

	s->error = error;
	s->answer.named = answer ? (uint32_t)answer->provider_count : 0;
	sem_post(&s->told);
}

static void a_request_that_fails_late_counts_unless_all_was_forgotten(void **)
{
	static const char *const answers[] = {NULL};
	/* The client closes the connection when it has read this, which the test waits for. */
	static const char failure[] = "HTTP/1.1 500 Failed\r\nConnection: close\r\n\r\n";
	const struct lookup_wish wish = {.sha256 = (const uint8_t[32]){1}, .proof_ms = SLOW_MS};

	for (int forgets = 0; forgets < 2; forgets++) {
		struct scene s;
		struct addr provider;
		start(&s, answers, 1, "127.8.1.0/24", 1);
		assert_int_equal(addr_parse("127.8.1.1", ntohs(s.at[0].sin_port), &provider), 0);
		assert_int_equal(lookup_wait(s.lookup, &wish, &s.answer), 0);
		WAIT_UNTIL(s.places[0].asked > 0);
		if (forgets)
			lookup_forget(s.lookup);
		assert_int_equal(dprintf(s.places[0].client, "%s", failure), strlen(failure));
		WAIT_UNTIL(s.places[0].ended > 0);
		/* The lookup thread answers this after it has dealt with the failure. */
		lookup_list(s.lookup, &(struct dht_hash){.len = 32}, on_list, &s);
		wait_told(&s);
		assert_int_equal(lookup_is_barred(s.lookup, &provider, wish.sha256), !forgets);
		stop(&s);
	}
}

static void on_statuses(void *arg, int error, const uint8_t *statuses, size_t count)
{
	struct scene *s = arg;

	s->error = error;
	s->answer.count = count;
	for (size_t i = 0; i < count; i++)
		s->answer.sizes[i] = statuses[i];
	sem_post(&s->told);
}

/* The responder's status for a hash is its second byte. */
static void the_directory_can_be_asked_and_told(void **)
{
	static const char *const answers[] = {NULL, NULL};
	const struct dht_hash hashes[] = {{.len = 20, .bytes = {1, DHT_STORED}},
		{.len = 32, .bytes = {2, DHT_FULL}}, {.len = 32, .bytes = {3, DHT_STORED}}};
	const struct dht_put_options options = {.port = 80};
	struct scene s;

	start(&s, answers, 2, NULL, 0);
	lookup_list(s.lookup, &hashes[0], on_list, &s);
	wait_told(&s);
	assert_int_equal(s.error, 0);
	assert_int_equal(s.answer.named, 2);
	lookup_put(s.lookup, false, hashes, countof(hashes), &options, on_statuses, &s);
	wait_told(&s);
	assert_int_equal(s.answer.count, countof(hashes));
	for (size_t i = 0; i < countof(hashes); i++)
		assert_int_equal(s.answer.sizes[i], hashes[i].bytes[1]);
	lookup_put(s.lookup, true, hashes, 1, &options, on_statuses, &s);
	wait_told(&s);
	assert_int_equal(s.error, 0);
	stop(&s);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_providers_with_a_proof_are_named),
		cmocka_unit_test(a_silent_provider_costs_little_and_only_once),
		cmocka_unit_test(nobody_is_asked_outside_of_the_neighbours),
		cmocka_unit_test(answers_are_remembered_until_forgotten),
		cmocka_unit_test(open_questions_are_cancelled),
		cmocka_unit_test(nobody_waits_for_a_silent_directory),
		cmocka_unit_test(a_known_provider_does_not_hide_those_of_a_slow_directory),
		cmocka_unit_test(an_assumed_provider_is_not_asked_and_hides_no_other),
		cmocka_unit_test(a_silent_server_is_left_for_the_next),
		cmocka_unit_test(a_request_that_fails_late_counts_unless_all_was_forgotten),
		cmocka_unit_test(the_directory_can_be_asked_and_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
