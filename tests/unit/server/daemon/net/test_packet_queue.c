/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <string.h>

#include "daemon/net/packet_queue.h"

#include "unit/unit.h"

#define WORKERS 3

static bool send_one(struct packet_queue *p, size_t worker, uint32_t number)
{
	struct queued_packet *room = packet_queue_room(p, worker);

	if (!room)
		return false;
	room->len = sizeof(number);
	memcpy(room->bytes, &number, sizeof(number));
	room->flow.remote.port = (uint16_t)worker;
	packet_queue_send(p, worker);
	return true;
}

/* Takes the next packet; false when there is none. */
static bool take_one(struct packet_queue *p, size_t *worker, uint32_t *number)
{
	const struct queued_packet *got = packet_queue_next(p);

	if (!got)
		return false;
	assert_int_equal(got->len, sizeof(*number));
	memcpy(number, got->bytes, sizeof(*number));
	*worker = got->flow.remote.port;
	packet_queue_done(p);
	return true;
}

static bool is_readable(const struct packet_queue *p)
{
	struct pollfd fd = {.fd = packet_queue_fd(p), .events = POLLIN};

	return poll(&fd, 1, 0) == 1;
}

static struct packet_queue *make(void)
{
	struct packet_queue *p = packet_queue_new(WORKERS);

	assert_non_null(p);
	return p;
}

static void what_is_sent_comes_in_its_order(void **)
{
	struct packet_queue *p = make();
	size_t worker;
	uint32_t number;

	assert_false(take_one(p, &worker, &number));
	/* Enough packets to go around the ring more than once. */
	for (uint32_t i = 0; i < 3 * PACKET_QUEUE_RING; i++) {
		assert_true(send_one(p, 1, i));
		assert_true(take_one(p, &worker, &number));
		assert_int_equal(worker, 1);
		assert_int_equal(number, i);
	}
	assert_false(take_one(p, &worker, &number));
	packet_queue_free(p);
}

static void the_fd_says_that_there_is_something(void **)
{
	struct packet_queue *p = make();
	size_t worker;
	uint32_t number;

	assert_false(is_readable(p));
	assert_true(send_one(p, 0, 1));
	assert_true(is_readable(p));
	packet_queue_clear(p);
	assert_false(is_readable(p));
	/* A packet that comes after clearing makes the fd readable again, whatever is read in
	 * between. */
	assert_true(send_one(p, 2, 2));
	assert_true(take_one(p, &worker, &number) && take_one(p, &worker, &number));
	assert_true(is_readable(p));
	packet_queue_clear(p);
	packet_queue_clear(p);
	packet_queue_free(p);
}

static void a_full_ring_takes_no_more(void **)
{
	struct packet_queue *p = make();
	size_t worker;
	uint32_t number;

	for (uint32_t i = 0; i < PACKET_QUEUE_RING; i++)
		assert_true(send_one(p, 0, i));
	assert_false(send_one(p, 0, 0));
	assert_true(send_one(p, 1, 7)); /* the ring of another worker still has room */
	assert_true(take_one(p, &worker, &number));
	assert_true(take_one(p, &worker, &number));
	assert_true(send_one(p, 0, PACKET_QUEUE_RING));
	for (uint32_t i = 0; i < PACKET_QUEUE_RING; i++)
		assert_true(take_one(p, &worker, &number));
	assert_int_equal(number, PACKET_QUEUE_RING);
	assert_false(take_one(p, &worker, &number));
	packet_queue_free(p);
}

/* However much one worker sends, the others get their turns. */
static void rings_take_turns(void **)
{
	struct packet_queue *p = make();
	uint32_t of[WORKERS] = {}, number;
	size_t worker = 0;

	for (uint32_t i = 0; i < 100; i++)
		assert_true(send_one(p, 0, i));
	for (uint32_t i = 0; i < 5; i++)
		assert_true(send_one(p, 1, i) && send_one(p, 2, i));
	for (uint32_t i = 0; i < 15; i++) {
		assert_true(take_one(p, &worker, &number));
		assert_int_equal(number, of[worker]++);
	}
	for (size_t i = 0; i < WORKERS; i++)
		assert_int_equal(of[i], 5);
	packet_queue_free(p);
}

#define EACH 20000

struct worker {
	struct packet_queue *packet_queue;
	size_t number;
	pthread_t thread;
};

static void *run(void *arg)
{
	const struct worker *w = arg;

	for (uint32_t i = 0; i < EACH;) {
		if (send_one(w->packet_queue, w->number, i))
			i++;
		else
			sched_yield();
	}
	return NULL;
}

static void threads(void **)
{
	struct worker workers[WORKERS];
	uint32_t of[WORKERS] = {}, number;
	struct packet_queue *p = make();
	size_t from;

	for (size_t i = 0; i < WORKERS; i++) {
		workers[i] = (struct worker){.packet_queue = p, .number = i};
		assert_int_equal(pthread_create(&workers[i].thread, NULL, run, &workers[i]), 0);
	}
	for (uint32_t left = WORKERS * EACH; left > 0;) {
		struct pollfd fd = {.fd = packet_queue_fd(p), .events = POLLIN};
		assert_int_equal(poll(&fd, 1, HANG_MS), 1);
		packet_queue_clear(p);
		for (; take_one(p, &from, &number); left--)
			assert_int_equal(number, of[from]++);
	}
	for (size_t i = 0; i < WORKERS; i++)
		pthread_join(workers[i].thread, NULL);
	packet_queue_free(p);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_sent_comes_in_its_order),
		cmocka_unit_test(the_fd_says_that_there_is_something),
		cmocka_unit_test(a_full_ring_takes_no_more),
		cmocka_unit_test(rings_take_turns),
		cmocka_unit_test(threads),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
