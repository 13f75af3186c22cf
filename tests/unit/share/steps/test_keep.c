/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "base/rng.h"
#include "share/steps/keep.h"
#include "unit/test_seed.h"
#include "unit/unit.h"

#define DISK_MAX 64

/* Lists are letters. The successes are given from the earliest. */
static struct keep_worked worked_of(const char *successes)
{
	struct keep_worked w = {};

	for (; *successes; successes++)
		keep_note_success(&w, (uint64_t)*successes);
	return w;
}

struct disk {
	struct keep_release releases[DISK_MAX];
	size_t count, may_go;
	char order[DISK_MAX + 1];
};

/* The folders have the numbers 1, 2, … in the order of `lists`, and 10 bytes each. */
static struct disk sorted(const char *lists, const char *successes, struct keep_rules rules)
{
	const struct keep_worked w = worked_of(successes);
	struct disk d = {.count = strlen(lists)};

	rules.worked = &w;
	for (size_t i = 0; i < d.count; i++)
		d.releases[d.count - 1 - i] = (struct keep_release){
			(uint64_t)lists[i], (uint32_t)i + 1, .bytes = 10};
	d.may_go = keep_sort(&rules, d.releases, d.count);
	for (size_t i = 0; i < d.may_go; i++)
		d.order[i] = (char)d.releases[i].list;
	return d;
}

static void each_kind_of_release_is_spared(void **)
{
	assert_string_equal(sorted("abc", "", (struct keep_rules){}).order, "abc");
	assert_string_equal(sorted("abc", "", (struct keep_rules){.current = 'a'}).order, "bc");
	assert_string_equal(sorted("abc", "", (struct keep_rules){.arriving = 'b'}).order, "ac");
	assert_string_equal(sorted("abc", "", (struct keep_rules){.former = 'c'}).order, "ab");
	assert_string_equal(sorted("abc", "ab", (struct keep_rules){.current = 'c'}).order, "a");
}

static void what_has_failed_or_was_rolled_back_goes_first(void **)
{
	const struct keep_rules rules = {.current = 'e'};

	assert_string_equal(sorted("abcde", "abcde", rules).order, "abcd");
	assert_string_equal(sorted("abcde", "abde", rules).order, "cabd");
	assert_string_equal(sorted("abcde", "abcdbe", rules).order, "cdab");
	assert_string_equal(sorted("abcde", "dcbae", rules).order, "dcba");
	assert_string_equal(
		sorted("abcde", "abcde", (struct keep_rules){.before = 'b'}).order, "acdb");
}

/* The machine ran b, and had downloaded c, when the fleet went back to a. */
static void the_release_that_a_rollback_has_left_outlasts_one_that_never_ran(void **)
{
	assert_string_equal(sorted("abc", "aba", (struct keep_rules){.current = 'a'}).order, "cb");
	assert_string_equal(
		sorted("xabc", "xaba", (struct keep_rules){.current = 'a'}).order, "cbx");
}

static void the_reserve_alone_spares_the_previous_release(void **)
{
	struct keep_rules rules = {.current = 'd', .spares_previous = true};

	assert_string_equal(sorted("abcd", "abcd", rules).order, "ab");
	assert_string_equal(sorted("abcd", "abd", rules).order, "ca");
	assert_string_equal(sorted("abcd", "abc", rules).order, "ab");
	assert_string_equal(sorted("abcde", "abcded", rules).order, "ab");
	assert_string_equal(sorted("abcde", "abcdedd", rules).order, "ab");
	assert_string_equal(sorted("abcde", "abcecd", rules).order, "eab");
	/* The numbers say nothing: they begin anew with a new signing key. */
	rules.current = 'a';
	assert_string_equal(sorted("bcda", "abca", rules).order, "bd");
}

