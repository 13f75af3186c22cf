/* SPDX-License-Identifier: BSD-2-Clause */
/* announce: the code that dht put and dht drop have in common. It holds the hashes and the
 * provider's addresses, sends the requests, and prints the outcome for each hash. */
#ifndef DHT_TOOLS_DHT_ANNOUNCE_H
#define DHT_TOOLS_DHT_ANNOUNCE_H

#include "session/input.h"
#include "session/session.h"

struct announce_args {
	struct input_args input;
	struct opt_texts ips;
	uint32_t port;
	uint32_t ttl_s; /* put only */
	bool keep;      /* put only */
	bool withdraw;  /* put only */
};

/* The options that both commands have besides input_options. */
extern const struct opt announce_options[];

#define ANNOUNCE_OUTCOMES 6
#define ANNOUNCE_COLUMNS  6

/* How many hashes have each status. */
struct announce_tally {
	size_t of[ANNOUNCE_OUTCOMES];
	size_t count;
};

/* The state of a put or drop command. The hashes come in batches (input.h). */
struct announce {
	struct input input;
	uint8_t *statuses; /* enum dht_status of each hash: the worst of all addresses */
	size_t room;       /* the capacity of statuses: two for each hash */
	/* the provider's addresses; if ip_count is 0, the one that the server sees */
	uint8_t (*ips)[16];
	size_t ip_count;
	struct dht_answer *before;      /* drop: each hash's providers beforehand; or NULL */
	struct dht_put_options options; /* options.ip is the address that is being announced */
	uint32_t granted_ttl_s;
	int error;        /* the first error of libdht in this batch */
	const char *done; /* what the output calls DHT_STORED */
	bool heard;       /* a server has answered, so a later timeout is not fatal */

	/* The output, over all batches. */
	bool showing;
	bool brief; /* the table omits the hashes that have succeeded */
	struct column columns[ANNOUNCE_COLUMNS];
	struct renderer renderer;
	struct announce_tally tally;
	size_t withdrawn; /* hashes withdrawn by lines of the form -HASH */
	size_t not_there; /* withdrawn hashes that had not been announced */
	/* the port that the first such hash was announced with instead; 0: none */
	uint16_t other_port;
};

/* Reads the first batch of hashes, which may be empty, and opens the connection. Returns 0, or the
 * exit status of the error. The caller has to call announce_fini() in both cases. */
int announce_init(struct announce *a, const struct invocation *v, const char *done);

/* Allocates the statuses for the batch, before it is sent. Returns false and sets f when out of
 * memory. */
bool announce_prepare(struct announce *a, struct fault *f);

/* Adds an output row for a file of --dir that was announced, with its hash and status. Returns 0,
 * or the exit status of the error in f. */
int announce_add(struct announce *a, const struct dht_hash *hash, const char *file, uint8_t status,
	struct fault *f);

/* Checks that a server answers. Returns 0, or the exit status of the error. */
int announce_ping(struct session *s);

/* Looks up the batch, so that announce_show() can tell which hashes had not been announced. */
void announce_look(struct announce *a, struct session *s);

/* Announces or withdraws the batch, once for each provider address, with a progress bar. */
void announce_send(struct announce *a, struct session *s, bool withdraws);

/* Writes libdht's options for each provider address, and returns their number. */
size_t announce_places(const struct announce *a, struct dht_put_options out[static OPTS_TEXTS_MAX]);

/* Prints a row for each hash of the batch. A table longer than a screen omits the hashes that have
 * succeeded. Returns false if the command cannot continue, because the output has failed or no
 * server has ever answered. */
bool announce_show(struct announce *a, struct session *s);

/* Finishes the output. JSON gets the provider's addresses, and the granted TTL if with_ttl is set.
 * Failures are summed up on standard error. Returns the exit status. */
int announce_end(struct announce *a, struct session *s, bool with_ttl);

void announce_count(struct announce_tally *t, const uint8_t *statuses, size_t count);

/* How many hashes a server has stored, if only below the quorum. */
size_t announce_kept(const struct announce_tally *t);

/* Returns the exit status for all hashes together. It is EXIT_NO_ANSWER (6) if all are stored, but
 * some on fewer servers than the quorum. */
int announce_status(const struct announce_tally *t);

void announce_fini(struct announce *a);

#endif
