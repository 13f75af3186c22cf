/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * verify: a file that is put together from the bytes of several providers. It decides what is
 * downloaded again when some of them are wrong.
 *
 *     |------ A ------|--- B ---|---------- C ----------|     each part records its provider
 *
 * With a table of pieces (pieces.h), only a bad piece is downloaded again. For a file on the disk,
 * this repair waits until the download has ended, so that the line behind this machine does not
 * stall. If no provider has a piece that matches, the table itself is assumed to be wrong. It is
 * dropped, and the file is cut at the first byte that was replaced because of it.
 *
 * Without a table, the hash shows whether the whole file is right, but not which part is wrong. So
 * when the complete file is wrong, only the last part is discarded, and its provider is distrusted
 * from that offset on. The next provider continues there. If that gives the same wrong file, or if
 * no other provider delivers, the part before is discarded too, although it may have been right.
 *
 * Bytes that an earlier run has left in the file count as a part without a provider.
 */
#ifndef DHT_SHARE_DOWNLOAD_VERIFY_H
#define DHT_SHARE_DOWNLOAD_VERIFY_H

#include "base/addr.h"
#include "share/download/pieces.h"

#define VERIFY_PARTS 16 /* beyond this, all parts are merged into one without a provider */
#define VERIFY_BLAME 64 /* after this many discarded parts, no provider is trusted any more */
/* With this many bad pieces, the repair does not wait for the end of the download. A provider that
 * has sent this many is dropped. */
#define VERIFY_BAD 4

/* Callbacks to the owner of the file. Each may be NULL. */
struct verify_owner {
	/* Called when a provider reports that the file has `total` bytes. Returns NULL to accept,
	 * or a static reason that continues "reports a file size of 3 MiB, but". Without it, a size
	 * is accepted if the disk has room for it. */
	const char *(*expect)(void *arg, uint64_t total);
	/* Called once, when the file's ring is full and only its client can make room. */
	void (*is_full)(void *arg);
	/* Whether another program has written to the file since the last call. All of it is then
	 * verified again. */
	bool (*was_touched)(void *arg);
	void *arg;
};

/* Downloads a bad piece again, and stores it with verify_rewrite(). source: the machine that sent
 * the bad piece. Returns 1 if a provider had a matching piece, and sets *by to that provider.
 * Returns 0 if none had, and the table is to be dropped, or -1 with errno. */
typedef int verify_repair(void *arg, size_t piece, const struct addr *source, struct addr *by);

/* The reason that verify_expect() returns when the disk is too full. */
extern const char verify_no_room[];

struct verify {
	struct verify_owner owner;
	struct partial *file;
	struct pieces *pieces;
	uint8_t sha256[32];
	uint64_t size; /* bytes of the file so far */

	struct verify_part {
		struct addr from;
		uint64_t start;
	} parts[VERIFY_PARTS];
	size_t part_count;

	struct {
		struct addr from;
		uint64_t start;
		bool sure; /* it sent the whole file alone, so it is surely at fault */
	} blamed[VERIFY_BLAME];
	size_t blamed_count;
	bool was_full;
	unsigned taken_back; /* number of parts discarded */
	uint8_t wrong[32];   /* the hash of the last complete but wrong file */

	verify_repair *repair; /* the caller sets it before verify_use_table() */
	void *repair_arg;
	unsigned table_tries;   /* the caller's count of requests for a table */
	struct addr author;     /* the provider that sent the table */
	uint64_t replaced_from; /* the first byte that a repair has changed; UINT64_MAX: none */
	unsigned repaired;      /* number of pieces that were repaired */
	unsigned damaged;       /* how many of them the last part's provider had sent */
};

enum verify_result {
	VERIFY_OK,
	VERIFY_RESUME,  /* bytes were discarded: ask again, from v->size on */
	VERIFY_DAMAGED, /* the provider sends bad pieces: ask another */
	VERIFY_BROKEN,  /* errno says why */
};

/* Starts to verify a file, with the bytes that it has already. Borrows the file, and copies owner.
 * Returns false if out of memory. Call verify_fini() either way; `parts` stays valid after it. */
bool verify_init(struct verify *v, struct partial *file, const struct verify_owner *owner,
	const uint8_t sha256[static 32]);
void verify_fini(struct verify *v);

/* Uses this table, which is copied. Returns false if it does not suit the file. */
bool verify_use_table(struct verify *v, const struct piece_table *table, const struct addr *author);

/* Whether there is a table, and the file has the size that it says. */
bool verify_is_complete(const struct verify *v);

/* Returns NULL, or why a file of this size is refused (verify_owner.expect). */
const char *verify_expect(const struct verify *v, uint64_t total);

/* Whether this is the placeholder address of a part that has no known provider. */
bool verify_is_nobody(const struct addr *from);

/* Whether the first part has no known provider: it is from an earlier run, or from merged parts. */
bool verify_begins_unknown(const struct verify *v);

/* Records that the following bytes come from this provider. */
void verify_begin(struct verify *v, const struct addr *from);

/* Adds bytes to the file. Blocks while its ring is full, and while pieces are repaired. */
[[nodiscard]] enum verify_result verify_add(struct verify *v, const void *data, size_t len);

/* Replaces bytes of a bad piece. Returns 0, or -1 with errno. */
int verify_rewrite(struct verify *v, uint64_t at, const void *data, size_t len);

/* Call it when a provider has sent all that it has. Waits for the hashing, and repairs the bad
 * pieces. After VERIFY_OK the file is right, or else has no table. */
[[nodiscard]] enum verify_result verify_settle(struct verify *v);

/* Whether the bytes so far have the expected SHA-256. Waits for the hashing. */
[[nodiscard]] bool verify_is_right(struct verify *v);

/* Call it when the file is complete but wrong. Discards the suspect part, and distrusts its
 * provider. Returns 0, or -1 with errno. */
int verify_blame(struct verify *v);

/* Discards the parts that reach beyond offset `at`, without distrusting any provider. Returns 0, or
 * -1 with errno. */
int verify_rewind(struct verify *v, uint64_t at);

/* Whether the provider may be asked for the bytes from the current size on. */
bool verify_trusts(const struct verify *v, const struct addr *provider);

/* Whether some distrusted provider may be innocent, because another's bytes may have been wrong. */
bool verify_doubts_blame(const struct verify *v);

/* Call it when no trusted provider delivers. Discards one more part, so that providers that were
 * distrusted at a later offset may be asked again. Returns false if that cannot help. */
bool verify_step_back(struct verify *v);

#endif
