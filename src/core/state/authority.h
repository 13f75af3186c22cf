/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * authority: whether this server may answer a read from its own table, or has to ask other servers.
 * authority.c explains the rules. Any thread may call these functions; they take no lock.
 */
#ifndef DHT_CORE_STATE_AUTHORITY_H
#define DHT_CORE_STATE_AUTHORITY_H

#include "core/member/parts.h"
#include "core/member/view.h"

/* Whether the providers that the table has of a hash are all of them: the copy of the partition is
 * complete, and not overflowed. */
bool authority_knows_hits(const struct parts *p, uint32_t partition);

/* Whether a miss in the table means something: the copy of the partition is complete, and was
 * compared with every other server in sight. */
bool authority_knows_misses(const struct parts *p, uint32_t partition);

/* authority_knows_hits(), and this server owns the partition. */
bool authority_has_all(const struct parts *p, const struct view *v, uint32_t partition);

/* How many complete owners must report a miss before a client is told that nobody has a hash. */
uint32_t authority_misses_needed(const struct view *v, uint32_t partition);

/* Whether a miss in this owner's table counts as one of authority_misses_needed(). */
bool authority_may_deny(const struct parts *p, const struct view *v, uint32_t partition);

/* Whether a miss in this server's table is enough by itself to answer that nobody has the hash. */
bool authority_denies_alone(const struct parts *p, const struct view *v, uint32_t partition);

/* Which answers this server may give from its table alone. */
enum sure {
	SURE_OF_NOTHING, /* none: it must ask other servers */
	SURE_OF_SOME,    /* a sample of the providers; it may lack others */
	SURE_OF_HITS,    /* all providers of a hash, if the table has at least one */
	SURE_OF_ALL,     /* also that a hash has no provider */
};

/* Call this before reading the table. v is NULL on a server that is alone (lane_view()). */
enum sure authority_sure(const struct parts *p, const struct view *v, uint32_t partition);

/* Call this after reading the table: true if the result may go to the client. `before` is what
 * authority_sure() returned, `total` the number of providers in the table, and `enough` the number
 * that fills the reply. */
bool authority_still_sure(const struct parts *p, const struct view *v, uint32_t partition,
	enum sure before, uint32_t total, size_t enough);

#endif
