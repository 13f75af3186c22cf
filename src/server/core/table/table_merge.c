/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/table_impl.h"

#include "base/err.h"

/* One call of table_merge(). */
struct merge {
	struct table *t;
	struct partition *part;
	struct shelf *s;
	struct shelf_key key;
	struct element new; /* the incoming record; resolve() turns it into what is written */
	uint64_t h;         /* the field h of struct table_key */
	uint32_t now;       /* the current time, in ticks */
	bool over;          /* the incoming record has expired */
	enum table_origin origin;
	bool wrote, little, hash_full, source_full;
	struct table_filling *filling; /* NULL unless the record is being loaded from the disk */
};

/* How many records and hashes a loading thread reserves from the shared counters at once. */
#define AHEAD 256

/* A hash with this many tombstones refuses withdrawals of providers that it does not have. */
#define TOMBSTONES_HERE 65535

/* During a network split, each owner may fill a hash with different providers. So that all can be
 * merged later, copies from other servers may fill it to this multiple of
 * max_providers_per_hash. */
#define COPIES_TIMES 4

static bool take_record(const struct merge *m)
{
	struct table_filling *f = m->filling;
	struct budget *records = &m->t->records;

	/* Reserve in batches only if the number of records is not limited. Under a limit, one
	 * thread's unused reservation could make another thread's record fail. */
	if (f && f->records == 0 && !budget_is_limited(records) && budget_take(records, AHEAD))
		f->records = AHEAD;
	if (!f || f->records == 0)
		return budget_take(records, 1);
	f->records--;
	return true;
}

static void count_hash(const struct merge *m)
{
	struct table_filling *f = m->filling;

	if (f && f->hashes) {
		f->hashes--;
		return;
	}
	if (f)
		f->hashes = AHEAD - 1;
	atomic_fetch_add_explicit(&m->t->hashes, f ? AHEAD : 1, memory_order_relaxed);
}

static bool withdrawn(const struct element *p)
{
	return version_is_withdrawal(p->version);
}

/* The result of a merge when the table has nothing for this provider. */
static enum table_change resolve_unknown(const struct merge *m)
{
	if (m->over)
		return TABLE_UNCHANGED;
	return withdrawn(&m->new) ? TABLE_BURIED : TABLE_APPEARED;
}

/* Returns the tick until which another server could still send the copy p, or an older copy that p
 * replaced. */
static uint32_t last_return(const struct merge *m, const struct element *p)
{
	uint32_t grave = version_is_shortened(p->version) ? tick_after_grave(m->t, m->now) : 0;

	return grave > p->expiry ? grave : p->expiry;
}

/* Whether a copy of an older version may outlive p, as far as is known. */
static bool outlived(const struct element *p, const struct element *older)
{
	return older->expiry > p->expiry || version_is_shortened(older->version);
}

/* Merges m->new with a tombstone of the same or a newer version. The tombstone must outlive every
 * copy that was merged with it, or those would come back. */
static enum table_change resolve_buried(struct merge *m, const struct element *old, bool *write)
{
	uint32_t last = last_return(m, &m->new);
	bool withdrawal = withdrawn(&m->new);

	*write = !m->over && last > old->expiry;
	m->new = *old;
	if (*write)
		m->new.expiry = last;
	return *write && withdrawal ? TABLE_BURIED : TABLE_UNCHANGED;
}

/* Merges m->new with a live record of the same or a newer version. The same version can shorten the
 * TTL but never extend it, so that no record lives for ever by being passed around. */
static enum table_change resolve_not_newer(struct merge *m, const struct element *old, bool *write)
{
	struct element given = m->new;
	bool same = version_order(given.version) == version_order(old->version);
	bool shorter = !m->over && same && given.expiry + TABLE_LOST_MS / TICK_MS < old->expiry;

	m->new = *old;
	if (shorter)
		m->new.expiry = given.expiry;
	if (!m->over && (same ? version_is_shortened(given.version) : outlived(old, &given)))
		m->new.version = version_shortened(old->version);
	*write = shorter || m->new.version != old->version;
	return shorter ? TABLE_REFRESHED : TABLE_UNCHANGED;
}

