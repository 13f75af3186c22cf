/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * verify: a file that is put together from the bytes of several providers, and verified as a
 * whole.
 *
 *     |------ A ------|--- B ---|---------- C ----------|
 *                     ^ each part records its provider, and the hash state at its start
 *
 * A SHA-256 shows whether the whole file is right, but not which part is wrong. So when the
 * complete file is wrong, only the last part is discarded, and its provider is distrusted from that
 * offset on. The next provider continues there. If that gives the same wrong file, or if no other
 * provider delivers, the part before is discarded too, although it may have been right.
 *
 * Bytes that an earlier run has left in the file count as a part without a provider.
 *
 * The bytes go into a file, or to any other sink.
 */
#ifndef DHT_SHARE_DOWNLOAD_VERIFY_H
#define DHT_SHARE_DOWNLOAD_VERIFY_H

#include "base/addr.h"
#include "base/sha256.h"

#define VERIFY_PARTS 16 /* beyond this, all parts are merged into one without a provider */
#define VERIFY_BLAME 64 /* after so many discarded parts, no provider is trusted any more */

/* Where the bytes go. The sink gets them before they are verified. */
struct verify_sink {
	/* Called when a provider reports that the file has `total` bytes. Returns NULL to accept,
	 * or a static reason that continues "reports a file size of 3 MiB, but". */
	const char *(*expect)(void *arg, uint64_t total);
	/* Stores the next bytes, at offset `at`. May block. Returns 0, or -1 with errno. */
	int (*add)(void *arg, uint64_t at, const void *data, size_t len);
	/* Discards everything from offset `at` on. Returns 0, or -1 with errno if it cannot. */
	int (*cut)(void *arg, uint64_t at);
	void *arg;
};

/* The reason that a file sink's expect() returns when the disk is too full. */
extern const char verify_no_room[];

struct verify {
	struct verify_sink sink;
	int fd; /* owned by the caller; -1: the sink is not a file */
	uint8_t sha256[32];
	uint64_t size; /* bytes of the file so far */
	struct sha256_ctx hash;

	struct verify_part {
		struct addr from;
		uint64_t start;
		struct sha256_ctx hash; /* the hash state of all bytes before `start` */
	} parts[VERIFY_PARTS];
	size_t part_count;

	struct {
		struct addr from;
		uint64_t start;
		bool sure; /* it sent the whole file alone, so it is surely at fault */
	} blamed[VERIFY_BLAME];
	size_t blamed_count;
	unsigned taken_back; /* number of parts discarded */
	uint8_t wrong[32];   /* the hash of the last complete but wrong file */
};

/* Starts an empty verify. The sink is copied. */
void verify_init(struct verify *a, const struct verify_sink *sink, const uint8_t sha256[static 32]);

/* Starts a download with a file as its sink, and hashes the bytes that the file already has. `a`
 * must not move afterwards. Returns 0, or -1 with errno. */
int verify_open(struct verify *a, int fd, const uint8_t sha256[static 32]);

/* Whether the first part has no known provider: it is from an earlier run, or from merged parts. */
bool verify_begins_unknown(const struct verify *a);

/* Records that the following bytes come from this provider. */
void verify_begin(struct verify *a, const struct addr *from);

/* Adds bytes to the file. 0, or -1 with errno. */
int verify_add(struct verify *a, const void *data, size_t len);

/* Whether the bytes so far have the expected SHA-256. */
bool verify_is_right(const struct verify *a);

/* Call it when the file is complete but wrong. Discards the suspect part, and distrusts its
 * provider. Returns 0, or -1 with errno. */
int verify_blame(struct verify *a);

/* Discards the parts that reach beyond offset `at`, without distrusting any provider. Returns 0, or
 * -1 with errno. */
int verify_rewind(struct verify *a, uint64_t at);

/* Whether the provider may be asked for the bytes from the current size on. */
bool verify_trusts(const struct verify *a, const struct addr *provider);

/* Whether some distrusted provider may be innocent, because another's bytes may have been wrong. */
bool verify_doubts_blame(const struct verify *a);

/* Call it when no trusted provider delivers. Discards one more part, so that providers that were
 * distrusted at a later offset may be asked again. Returns false if that cannot help. */
bool verify_step_back(struct verify *a);

#endif
