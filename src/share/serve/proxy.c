/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/proxy.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "folder/sha256_lanes.h"
#include "share/peers/sources.h"
#include "share/peers/table_request.h"
#include "sys/clock.h"

#define BLOCK      ((uint64_t)256 << 10) /* for bytes that cannot be verified alone */
#define PIECE_MAX  ((uint64_t)32 << 20)  /* a table with larger pieces is not used */
#define WAIT_MS    100
#define UNFIT_MAX  8 /* blocks that may be wrong before the response is given up */
#define SUSPECT_MS 60000
#define CUT_MS     3600000 /* how long a response that was cut short is remembered */
#define CUTS_MAX   256     /* so many files; a new one replaces the oldest */
#define SPOILED    0       /* a basis that no response has */

/* The client has its status already, so it cannot be told to retry. */
static const struct sources_limits limits = {.full_ms = 30000};

/* The files of which a client may hold a beginning that nothing has proved. They outlast a reload.
 */
static struct cut {
	uint8_t sha256[32];
	uint64_t basis; /* as in struct proxy; SPOILED: the beginning may be wrong */
	uint64_t until_ms;
} cuts[CUTS_MAX];
static pthread_mutex_t cuts_lock = PTHREAD_MUTEX_INITIALIZER;

enum check {
	CHECK_NOTHING,
	CHECK_AT_END, /* the hash of all blocks, before the last is sent */
	CHECK_WHOLE,  /* the file is one block */
	CHECK_PIECES, /* each block is a piece */
};

enum phase {
	PHASE_TABLE,
	PHASE_LOADING, /* it fills the block */
	PHASE_SENDING, /* the client takes the block */
	PHASE_FAILED,
};

struct proxy {
	struct lookup *lookup;
	_Atomic(uint64_t) *loaded;
	uint8_t sha256[32];
	struct lookup_answer found; /* those that report `size` */
	uint64_t size;
	uint64_t wanted, end; /* the bytes that the client has yet to get */
	bool wants_rest;      /* of the file, so they are verified */
	enum phase phase;
	enum check check;
	uint64_t basis; /* a checksum of what the blocks are checked against: size and table */
	bool resumes, has_sent;

	struct table_request *table; /* NULL: there is none */
	size_t table_next;           /* the index in `found` of the next to ask for one */
	unsigned table_tries, unfit;
	unsigned doubted;       /* a bit for each of `found` whose piece did not fit the table */
	struct sha256_ctx hash; /* for CHECK_AT_END */

	struct sources sources;
	struct peer_pool pool;
	struct peer_request request;
	struct provider *source; /* of the request; NULL: there is none */
	size_t partly;           /* so many of the bytes that it offers next have been taken */
	uint64_t retry_ms;       /* no request starts before this */
	unsigned senders; /* a bit for each of `found` that has sent bytes not verified yet */

	uint8_t *block;
	uint64_t block_size;
	uint64_t first, next; /* the offsets of the block, and of the next byte to arrive */
};

static bool has_right_hash(const struct sha256_ctx *hash, const uint8_t sha256[static 32])
{
	uint8_t digest[32];

	sha256_result(hash, digest);
	return memcmp(digest, sha256, sizeof(digest)) == 0;
}

static void bar_all(const struct proxy *p, unsigned bits)
{
	for (size_t i = 0; i < p->found.count; i++)
		if (bits >> i & 1)
			lookup_bar(p->lookup,
				&(struct peer_error){p->found.providers[i], PEER_ERR_LIED, 0},
				p->sha256, SUSPECT_MS);
}

static unsigned bit_of(const struct proxy *p, const struct addr *provider)
{
	unsigned bit = 0;

	for (size_t i = 0; i < p->found.count; i++)
		bit |= (unsigned)addr_equal(&p->found.providers[i], provider) << i;
	return bit;
}

/* ---- Responses that were cut short ---- */

/* Returns the file's entry, or else the oldest. The caller holds cuts_lock. */
static struct cut *find_cut(const uint8_t sha256[static 32], bool *is_known)
{
	struct cut *oldest = cuts;