/* Merges m->new with a stored record or tombstone of an older version. */
static enum table_change resolve_newer(struct merge *m, const struct element *old, bool *write)
{
	if (withdrawn(&m->new)) {
		uint32_t last = last_return(m, old);
		if (m->new.expiry < last)
			m->new.expiry = last;
		*write = true;
		return withdrawn(old) ? TABLE_BURIED : TABLE_WITHDRAWN;
	}
	*write = !m->over;
	if (m->over)
		return TABLE_UNCHANGED;
	if (outlived(&m->new, old))
		m->new.version = version_shortened(m->new.version);
	return withdrawn(old) ? TABLE_APPEARED : TABLE_REFRESHED;
}

/* Decides the result of merging m->new with old (NULL if there is none, or it has expired). Sets
 * *write if m->new, which this may have changed, is to replace old. */
static enum table_change resolve(struct merge *m, const struct element *old, bool *write)
{
	if (!old) {
		enum table_change change = resolve_unknown(m);
		*write = change != TABLE_UNCHANGED;
		return change;
	}
	if (version_order(m->new.version) > version_order(old->version))
		return resolve_newer(m, old, write);
	return withdrawn(old) ? resolve_buried(m, old, write) : resolve_not_newer(m, old, write);
}

/* How many records or tombstones the entry e (NULL: none) has. */
static uint32_t count_in(const struct merge *m, const struct entry *e, bool tombstones)
{
	if (!e)
		return 0;
	if (!e->is_set)
		return version_is_withdrawal(entry_provider(e).version) == tombstones;
	struct provset set = entry_set(e);
	uint32_t live = set.live[FAMILY_V4] + set.live[FAMILY_V6];
	return tombstones ? provset_count(&m->t->stock.blocks, &set) - live : live;
}

/* Whether the limit on providers per hash allows one more in the entry e. */
static bool may_come(const struct merge *m, const struct entry *e)
{
	uint64_t max = atomic_load_explicit(&m->t->max_providers, memory_order_relaxed);

	return max == 0 ||
	       count_in(m, e, false) < (m->origin == TABLE_COPY ? COPIES_TIMES * max : max);
}

/* Whether the source of m->new has reached its limit of peers in the entry e. */
static bool is_source_full(const struct merge *m, const struct entry *e)
{
	uint32_t max = atomic_load_explicit(&m->t->max_peers, memory_order_relaxed);
	struct provread r;

	if (m->origin != TABLE_PEER || max == 0 || count_in(m, e, false) < max || !e->is_set)
		return false;
	struct provset set = entry_set(e);
	provread_set(&r, &m->t->stock.blocks, &set, m->now, m->t->epoch_ms);
	return provread_is_crowded(&r, &m->new, max);
}

/* Whether the limits allow a tombstone in the entry e for a record that the table does not have. */
static bool may_bury(const struct merge *m, const struct entry *e)
{
	uint64_t max = atomic_load_explicit(&m->t->max_tombstones, memory_order_relaxed);

	if (m->origin == TABLE_COPY)
		return true;
	return count_in(m, e, true) < TOMBSTONES_HERE &&
	       (max == 0 || atomic_load_explicit(&m->t->tombstones, memory_order_relaxed) < max);
}

/* Updates the counts of records and tombstones for m->new, which replaces old (NULL: nothing) in
 * the entry e (NULL: a new one). Returns false if that would exceed a limit. */
static bool count_new(struct merge *m, const struct entry *e, const struct element *old)
{
	struct table *t = m->t;
	bool was_live = old && !withdrawn(old), is_live = !withdrawn(&m->new);

	if (old && was_live == is_live)
		return true;
	m->source_full = is_live && is_source_full(m, e);
	m->hash_full = m->source_full || (is_live && !may_come(m, e));
	if (is_live ? m->hash_full || !take_record(m) : !was_live && !may_bury(m, e))
		return false;
	if (was_live)
		budget_give(&t->records, 1);
	if (!is_live)
		atomic_fetch_add_explicit(&t->tombstones, 1, memory_order_relaxed);
	else if (old)
		atomic_fetch_sub_explicit(&t->tombstones, 1, memory_order_relaxed);
	return true;
}

