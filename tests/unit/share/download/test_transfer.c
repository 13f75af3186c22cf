/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs transfers in virtual time. A model of a server and its connections stands in for request.c.
 * Each run of the pool is one round trip. */
#include "share/download/transfer.h"
#include "../../unit.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "../../test_seed.h"
#include "base/rng.h"
#include "base/sha256.h"
#include "sys/clock.h"

#define SIZE    ((uint64_t)8 << 20)
#define TRIP_MS 30
#define CALLS   (2 * WIDTH_MAX)
#define NEVER   UINT64_MAX

/* A request at the server. */
struct call {
	struct peer_request *request; /* NULL: the entry is free */
	long status;
	uint64_t at, end;
	uint64_t window; /* bytes in the next round trip */
	unsigned trips;  /* until the response begins */
	uint64_t sent_ms;
	bool is_first, is_locked;
};

static struct server {
	/* What kind it is. */
	uint64_t size;
	uint64_t each, link;    /* bytes in a round trip: on a connection, and on all together */
	uint64_t cold;          /* on a new connection; it doubles with each round trip */
	uint64_t buffered;      /* to a request that has rested */
	uint64_t idle_ms;       /* it closes a connection that is not read for so long */
	uint64_t quota_at;      /* after a request from beyond this offset it refuses all */
	uint64_t ranges_at;     /* from beyond this one it serves only the whole rest */
	bool delays;            /* it does not answer what it would refuse */
	bool stalls;            /* the first request stops as soon as there is a range */
	struct ratelimit limit; /* of the transfer; the model does not apply it */
	uint64_t most_ms;       /* the test ends the transfer then */

	struct call calls[CALLS];
	uint64_t unused[CALLS]; /* the windows of idle connections */
	size_t unused_count;
	struct rng rng;
	bool is_over_quota;
	unsigned requests, rests, ranges, peak;
	uint64_t sent, begun_ms, took_ms;
} server;

static uint8_t content[SIZE], digest[32];

static struct call *call_of(const struct peer_request *r)
{
	for (size_t i = 0; i < CALLS; i++)
		if (server.calls[i].request == r)
			return &server.calls[i];
	return NULL;
}

void __wrap_peer_request_start(
	struct peer_request *r, struct peer_pool *pool, const struct peer_ask *ask);
void __wrap_peer_request_fini(struct peer_request *r);
long __wrap_peer_request_status(const struct peer_request *r);
uint64_t __wrap_peer_request_length(const struct peer_request *r);
uint64_t __wrap_peer_request_trip_ms(const struct peer_request *r);
void __wrap_peer_request_lock_buffer(struct peer_request *r, bool is_locked);
struct peer_rtt __wrap_peer_pool_rtt(const struct peer_pool *pool);
void __wrap_peer_pool_run(struct peer_pool *pool, int wait_ms);

void __wrap_peer_request_start(
	struct peer_request *r, struct peer_pool *pool, const struct peer_ask *ask)
{
	struct call *c = call_of(NULL);
	bool is_new = server.unused_count == 0, is_tail = ask->end == server.size - 32;
	bool is_range = ask->size != 0 && ask->end != 0 && !is_tail;

	*r = (struct peer_request){.ask = *ask, .pool = pool};
	*c = (struct call){r, ask->first || ask->end ? 206 : 200, ask->first,
		ask->end ? ask->end : server.size,
		.window = is_new ? server.cold : server.unused[--server.unused_count],
		.trips = is_new ? 2 : 1, .sent_ms = clock_ms(), .is_first = server.requests++ == 0};
	server.ranges += is_range;
	server.rests += !is_range && !is_tail;
	server.is_over_quota |= is_range && ask->first > server.quota_at;
	if (server.is_over_quota || (is_range && ask->first > server.ranges_at))
		c->status = 429;
}

void __wrap_peer_request_fini(struct peer_request *r)
{
	if (call_of(r))
		*call_of(r) = (struct call){0};
	*r = (struct peer_request){0};
}

long __wrap_peer_request_status(const struct peer_request *r)
{
	const struct call *c = call_of(r);

	return c->trips > 0 || (c->status == 429 && server.delays) ? 0 : c->status;
}

uint64_t __wrap_peer_request_length(const struct peer_request *r)
{
	return call_of(r)->end - r->ask.first;
}

uint64_t __wrap_peer_request_trip_ms(const struct peer_request *r)
{
	(void)r;
	return TRIP_MS;
}

void __wrap_peer_request_lock_buffer(struct peer_request *r, bool is_locked)
{
	if (peer_request_is_running(r))
		call_of(r)->is_locked = is_locked;
}