	for (struct cut *c = cuts; c < cuts + CUTS_MAX; c++) {
		*is_known = memcmp(c->sha256, sha256, 32) == 0 && clock_ms() < c->until_ms;
		if (*is_known)
			return c;
		oldest = c->until_ms < oldest->until_ms ? c : oldest;
	}
	return oldest;
}

/* Of two bases one is false, and it is not known which client has which. */
static void note_cut(const struct proxy *p, uint64_t basis)
{
	bool is_known;

	pthread_mutex_lock(&cuts_lock);
	struct cut *c = find_cut(p->sha256, &is_known);
	c->basis = is_known && c->basis != basis ? SPOILED : basis;
	c->until_ms = clock_ms() + CUT_MS;
	memcpy(c->sha256, p->sha256, 32);
	pthread_mutex_unlock(&cuts_lock);
}

/* Returns the basis of the file's cut responses, or `otherwise` if there were none. */
static uint64_t basis_of_cut(const struct proxy *p, uint64_t otherwise)
{
	bool is_known;

	pthread_mutex_lock(&cuts_lock);
	const struct cut *c = find_cut(p->sha256, &is_known);
	uint64_t basis = is_known ? c->basis : otherwise;
	pthread_mutex_unlock(&cuts_lock);
	return basis;
}

static void end_response(struct proxy *p)
{
	if (p->has_sent && p->wants_rest && p->wanted < p->end && p->check != CHECK_WHOLE)
		note_cut(p, p->basis);
	p->has_sent = false;
	p->phase = PHASE_FAILED;
}

/* ---- Choosing how to verify ---- */

static void begin_loading(struct proxy *p, enum check check, uint64_t block_size)
{
	bool is_aligned = check == CHECK_WHOLE || check == CHECK_PIECES;

	p->check = check;
	p->block_size = block_size;
	p->first = p->next = is_aligned ? p->wanted - p->wanted % block_size : p->wanted;
	p->block = malloc(block_size);
	p->phase = p->block ? PHASE_LOADING : PHASE_FAILED;
	sha256_init(&p->hash);
	p->basis = p->size;
	if (check == CHECK_PIECES)
		p->basis ^= checksum64(p->table->table.values, 32 * (p->size / block_size));
}

/* Returns false if no provider is left to ask. */
static bool ask_for_table(struct proxy *p)
{
	while (p->table_next < p->found.count && !p->found.has_table[p->table_next])
		p->table_next++;
	if (p->table_next == p->found.count || p->table_tries++ == TABLE_REQUEST_TRIES ||
		!(p->table = malloc(sizeof(*p->table))))
		return false;
	table_request_start(p->table, &p->pool, &p->found.providers[p->table_next++], p->sha256);
	return true;
}

static void choose_check(struct proxy *p)
{
	if (p->table && peer_request_is_running(&p->table->request)) {
		peer_pool_run(&p->pool, WAIT_MS);
	} else if (p->table) {
		if (table_request_end(p->table, p->size) && p->table->table.piece <= PIECE_MAX) {
			begin_loading(p, CHECK_PIECES, p->table->table.piece);
			return;
		}
		free(p->table);
		p->table = NULL;
	} else if (!p->wants_rest) {
		begin_loading(p, CHECK_NOTHING, BLOCK);
	} else if (p->size <= PROXY_WHOLE_MAX) {
		begin_loading(p, CHECK_WHOLE, p->size);
	} else if (ask_for_table(p)) {
		return;
	} else if (p->resumes && p->unfit > 0) {
		end_response(p); /* somebody lies, and nothing is left to tell who */
	} else {
		begin_loading(p, p->resumes ? CHECK_NOTHING : CHECK_AT_END, BLOCK);
	}
}

/* Only pieces that do not fit the table are to be had, so its author is the suspect. */
static void drop_table(struct proxy *p)
{
	bar_all(p, bit_of(p, &p->found.providers[p->table_next - 1]));
	if (p->has_sent) {
		end_response(p);
		return;
	}
	free(p->table);
	free(p->block);
	p->table = NULL;
	p->block = NULL;
	p->doubted = p->senders = 0;
	sources_init(&p->sources, &limits);
	p->phase = PHASE_TABLE;
}

/* ---- Loading a block ---- */

static uint64_t block_end(const struct proxy *p)
{
	return p->end - p->first < p->block_size ? p->end : p->first + p->block_size;
}

