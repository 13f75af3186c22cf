/* SPDX-License-Identifier: BSD-2-Clause */
/* statefile_rig: a state file in a folder of its own, with pairs whose values can be computed from
 * their keys. */
#ifndef DHT_TESTS_UNIT_DAEMON_STATEFILE_RIG_H
#define DHT_TESTS_UNIT_DAEMON_STATEFILE_RIG_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemon/store/statefile.h"

#include "unit/unit.h"

struct place {
	char folder[64];
	char file[80];
	struct statefile_found found;
};

static inline int setup(void **state)
{
	struct place *p = calloc(1, sizeof(*p));

	assert_non_null(p);
	snprintf(p->folder, sizeof(p->folder), "/tmp/dht-statefile-XXXXXX");
	assert_non_null(mkdtemp(p->folder));
	snprintf(p->file, sizeof(p->file), "%s/state", p->folder);
	*state = p;
	return 0;
}

static inline int teardown(void **state)
{
	struct place *p = *state;
	char name[128];

	static const char *const names[] = {"state", "state.new", "lock"};

	for (size_t i = 0; i < countof(names); i++) {
		snprintf(name, sizeof(name), "%s/%s", p->folder, names[i]);
		unlink(name);
	}
	for (int i = 1; i <= 9; i++) {
		snprintf(name, sizeof(name), "%s/state.aside-%d", p->folder, i);
		unlink(name);
	}
	assert_int_equal(rmdir(p->folder), 0);
	free(p);
	return 0;
}

static inline struct statefile *open_it(struct place *p)
{
	struct statefile *f = statefile_open(p->folder, "cluster", "", &p->found);

	if (!f)
		print_message("%s\n", p->found.fault);
	assert_non_null(f);
	return f;
}

/* Adds key n to a batch. Its value is n, in n % 1500 + 4 bytes. gone: deletes the key. */
static inline void put(struct checkpoint_batch *b, uint8_t *room, uint32_t n, bool gone)
{
	struct checkpoint_op *op = &b->ops[b->count++];
	size_t len = 4 + n % 1500;

	op->key_len = 5;
	op->key[0] = 'i';
	store_be32(op->key + 1, n);
	memset(room, (int)n, len);
	store_be32(room, n);
	op->value = (struct span){.p = room, .len = gone ? 0 : len};
}

static inline int write_some(struct statefile *f, uint32_t first, uint32_t n, bool gone)
{
	static uint8_t room[CHECKPOINT_OPS][CHECKPOINT_VALUE_MAX];
	static struct checkpoint_batch b;

	b.count = 0;
	for (uint32_t i = 0; i < n; i++)
		put(&b, room[i], first + i, gone);
	return statefile_write(f, &b, 0);
}

struct seen {
	uint32_t count, next;
};

static inline void see(void *arg, struct span key, struct span value)
{
	struct seen *s = arg;
	uint32_t n = load_be32(key.p + 1);

	assert_int_equal(key.len, 5);
	assert_true(n >= s->next);
	assert_int_equal(value.len, 4 + n % 1500);
	assert_int_equal(load_be32(value.p), n);
	s->next = n + 1;
	s->count++;
}

static inline uint32_t count_in(struct statefile *f, const char *first, const char *last)
{
	struct seen s = {};

	assert_int_equal(statefile_each(f, (struct span){(const uint8_t *)first, strlen(first)},
				 (struct span){(const uint8_t *)last, strlen(last)}, see, &s),
		0);
	return s.count;
}

#endif