struct peer_rtt __wrap_peer_pool_rtt(const struct peer_pool *pool)
{
	(void)pool;
	return (struct peer_rtt){TRIP_MS, TRIP_MS};
}

static void end_call(struct call *c, CURLcode result)
{
	c->request->result = result;
	c->request->pool = NULL;
	if (result == CURLE_OK)
		server.unused[server.unused_count++] = c->window;
}

static void send_body(struct call *c, uint64_t share)
{
	struct peer_request *r = c->request;
	uint64_t most = MAX(MIN(c->window, share), c->is_locked ? server.buffered : 0);
	/* Uneven steps, so that a request does not always arrive exactly at the start of a range.
	 */
	uint64_t step = most - rng_below(&server.rng, (uint32_t)(most / 4 + 1));
	size_t len = (size_t)MIN(step, c->end - c->at);

	/* The first request's buffer is locked while ranges bring the file, and only then. */
	const struct transfer *t = r->ask.arg;
	assert_int_equal(c->is_locked, c->is_first && t->is_replaced);
	r->head = (struct head){.has_range = true, .first = r->ask.first, .total = server.size};
	r->is_accepted = !r->ask.hop || r->ask.size != 0;
	r->total = server.size;
	r->pool->got_bytes += len;
	assert_true(c->at + len <= SIZE);
	enum peer_take took = r->ask.take(r->ask.arg, content + c->at, len);
	server.sent += len;
	c->at += len;
	c->window = MIN(2 * c->window, server.each);
	c->sent_ms = clock_ms();
	if (took == PEER_STOP || c->at == c->end)
		end_call(c, took == PEER_STOP ? CURLE_WRITE_ERROR : CURLE_OK);
}

static void time_out_if_due(struct call *c)
{
	if (clock_ms() - c->sent_ms >= (c->request->ask.least_rate ? PEER_SLOW_MS : 60000))
		end_call(c, CURLE_OPERATION_TIMEDOUT);
}

static bool is_open(const struct call *c)
{
	return c->request && peer_request_is_running(c->request);
}

void __wrap_peer_pool_run(struct peer_pool *pool, int wait_ms)
{
	unsigned reading = 0;

	(void)wait_ms;
	test_clock_advance((uint64_t)TRIP_MS * 1000);
	pool->waited_ms += TRIP_MS;
	for (struct call *c = server.calls; c < server.calls + CALLS; c++)
		reading += is_open(c) && !c->request->is_resting;
	server.peak = MAX(server.peak, reading);
	for (struct call *c = server.calls; c < server.calls + CALLS; c++) {
		if (!is_open(c) || (c->trips > 0 && --c->trips > 0))
			continue;
		if (c->is_first && server.stalls && server.ranges > 0)
			continue;
		c->request->is_paused = c->request->is_resting;
		if (c->status == 429 && server.delays)
			time_out_if_due(c);
		else if (c->status == 429)
			end_call(c, CURLE_OK);
		else if (clock_ms() - c->sent_ms >= server.idle_ms)
			end_call(c, CURLE_PARTIAL_FILE);
		else if (!c->request->is_resting)
			send_body(c, server.link / MAX(reading, 1));
	}
}

static int make_content(void **state)
{
	struct sha256_ctx hash;

	(void)state;
	for (uint64_t at = 0; at < SIZE; at += sizeof(at))
		memcpy(content + at, &at, sizeof(at));
	sha256_init(&hash);
	sha256_update(&hash, SIZE, content);
	sha256_result(&hash, digest);
	return 0;
}

/* A server that gives each connection so many bytes in a round trip, and has no other limit. */
static void serve(uint64_t each)
{
	server = (struct server){SIZE, each, .link = NEVER, .cold = each, .idle_ms = NEVER,
		.quota_at = NEVER, .ranges_at = NEVER, .most_ms = 3600000};
	rng_init(&server.rng, test_seed());
}

static uint64_t alone_ms(void)
{
	return SIZE / (server.each * 7 / 8) * TRIP_MS;
}

static const char *has_room(void *arg, uint64_t total)
{
	(void)arg, (void)total;
	return NULL;
}

static bool is_in_time(void *arg, const struct transfer *t)
{
	(void)arg, (void)t;
	return clock_ms() < server.begun_ms + server.most_ms;
}

enum source { FROM_URL, FROM_SHARE, FROM_MEMBER };