/* libcurl's portions do not end where a block does. It offers a portion again as a whole, so the
 * part that was taken the first time is left out. */
static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct proxy *p = arg;
	size_t done = p->partly < len ? p->partly : len, room = (size_t)(block_end(p) - p->next);
	size_t n = len - done < room ? len - done : room;

	if (!p->request.head.proves)
		return PEER_STOP;
	memcpy(p->block + (p->next - p->first), (const uint8_t *)data + done, n);
	p->next += n;
	*p->loaded += n;
	p->senders |= n > 0 ? bit_of(p, &p->source->at) : 0;
	p->partly = done + n == len ? p->partly - done : done + n;
	return done + n == len ? PEER_TAKEN : PEER_NO_ROOM;
}

static void end_request(struct proxy *p, const struct peer_error *why)
{
	peer_request_fini(&p->request);
	sources_end(&p->sources, p->source, ASKED_FAILED, why);
	p->source = NULL;
}

/* A provider that has sent some gets another turn in the next round: it closes the connection if
 * the client pauses for long. */
static void ask_provider(struct proxy *p)
{
	const struct sources_step step = sources_next(&p->sources, p->next, clock_ms());

	if (step.verb == SOURCES_LOOK_UP) {
		sources_found(&p->sources, &p->found, 0);
	} else if (step.verb == SOURCES_WAIT) {
		p->retry_ms = clock_ms() + step.pause_ms;
	} else if (step.verb != SOURCES_ASK && p->doubted) {
		drop_table(p);
	} else if (step.verb != SOURCES_ASK) {
		end_response(p);
	} else if (lookup_is_barred(p->lookup, &step.source->at, p->sha256) ||
		   (p->doubted & bit_of(p, &step.source->at))) {
		sources_distrust(&p->sources, step.source);
	} else {
		p->source = step.source;
		p->partly = 0;
		sources_begin(&p->sources, p->source);
		peer_request_start(&p->request, &p->pool,
			&(struct peer_ask){.to = p->source->at,
				.sha256 = p->sha256,
				.first = p->next,
				.end = p->end,
				.size = p->size,
				.least_rate = PEER_SLOW_RATE,
				.is_bulky = true,
				.take = take_bytes,
				.arg = p});
	}
}

/* The last piece is empty if the file ends where a piece does. */
static bool piece_fits(const struct proxy *p)
{
	const struct piece_table *table = &p->table->table;
	size_t piece = (size_t)(p->first / table->piece);
	struct sha256_ctx hash;

	piece_table_start(table, piece, &hash);
	sha256_add(&hash, (size_t)(p->next - p->first), p->block);
	return piece_table_fits(table, piece, &hash, p->sha256) &&
	       (p->next < p->size || has_right_hash(&hash, p->sha256));
}

static bool block_is_right(struct proxy *p)
{
	if (p->check == CHECK_NOTHING)
		return true;
	if (p->check == CHECK_PIECES)
		return piece_fits(p);
	sha256_add(&p->hash, (size_t)(p->next - p->first), p->block);
	return p->next < p->size || has_right_hash(&p->hash, p->sha256);
}

/* Of several senders of a block that can be loaded again, none is blamed yet. Nor is the sender of
 * a piece, until the table is proved. */
static void reject_block(struct proxy *p)
{
	bool is_final = p->check == CHECK_AT_END || ++p->unfit == UNFIT_MAX;
	bool has_one_sender = (p->senders & (p->senders - 1)) == 0;

	if (has_one_sender && p->check == CHECK_PIECES)
		p->doubted |= p->senders;
	if (is_final || (has_one_sender && p->check != CHECK_PIECES))
		bar_all(p, p->senders);
	if (p->check == CHECK_AT_END)
		note_cut(p, SPOILED);
	if (p->source)
		end_request(p, NULL);
	sources_rewound(&p->sources);
	sha256_init(&p->hash);
	p->senders = 0;
	p->next = p->first;
	if (is_final)
		end_response(p);
}

/* The rest of a file proves a table, and so a beginning that has fitted this same table. */
static void accept_block(struct proxy *p)
{
	p->phase = PHASE_SENDING;
	if (p->next == p->size)
		bar_all(p, p->doubted);
	if (p->resumes && basis_of_cut(p, p->basis) != p->basis) {
		note_cut(p, SPOILED);
		end_response(p);
	}
}

