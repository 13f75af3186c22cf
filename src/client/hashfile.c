/* SPDX-License-Identifier: BSD-2-Clause */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sha256.h"
#include "client/dht.h"

#define READ_LEN ((size_t)256 * 1024)

/* read(), retried on EINTR. Returns the number of bytes, 0 at the end, or -1 with errno set. */
static ssize_t read_some(int fd, uint8_t *to, size_t size)
{
	ssize_t n;

	do
		n = read(fd, to, size);
	while (n < 0 && errno == EINTR);
	return n;
}

int dht_hash_fd(int fd, struct dht_hash *out)
{
	struct sha256_ctx state;
	uint8_t *buffer = malloc(READ_LEN);
	ssize_t n;

	if (!buffer)
		return DHT_ERR_MEMORY;
	sha256_init(&state);
	while ((n = read_some(fd, buffer, READ_LEN)) > 0)
		sha256_update(&state, (size_t)n, buffer);
	int saved = errno;
	free(buffer);
	errno = saved;
	if (n < 0)
		return DHT_ERR_SYSTEM;
	*out = (struct dht_hash){.len = SHA256_DIGEST_SIZE};
	sha256_result(&state, out->bytes);
	return 0;
}