/* Undoes count_new(), because m->new could not be added. */
static void uncount_new(const struct merge *m)
{
	if (withdrawn(&m->new))
		atomic_fetch_sub_explicit(&m->t->tombstones, 1, memory_order_relaxed);
	else
		budget_give(&m->t->records, 1);
}

/* Updates the partition's sum of fingerprints when m->new replaces old (NULL: nothing). */
static void count_fingerprints(struct merge *m, const struct element *old)
{
	if (!m->part->summed)
		return;
	uint64_t root = table_fingerprint_root(m->h, &m->new.ip, m->new.port);
	if (old)
		table_count_out(m->part, root, old->version);
	table_count_in(m->part, root, m->new.version);
}

/* Adds a hash with its first provider. */
static int add_entry(struct merge *m)
{
	struct stock *st = &m->t->stock;
	struct provset set = {.earliest = EXPIRY_NONE};
	uint32_t pos;

	if (m->s->entries >= SUM_EARLY && !m->part->summed)
		table_begin_sum(m->t, (uint32_t)(m->part - m->t->partitions));
	int err = shelf_add(st, m->s, &m->key, m->filling ? m->filling->expected : 0, &pos);

	if (err)
		return err;
	struct entry *e = shelf_entry(st, m->s, pos);
	if (family_of(&m->new.ip) == FAMILY_V4) {
		entry_put_provider(e, &m->new);
	} else {
		err = provset_add(&st->blocks, &set, &m->new);
		if (err) {
			shelf_remove(st, m->s, pos);
			return err;
		}
		entry_put_set(e, &set);
		m->s->sets = true;
	}
	shelf_set_expiry(m->s, pos, e, m->new.expiry);
	count_hash(m);
	return 0;
}

/* Adds a second provider to a hash, which from now on has a set. */
static int add_second(struct merge *m, uint32_t pos, struct entry *e)
{
	struct blocks *b = &m->t->stock.blocks;
	struct provset set = {.earliest = EXPIRY_NONE};
	struct element first = entry_provider(e);
	int err = provset_add(b, &set, &first);

	if (!err)
		err = provset_add(b, &set, &m->new);
	if (err) {
		provset_free(b, &set);
		return err;
	}
	entry_put_set(e, &set);
	m->s->sets = true;
	shelf_set_expiry(m->s, pos, e, set.earliest);
	return 0;
}

static int add_to_set(struct merge *m, uint32_t pos, struct entry *e)
{
	struct provset set = entry_set(e);
	int err = provset_add(&m->t->stock.blocks, &set, &m->new);

	entry_put_set(e, &set);
	if (!err)
		shelf_set_expiry(m->s, pos, e, set.earliest);
	return err;
}

/* Adds m->new, whose provider is not in the table yet. e is the hash's entry and pos its position;
 * e is NULL if the hash is new, too. */
static int add_provider(struct merge *m, uint32_t pos, struct entry *e)
{
	int err;

	if ((m->filling && m->filling->known_only) || !count_new(m, e, NULL))
		return DHT_EFULL;
	if (!e)
		err = add_entry(m);
	else
		err = e->is_set ? add_to_set(m, pos, e) : add_second(m, pos, e);
	if (err)
		uncount_new(m);
	return err;
}

/* Looks for m->new's provider in the entry. */
static bool find_old(
	const struct merge *m, const struct entry *e, struct element *old, struct provpos *at)
{
	if (!e->is_set) {
		*old = entry_provider(e);
		return ip_equal(&old->ip, &m->new.ip) && old->port == m->new.port;
	}
	struct provset set = entry_set(e);
	if (!provset_find(&m->t->stock.blocks, &set, &m->new.ip, m->new.port, at))
		return false;
	*old = element_get(at->element, at->family);
	return true;
}

/* Writes m->new over old. Takes no memory. Only a record that replaces a tombstone may be
 * refused. */
static int replace_provider(struct merge *m, uint32_t pos, struct entry *e,
	const struct element *old, const struct provpos *at)
{
	if (!count_new(m, e, old))
		return DHT_EFULL;
	if (!e->is_set) {
		entry_put_provider(e, &m->new);
		shelf_set_expiry(m->s, pos, e, m->new.expiry);
		return 0;
	}
	struct provset set = entry_set(e);
	provset_update(&m->t->stock.blocks, &set, at, &m->new);
	entry_put_set(e, &set);
	shelf_set_expiry(m->s, pos, e, set.earliest);
	return 0;
}

