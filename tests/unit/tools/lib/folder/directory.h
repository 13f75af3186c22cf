/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * directory: takes the place of libdht in the tests of src/tools/lib/folder. It is a directory in
 * memory, and answers in dht_process().
 */
#ifndef DHT_TESTS_UNIT_FOLDER_DIRECTORY_H
#define DHT_TESTS_UNIT_FOLDER_DIRECTORY_H

#include <stddef.h>
#include <stdint.h>

#include "client/dht.h"

struct change {
	struct dht_hash hash;
	bool drop;
};

struct dht_keep {
	struct dht *dht;
	dht_keep_callback *callback;
	void *arg;
};

struct dht {
	uint8_t status; /* that it gives to all changes */
	int error;
	struct dht_keep set;    /* there is only one */
	struct change *changes; /* not carried out yet */
	size_t pending;
	struct dht_hash *records; /* in no order */
	size_t count;
	size_t puts, drops;
	int event_fd;
};

void directory_open(struct dht *d);
void directory_close(struct dht *d);

/* Whether the directory has the SHA-256 of this text. */
bool directory_has(const struct dht *d, const char *text);

void sha256_of(const char *text, uint8_t sha256[static 32]);

#endif
