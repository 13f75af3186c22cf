/* SPDX-License-Identifier: BSD-2-Clause */
/* A program written for version 0.2.0. It passes arrays of structs, and takes callbacks. */
#include <poll.h>
#include <stdio.h>

#include "dht.h"

static void print_event(void *seen, const struct dht_hash *hash, enum dht_event_kind kind,
	int error, const struct dht_provider *provider)
{
	printf("event %d %d %02x %d\n", kind, error, hash->bytes[0], provider ? provider->port : 0);
	*(bool *)seen = true;
}

static int watch(struct dht *d, const struct dht_hash *hash)
{
	bool seen = false;
	struct dht_request *r = dht_start_watch(d, hash, print_event, &seen);
	struct pollfd p = {.fd = dht_fd(d), .events = POLLIN};

	while (r && !seen)
		if (poll(&p, 1, dht_timeout_ms(d)) < 0 || dht_process(d) != 0)
			return 1;
	dht_cancel(d, r);
	return !seen;
}

int main(int argc, char **argv)
{
	struct dht_options options = {.servers = argv[argc - 1], .tries = 20};
	struct dht_hash hashes[2] = {{1, {0xaa}}, {2, {0xbb, 0xcc}}};
	struct dht_put_options put = {.ttl_s = 60};
	struct dht_answer *answers;
	uint32_t ttl_s;
	struct dht *d;

	if (dht_open(&d, &options) != 0)
		return 1;
	for (put.port = 80; put.port < 82; put.port++)
		if (dht_put(d, hashes, 2, &put, NULL, &ttl_s) != 0)
			return 1;
	put.port = 81;
	if (dht_drop(d, hashes, 1, &put, NULL) != 0 || dht_get(d, hashes, 2, &answers) != 0)
		return 1;
	printf("%u %zu %zu %d\n", ttl_s, answers[0].provider_count, answers[1].provider_count,
		answers[1].providers[0].port + answers[1].providers[1].port);
	dht_answers_free(answers, 2);
	int status = watch(d, &hashes[0]);
	dht_close(d);
	return status;
}