static void what_is_held_goes_last_and_what_is_spared_not_at_all(void **)
{
	const struct keep_worked w = {};
	struct keep_release r[] = {{'a', 1, .held = 1}, {'b', .sequence = 2},
		{'c', 3, .bytes = 9, .held = 1}, {'d', .sequence = 4}, {'e', .sequence = 5}};

	assert_int_equal(keep_sort(&(struct keep_rules){&w, .current = 'b'}, r, 5), 4);
	for (size_t i = 0; i < 5; i++)
		assert_int_equal(r[i].list, "decab"[i]);
	assert_true(keep_is_worth_deleting(&(struct keep_release){.bytes = 2, .held = 2}));
	assert_false(keep_is_worth_deleting(&(struct keep_release){.bytes = 1, .held = 2}));
}

static void the_earliest_successes_are_forgotten(void **)
{
	struct keep_worked w = {};

	for (uint64_t list = 1; list <= KEEP_WORKED_MAX + 1; list++)
		keep_note_success(&w, list);
	assert_int_equal(w.count, KEEP_WORKED_MAX);
	assert_false(keep_has_worked(&w, 1));
	assert_true(keep_has_worked(&w, 2));
	keep_note_success(&w, 3);
	assert_false(keep_has_worked(&w, 4));
	assert_int_equal(w.count, 2);
}

static size_t surplus(const char *lists, const char *successes, char current, size_t keep)
{
	const struct disk d = sorted(
		lists, successes, (struct keep_rules){.current = (uint64_t)current});

	return keep_surplus(d.releases, d.count, d.may_go, keep);
}

static void keep_counts_lists_and_not_folders(void **)
{
	assert_int_equal(surplus("abc", "abc", 'c', 3), 0);
	assert_int_equal(surplus("abc", "abc", 'c', 2), 1);
	assert_int_equal(surplus("abc", "abc", 'c', 1), 2);
	assert_int_equal(surplus("abc", "ab", 'c', 1), 1);
	assert_int_equal(surplus("aba", "aba", 'a', 2), 0);
	assert_int_equal(surplus("aba", "aba", 'a', 1), 1);
}

/* Returns -1 if it cannot fit. Two releases may go. */
static int to_delete(uint64_t free, uint64_t needed, uint64_t reserve)
{
	const struct disk d = sorted("abc", "abc", (struct keep_rules){.current = 'c'});
	size_t count = 99;

	if (keep_make_room(
		    &(struct keep_space){free, needed, reserve}, d.releases, d.may_go, &count))
		return (int)count;
	assert_int_equal(count, 0);
	return -1;
}

static void as_few_go_as_make_room_and_none_in_vain(void **)
{
	assert_int_equal(to_delete(5, 5, 0), 0);
	assert_int_equal(to_delete(5, 6, 0), 1);
	assert_int_equal(to_delete(5, 25, 0), 2);
	assert_int_equal(to_delete(5, 26, 0), -1);
	assert_int_equal(to_delete(5, 5, 1), 1);
	assert_int_equal(to_delete(5, 1, 25), -1);
	assert_int_equal(to_delete(5, UINT64_MAX, 2), -1);
}

/* ---- A follower's life ---- */

struct machine {
	struct disk disk;
	struct keep_worked worked;
	uint64_t size, reserve, current, last_good;
	size_t keep;
};

static bool has_list(const struct machine *m, uint64_t list)
{
	for (size_t i = 0; i < m->disk.count; i++)
		if (m->disk.releases[i].list == list)
			return true;
	return false;
}

/* With only_needed, of the two releases that no rule may touch. */
static uint64_t used(const struct machine *m, bool only_needed)
{
	uint64_t bytes = 0;

	for (const struct keep_release *r = m->disk.releases; r < m->disk.releases + m->disk.count;
		r++)
		if (!only_needed || r->list == m->current || r->list == m->last_good)
			bytes += r->bytes;
	return bytes;
}

static size_t sort_disk(struct machine *m, uint64_t arriving)
{
	const struct keep_rules rules = {&m->worked, m->current, .arriving = arriving};

	return keep_sort(&rules, m->disk.releases, m->disk.count);
}