/* Returns whether one transfer has brought the file. */
static bool load(enum source source)
{
	char text[] = "http://origin.example/file";
	const struct origin_url origin = {.text = text};
	struct origin_hop hop = {.origin = &origin};
	struct width width = {.most = WIDTH_USUAL, .count = 1};
	struct peer_pool pool = {.limit = &server.limit};
	struct partial file;
	struct verify verify;
	struct url_request url = {.hop = &hop, .verify = &verify};
	struct transfer t = {&pool, &verify, &width, .url = source == FROM_URL ? &url : NULL,
		.may_wait = source == FROM_MEMBER, .step = is_in_time};

	partial_init(&file, memfd_create("transfer", MFD_CLOEXEC), 0);
	assert_true(
		verify_init(&verify, &file, &(struct verify_owner){.expect = has_room}, digest));
	test_clock_stop();
	server.begun_ms = clock_ms();
	bool is_right = transfer_run(&t) == TRANSFER_WHOLE && verify_is_right(&verify);
	server.took_ms = clock_ms() - server.begun_ms;
	test_clock_resume();
	verify_fini(&verify);
	close(file.fd);
	partial_fini(&file);
	return is_right;
}

static void a_range_stands_in_for_a_first_request_that_stalls(void **state)
{
	(void)state;
	serve(16384);
	server.stalls = true;
	server.most_ms = alone_ms() / 2;
	assert_true(load(FROM_URL));
	assert_int_equal(server.rests, 1);
}

/* As from far away: a new connection needs many round trips to get as fast as the first. */
static void the_first_request_does_not_outrun_the_ranges(void **state)
{
	(void)state;
	for (enum source source = FROM_URL; source <= FROM_MEMBER; source++) {
		serve(32768);
		server.cold = server.each / 1024;
		assert_true(load(source));
		assert_in_range(server.took_ms, 0, alone_ms() * 2 / 3);
	}
}

static void the_first_request_goes_on_after_a_probe_that_fails(void **state)
{
	(void)state;
	serve(32768);
	server.link = server.each;
	assert_true(load(FROM_URL));
	assert_true(server.ranges > 0);
	assert_int_equal(server.rests, 1);
	assert_in_range(server.took_ms, 0, alone_ms() * 115 / 100);
}

static void a_new_request_saves_the_first_from_catching_up(void **state)
{
	(void)state;
	serve(16384);
	server.ranges_at = SIZE * 3 / 4;
	assert_true(load(FROM_URL));
	assert_int_equal(server.rests, 2);
	assert_in_range(server.sent, SIZE, SIZE * 11 / 10);
}

static void the_fallback_outlasts_a_server_that_closes_idle_connections(void **state)
{
	(void)state;
	for (int delays = 0; delays <= 1; delays++) {
		serve(512);
		server.idle_ms = delays ? 20000 : 10000;
		server.quota_at = SIZE * 3 / 4;
		server.delays = delays;
		assert_true(load(FROM_URL));
		assert_true(server.is_over_quota);
		assert_in_range(server.sent, SIZE, 2 * SIZE);
	}
}

static void the_fallback_does_not_empty_large_buffers(void **state)
{
	(void)state;
	serve(4096);
	server.buffered = 512 << 10;
	assert_true(load(FROM_URL));
	assert_in_range(server.sent - SIZE, 1 << 20, 2 << 20);
}

static void only_a_share_with_the_whole_file_gets_all_connections_at_once(void **state)
{
	(void)state;
	for (enum source source = FROM_URL; source <= FROM_MEMBER; source++) {
		serve(16384);
		server.size = (uint64_t)1 << 30;
		server.most_ms = (uint64_t)3 * TRIP_MS;
		assert_false(load(source));
		assert_int_equal(server.peak, source == FROM_SHARE ? WIDTH_USUAL : 1);
	}
	serve(16384);
	server.size = (uint64_t)1 << 30;
	server.most_ms = (uint64_t)3 * TRIP_MS;
	server.limit.rate = 1000000;
	assert_false(load(FROM_SHARE));
	assert_int_equal(server.peak, 1);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_range_stands_in_for_a_first_request_that_stalls),
		cmocka_unit_test(the_first_request_does_not_outrun_the_ranges),
		cmocka_unit_test(the_first_request_goes_on_after_a_probe_that_fails),
		cmocka_unit_test(a_new_request_saves_the_first_from_catching_up),
		cmocka_unit_test(the_fallback_outlasts_a_server_that_closes_idle_connections),
		cmocka_unit_test(the_fallback_does_not_empty_large_buffers),
		cmocka_unit_test(only_a_share_with_the_whole_file_gets_all_connections_at_once),
	};

	return cmocka_run_group_tests(tests, make_content, NULL);
}