/* Works for up to WAIT_MS. */
static void load_block(struct proxy *p)
{
	if (p->source && !peer_request_is_running(&p->request)) {
		const struct peer_error why = peer_request_error(&p->request);
		end_request(p, &why);
	} else if (p->source) {
		peer_pool_run(&p->pool, WAIT_MS);
	} else if (clock_ms() < p->retry_ms) {
		poll(NULL, 0, WAIT_MS);
	} else {
		ask_provider(p);
	}
	if (p->phase != PHASE_LOADING || p->next < block_end(p))
		return;
	if (block_is_right(p))
		accept_block(p);
	else
		reject_block(p);
}

/* ---- The client's side ---- */

/* The calls are sequential, so it needs no offset. */
static ssize_t stream_read(void *arg, uint64_t, void *buffer, size_t max)
{
	struct proxy *p = arg;

	if (p->phase == PHASE_FAILED || p->wanted == p->end)
		return -1;
	if (p->phase == PHASE_TABLE)
		choose_check(p);
	else if (p->phase == PHASE_LOADING)
		load_block(p);
	if (p->phase != PHASE_SENDING)
		return 0;
	size_t n = p->next - p->wanted < max ? (size_t)(p->next - p->wanted) : max;
	memcpy(buffer, p->block + (p->wanted - p->first), n);
	p->wanted += n;
	p->has_sent = true;
	if (p->wanted == p->next) {
		p->first = p->next;
		p->senders = p->check == CHECK_AT_END ? p->senders : 0;
		p->phase = PHASE_LOADING;
	}
	return (ssize_t)n;
}

static void stream_close(void *arg)
{
	struct proxy *p = arg;

	end_response(p);
	if (p->table)
		peer_request_fini(&p->table->request);
	peer_request_fini(&p->request);
	peer_pool_fini(&p->pool);
	free(p->table);
	free(p->block);
	free(p);
}

/* Takes the providers that report the same size as the first. An empty response would have no last
 * bytes to hold back, so that size is checked here. */
static void take_providers(struct proxy *p, const struct lookup_answer *found)
{
	struct lookup_answer *own = &p->found;
	struct sha256_ctx nothing;

	sha256_init(&nothing);
	bool is_empty = has_right_hash(&nothing, p->sha256);
	for (size_t i = 0; i < found->count; i++) {
		uint64_t size = found->sizes[i];

		if (size == UINT64_MAX || (size == 0) != is_empty ||
			(own->count > 0 && size != p->size))
			continue;
		own->sizes[own->count] = p->size = size;
		own->has_table[own->count] = found->has_table[i];
		own->is_near[own->count] = found->is_near[i];
		own->providers[own->count++] = found->providers[i];
	}
}

static bool is_open_ended(const char *range)
{
	return range && *range && range[strlen(range) - 1] == '-';
}

const char *proxy_open(const struct proxy_job *job, struct http_stream *stream, uint64_t *size)
{
	struct proxy *p = calloc(1, sizeof(*p));
	const char *why_not = NULL;

	if (!p)
		return "Out of memory.\n";
	p->lookup = job->lookup;
	p->loaded = job->loaded;
	p->pool.is_for_guest = job->is_for_guest;
	memcpy(p->sha256, job->sha256, sizeof(p->sha256));
	take_providers(p, job->found);
	struct range part = http_part(job->request, job->etag, p->size);
	p->wanted = part.first;
	p->end = part.first + part.length;
	p->wants_rest = part.length == p->size || is_open_ended(http_header(job->request, "Range"));
	p->resumes = p->wants_rest && p->wanted > 0;
	if (p->found.count == 0)
		why_not = "No machine that has this file reports its size.\n";
	else if (p->wanted > 0 && p->end == p->size && basis_of_cut(p, p->size) == SPOILED)
		why_not = "A download of this file may have had wrong bytes. Begin it anew.\n";
	if (why_not) {
		free(p);
		return why_not;
	}
	sources_init(&p->sources, &limits);
	*stream = (struct http_stream){stream_read, stream_close, p};
	*size = p->size;
	return NULL;
}
