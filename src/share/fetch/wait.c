/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/wait.h"

#include <poll.h>
#include <string.h>

#include "sys/clock.h"
#include "tools/common/waiting.h"
#include "tools/dht/connect.h"

#define TURN_MS 5000 /* polling interval, when there are too many hashes to watch */

static uint64_t less(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

bool wait_may_help(const struct fault *f)
{
	static const char *const codes[] = {"nobody", "notNear", "noProvider", "undelivered"};

	for (size_t i = 0; f->status != 0 && i < sizeof(codes) / sizeof(codes[0]); i++)
		if (strcmp(f->code, codes[i]) == 0)
			return true;
	return false;
}

bool wait_more(
	struct fetch_wait *a, const struct dht_hash *hashes, size_t missing, uint64_t idle_ms)
{
	struct session *s = a->fetch->session;

	a->left_ms -= less(a->left_ms, idle_ms);
	if (a->left_ms == 0 || (!s->dht && connect_open(s) != 0))
		return false;
	uint64_t end_ms = clock_ms() + a->left_ms;
	waiting_start("until somebody has %s", missing > 1 ? "the files" : "the file");
	if (a->was_told && idle_ms > 0)
		poll(NULL, 0, (int)less(a->left_ms, WAIT_PAUSE_MS));
	uint64_t wait_ms = less(
		(uint64_t)clock_left_ms(end_ms), missing > WAIT_HASHES ? TURN_MS : UINT64_MAX);
	int err = wait_ms == 0 ? DHT_ERR_TIMEOUT
	                       : dht_want(s->dht, hashes, less(missing, WAIT_HASHES),
					 (uint32_t)wait_ms, NULL, NULL);
	waiting_end();
	a->left_ms = end_ms - less(end_ms, clock_ms());
	/* Go on even after an error from the directory: the next attempt will report it. */
	a->was_told = true;
	lookup_forget(a->fetch->download.lookup);
	return err == 0 || a->left_ms > 0 || missing > WAIT_HASHES;
}

int wait_fetch(struct fetch_wait *a, const struct dht_hash *hash, const char *to, const char *url)
{
	struct fault *f = &a->fetch->session->console.fault;

	a->was_told = false;
	for (;;) {
		uint64_t begun_ms = clock_ms();
		bool is_last = a->left_ms == 0;

		if (fetch_file(a->fetch, hash, to, is_last ? url : NULL) == 0 || is_last)
			return f->status;
		if (url && a->fetch->unanswered)
			a->left_ms = 0;
		else if (!wait_may_help(f))
			return f->status;
		*f = (struct fault){0};
		if (!wait_more(a, hash, 1, clock_ms() - begun_ms + 1) && f->status != 0)
			return f->status;
	}
}
