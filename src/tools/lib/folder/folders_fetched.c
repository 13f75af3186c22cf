/* SPDX-License-Identifier: BSD-2-Clause */
/* The files that this machine's downloads write: partial files, and hashes that are verified. */
#include <stdlib.h>
#include <string.h>

#include "folder/folders_impl.h"
#include "sys/clock.h"

#define VOUCH_MS    300000 /* the rename follows a sync, which may take long */
#define VOUCHING_MS 1000   /* so long after a vouch, more are expected */

struct vouch {
	struct hmap_node by_stamp;
	struct link link;
	uint8_t sha256[32];
	uint64_t until_ms;
};

static void drop(struct folders *f, struct vouch *v)
{
	hmap_remove(&f->vouches, &v->by_stamp);
	link_remove(&v->link);
	f->vouch_count--;
	free(v);
}

void fetched_expire(struct folders *f, uint64_t now_ms)
{
	for (struct link *l = f->vouch_order.next, *next; l != &f->vouch_order; l = next) {
		struct vouch *v = container_of(l, struct vouch, link);
		if (now_ms < v->until_ms && f->vouch_count < VOUCHES_MAX)
			break;
		next = l->next;
		drop(f, v);
	}
}

void folders_vouch(struct folders *f, const struct stamp *stamp, const uint8_t sha256[static 32],
	const struct piece_table *table)
{
	if (table)
		piece_store_save(f->tables, sha256, table);
	struct vouch *v = malloc(sizeof(*v));
	uint64_t now_ms = clock_boot_ms();
	if (!v)
		return;
	*v = (struct vouch){.until_ms = now_ms + VOUCH_MS};
	memcpy(v->sha256, sha256, sizeof(v->sha256));
	f->vouched_ms = now_ms;
	pthread_mutex_lock(&f->lock);
	fetched_expire(f, now_ms);
	hmap_add(&f->vouches, &v->by_stamp, stamp_key(stamp));
	link_append(&f->vouch_order, &v->link);
	f->vouch_count++;
	pthread_mutex_unlock(&f->lock);
}

static struct vouch *find(struct folders *f, const struct stamp *stamp)
{
	struct hmap_node *n = hmap_first(&f->vouches, stamp_key(stamp));

	return n ? container_of(n, struct vouch, by_stamp) : NULL;
}

void fetched_forget(struct folders *f, const struct stamp *stamp)
{
	pthread_mutex_lock(&f->lock);
	struct vouch *v = find(f, stamp);
	if (v)
		drop(f, v);
	pthread_mutex_unlock(&f->lock);
}

bool fetched_expects_more(const struct folders *f)
{
	return clock_boot_ms() < f->vouched_ms + VOUCHING_MS;
}

bool fetched_is_vouched(
	struct folders *f, const struct entry *e, const struct stat *st, struct hash_result *r)
{
	pthread_mutex_lock(&f->lock);
	struct vouch *v = find(f, &r->stamp);
	bool found = v && clock_boot_ms() < v->until_ms;
	if (found) {
		memcpy(r->sha256, v->sha256, sizeof(r->sha256));
		drop(f, v);
	}
	pthread_mutex_unlock(&f->lock);
	/* A list may have files that this process may not read. They must not be announced.
	 * The mode answers that only for the owner, because an ACL can shut out any other user. */
	bool owner_reads = st && st->st_uid == f->user && st->st_mode & S_IRUSR;
	found = found && (owner_reads || files_may_read(e));
	f->learned |= found;
	return found;
}

bool folders_has_table(const struct folders *f, const uint8_t sha256[static 32])
{
	return piece_store_has(f->tables, sha256);
}

uint8_t *folders_table(const struct folders *f, const uint8_t sha256[static 32], size_t *len)
{
	return piece_store_load(f->tables, sha256, len);
}