/*
 * Whether a refresh is small, so that it need not be written to the disk at once. Time is divided
 * into slots between an eighth and a quarter of the TTL wide, and a refresh is small if the new
 * expiry is in the same slot as the old one. The widths are powers of two, so narrow slots lie
 * within wide ones. So a series of small refreshes, whatever their TTLs, never leaves the widest of
 * their slots.
 */
static bool is_little(const struct merge *m, const struct element *old)
{
	uint32_t life = m->new.expiry - m->now;

	if (withdrawn(&m->new) || withdrawn(old) || m->new.expiry < old->expiry)
		return false;
	if (life < TABLE_LITTLE_LIFE_MS / TICK_MS ||
		version_is_shortened(m->new.version) != version_is_shortened(old->version) ||
		version_is_leecher(m->new.version) != version_is_leecher(old->version))
		return false;
	unsigned bits = 31 - (unsigned)__builtin_clz(life / 4);
	return m->new.expiry >> bits == old->expiry >> bits;
}

/* Does the merge. The caller holds the partition's lock. */
static int merge_locked(struct merge *m)
{
	uint32_t pos = shelf_find(&m->t->stock, m->s, &m->key);
	struct entry *e = pos == SHELF_NONE ? NULL : shelf_entry(&m->t->stock, m->s, pos);
	struct element old, seen;
	struct provpos at;
	bool found = e && find_old(m, e, &old, &at), there = false, write;

	if (found) {
		seen = old;
		there = element_becomes(m->t, &seen, m->now);
	}
	enum table_change change = resolve(m, there ? &seen : NULL, &write);

	if (!write)
		return (int)change;
	int err = found ? replace_provider(m, pos, e, &old, &at) : add_provider(m, pos, e);
	if (err)
		return err;
	m->wrote = true;
	m->little = there && is_little(m, &seen);
	count_fingerprints(m, found ? &old : NULL);
	m->part->changes++;
	return (int)change;
}

static int merge(struct merge *m, struct table *t, const struct table_key *key,
	const struct record *r, uint64_t now_ms)
{
	m->t = t;
	m->part = &t->partitions[key->partition];
	m->key = shelf_key_of(&t->stock, key->hash);
	m->s = &m->part->shelves[m->key.type];
	m->h = key->h;
	m->now = tick_now(t, now_ms);
	m->over = r->expiry_ms <= now_ms;
	m->new = (struct element){
		.ip = r->ip,
		.port = r->port,
		.version = r->version,
		.expiry = tick_of_expiry(t, r->expiry_ms),
	};
	/* A tombstone needs no flag 'shortened': its expiry already covers older copies. */
	if (withdrawn(&m->new))
		m->new.version = version_order(m->new.version);
	if (!m->filling)
		table_need(t, key->partition);
	spin_lock(&m->part->lock);
	int result = merge_locked(m);
	if (result > TABLE_UNCHANGED)
		table_note_expiry(t, key->partition, m->new.expiry);
	spin_unlock(&m->part->lock);
	return result;
}

int table_merge(struct table *t, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms)
{
	struct merge m = {.origin = origin};

	return merge(&m, t, key, r, now_ms);
}

int table_fill(struct table *t, struct table_filling *f, const struct table_key *key,
	const struct record *r, uint64_t now_ms)
{
	struct merge m = {.origin = TABLE_COPY, .filling = f};

	return merge(&m, t, key, r, now_ms);
}

void table_fill_end(struct table *t, struct table_filling *f)
{
	budget_give(&t->records, f->records);
	atomic_fetch_sub_explicit(&t->hashes, f->hashes, memory_order_relaxed);
	*f = (struct table_filling){};
}

int table_merge_tell(struct table *t, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms, struct table_wrote *wrote)
{
	struct merge m = {.origin = origin};
	int result = merge(&m, t, key, r, now_ms);

	*wrote = (struct table_wrote){
		.any = m.wrote,
		.little = m.little,
		.hash_full = m.hash_full,
		.source_full = m.source_full,
		.record = element_record(&m.new, t->epoch_ms),
	};
	return result;
}