static void delete_first(struct machine *m, size_t count)
{
	m->disk.count -= count;
	memmove(m->disk.releases, m->disk.releases + count,
		m->disk.count * sizeof(*m->disk.releases));
	assert_true(m->current == 0 || has_list(m, m->current));
	assert_true(m->last_good == 0 || has_list(m, m->last_good));
}

/* Returns whether the release has arrived. */
static bool receive(struct machine *m, struct keep_release r)
{
	const struct keep_space space = {m->size - used(m, false), r.bytes, m->reserve};
	bool could_fit = used(m, true) + r.bytes + m->reserve <= m->size;
	size_t count;

	if (has_list(m, r.list))
		return true;
	assert_int_equal(
		keep_make_room(&space, m->disk.releases, sort_disk(m, r.list), &count), could_fit);
	uint64_t last = count > 0 ? m->disk.releases[count - 1].bytes : 0;
	delete_first(m, count);
	if (!could_fit)
		return false;
	m->disk.releases[m->disk.count++] = r;
	assert_true(used(m, false) + m->reserve <= m->size);
	assert_true(count == 0 || used(m, false) + last + m->reserve > m->size);
	return true;
}

static void live(struct rng *rng)
{
	struct machine m = {.size = 50 + rng_below(rng, 500), .keep = 1 + rng_below(rng, 5)};

	m.reserve = rng_below(rng, 2) * m.size / 5;
	for (uint32_t sequence = 1; sequence < 100; sequence++) {
		bool rolls_back = sequence > 3 && rng_below(rng, 4) == 0;
		uint64_t list = rolls_back ? sequence - 1 - rng_below(rng, 3) : sequence;
		if (!receive(&m, (struct keep_release){
					 list, sequence, .bytes = 1 + rng_mix(list) % 120}))
			continue;
		m.current = list;
		if (rng_below(rng, 3) > 0)
			keep_note_success(&m.worked, m.last_good = list);
		size_t before = m.disk.count, needed = m.last_good && m.last_good != list ? 2 : 1;
		size_t most = m.keep > needed ? m.keep : needed;
		delete_first(
			&m, keep_surplus(m.disk.releases, m.disk.count, sort_disk(&m, 0), m.keep));
		assert_int_equal(m.disk.count, before < most ? before : most);
	}
}

static void releases_failures_and_rollbacks_on_any_disk(void **)
{
	struct rng rng;

	rng_init(&rng, test_seed());
	for (int i = 0; i < test_size(500, 50000); i++)
		live(&rng);
}

static void the_ordinary_release_has_worked_until_another_one_is_published(void **)
{
	struct keep_worked w = {{2, 1}, .count = 2};

	for (uint64_t staged = 1; staged < 2 * KEEP_WORKED_MAX; staged += 2) {
		keep_note_ordinary(&w, 2);
		keep_note_success(&w, staged);
		assert_false(keep_has_worked(&w, 2));
		assert_true(keep_has_ordinary_worked(&w, 2));
	}
	keep_note_ordinary(&w, 4);
	assert_false(keep_has_ordinary_worked(&w, 4));
	assert_false(keep_has_ordinary_worked(&w, 2));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_kind_of_release_is_spared),
		cmocka_unit_test(what_has_failed_or_was_rolled_back_goes_first),
		cmocka_unit_test(the_release_that_a_rollback_has_left_outlasts_one_that_never_ran),
		cmocka_unit_test(the_reserve_alone_spares_the_previous_release),
		cmocka_unit_test(what_is_held_goes_last_and_what_is_spared_not_at_all),
		cmocka_unit_test(the_earliest_successes_are_forgotten),
		cmocka_unit_test(keep_counts_lists_and_not_folders),
		cmocka_unit_test(as_few_go_as_make_room_and_none_in_vain),
		cmocka_unit_test(releases_failures_and_rollbacks_on_any_disk),
		cmocka_unit_test(the_ordinary_release_has_worked_until_another_one_is_published),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
