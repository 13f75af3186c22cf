/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * renew: keeps hashes announced as dht share does, but without their files.
 *
 *     renew SERVERS HASHES TTL_SECONDS
 *
 * It runs until it is killed.
 */
#include "config.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/dht.h"

static int add_hashes(struct dht_keep *set, uint64_t count)
{
	struct dht_hash hash = {.len = 32};
	int err = 0;

	for (uint64_t i = 0; err == 0 && i < count; i++) {
		memcpy(hash.bytes, &i, sizeof(i));
		err = dht_keep_add(set, &hash, 1);
	}
	return err;
}

int main(int argc, char **argv)
{
	struct dht_keep *set;
	struct dht *dht;

	if (argc != 4) {
		fprintf(stderr, "usage: renew SERVERS HASHES TTL_SECONDS\n");
		return 2;
	}
	const struct dht_put_options place = {
		.port = 8480, .ttl_s = (uint32_t)strtoul(argv[3], NULL, 10)};
	int err = dht_open(&dht, &(struct dht_options){.servers = argv[1]});
	if (err == 0)
		err = dht_keep_open(dht, &place, 1, &set);
	if (err == 0) {
		dht_keep_spread(set);
		err = add_hashes(set, strtoull(argv[2], NULL, 10));
	}
	while (err == 0) {
		poll(&(struct pollfd){.fd = dht_fd(dht), .events = POLLIN}, 1, dht_timeout_ms(dht));
		err = dht_process(dht);
	}
	fprintf(stderr, "renew: %s\n", dht_strerror(err));
	return 1;
}
