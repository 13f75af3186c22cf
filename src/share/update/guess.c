/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/update/guess.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SMALLER 8 /* a file is much smaller if it has less than one part in so many */
/* What counts for an old file. A word outweighs its fate, and that outweighs all numbers. */
#define WORD     4096
#define END_WORD 3072 /* the rc1 or Final after a version says less than the name before it */
#define FATE     256
#define NUMBER   1
#define HASH_MIN 6 /* characters; ec2 and bf16 are words */

static const struct sums_entry *entry_at(const void *pointer)
{
	return *(const struct sums_entry *const *)pointer;
}

static const char *last_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* ---- The orders ---- */

static int by_size(const void *a, const void *b)
{
	return (entry_at(a)->size > entry_at(b)->size) - (entry_at(a)->size < entry_at(b)->size);
}

static int by_path(const void *a, const void *b)
{
	return strcmp(entry_at(a)->name, entry_at(b)->name);
}

static int by_last_name(const void *a, const void *b)
{
	int order = strcmp(last_name(entry_at(a)->name), last_name(entry_at(b)->name));

	return order ? order : by_size(a, b);
}

static int by_end_of_path(const void *a, const void *b)
{
	const char *x = entry_at(a)->name, *y = entry_at(b)->name;
	size_t x_len = strlen(x), y_len = strlen(y);

	for (size_t i = 1; i <= MIN(x_len, y_len); i++)
		if (x[x_len - i] != y[y_len - i])
			return x[x_len - i] - y[y_len - i];
	return (int)x_len - (int)y_len;
}

static comparison_fn_t const orders[GUESS_ORDERS] = {
	by_last_name, by_end_of_path, by_path, by_size};

void guess_init(struct guess *g, const struct sums *old)
{
	const struct sums_entry **all = calloc(GUESS_ORDERS * (old->count + 1), sizeof(void *));

	if (!all)
		return;
	for (const struct sums_entry *e = old->entries; e < old->entries + old->count; e++)
		if (sums_is_file(e))
			all[g->count++] = e;
	for (size_t i = 0; i < GUESS_ORDERS; i++) {
		g->sorted[i] = memmove(all + i * g->count, all, g->count * sizeof(void *));
		qsort(g->sorted[i], g->count, sizeof(void *), orders[i]);
	}
}

void guess_fini(struct guess *g)
{
	free(g->sorted[0]);
}

/* ---- Comparing ---- */

static bool ends_word(char c)
{
	static const bool ends[256] = {['/'] = true,
		['-'] = true,
		['_'] = true,
		['.'] = true,
		['+'] = true,
		['~'] = true,
		['@'] = true,
		[' '] = true};

	return ends[(uint8_t)c];
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Whether the word from `first` to `end` is a number or a hash. Unrelated files often have the same
 * one in their names, but a number also tells shards apart. */
static bool is_number(const char *text, size_t first, size_t end)
{
	bool is_hash = end - first >= HASH_MIN;

	for (size_t i = first; i < end; i++)
		is_hash = is_hash && (is_digit(text[i]) || (text[i] >= 'a' && text[i] <= 'f'));
	return is_hash || is_digit(text[first + (text[first] == 'v')]);
}

/* For a word after a separator, at the end of a text. The last parts of a version say nothing,
 * unless they have leading zeros as shards do. */
static unsigned weight_at_end(const char *text, size_t first, size_t end)
{
	bool follows_number = first >= 2 && text[first - 1] == '.' && is_digit(text[first - 2]);
	bool is_version = follows_number || (text[end] == '.' && is_digit(text[end + 1]));
	bool is_padded = text[first] == '0' && is_digit(text[first + 1]);

	if (!is_number(text, first, end))
		return END_WORD;
	return is_version && !is_padded ? 0 : NUMBER;
}

/* Weighs the whole words that two texts have in common at their starts and at their ends. */
static unsigned common_words(const char *a, size_t a_len, const char *b, size_t b_len)
{
	size_t len = MIN(a_len, b_len), start = 0, first = 0, end = a_len;
	unsigned sum = 0;

	for (; start < len && a[start] == b[start]; start++)
		if (ends_word(a[start])) {
			sum += is_number(a, first, start) ? NUMBER : WORD;
			first = start + 1;
		}
	for (size_t i = 1; i <= len - start && a[a_len - i] == b[b_len - i]; i++)
		if (ends_word(a[a_len - i])) {
			sum += weight_at_end(a, a_len - i + 1, end);
			end = a_len - i;
		}
	return sum + (start == MAX(a_len, b_len) ? WORD : 0); /* the last word of equal texts */
}

/* Without the last slash. */
static size_t folder_len(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? (size_t)(slash - path) : 0;
}

static unsigned likeness(const struct sums_entry *old, const struct sums_entry *e)
{
	const char *a = last_name(old->name), *b = last_name(e->name);

	if (e->size != SUMS_NO_SIZE && old->size < e->size / SMALLER)
		return 0;
	return WORD + common_words(a, strlen(a), b, strlen(b)) +
	       common_words(old->name, folder_len(old->name), e->name, folder_len(e->name));
}

/* The index at which e would be sorted in. */
static size_t place_of(const struct guess *g, size_t order, const struct sums_entry *e)
{
	size_t low = 0, high = g->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (orders[order](&g->sorted[order][middle], &e) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct sums_entry *guess_pick(
	const struct guess *g, const struct sums_entry *e, guess_judge *judge, void *arg)
{
	const struct sums_entry *best = NULL;
	uint64_t best_gap = 0;
	unsigned best_rank = 0;

	for (size_t order = 0; order < GUESS_ORDERS; order++) {
		size_t at = place_of(g, order, e), end = MIN(at + GUESS_NEAR, g->count);
		for (size_t i = at - MIN(at, GUESS_NEAR); i < end; i++) {
			const struct sums_entry *old = g->sorted[order][i];
			enum guess_fate fate = judge(arg, old);
			unsigned rank = likeness(old, e) + FATE * fate;
			uint64_t gap = MAX(old->size, e->size) - MIN(old->size, e->size);
			bool is_better = rank > best_rank || (rank == best_rank && gap < best_gap);
			if (fate != GUESS_BARRED && is_better) {
				best = old;
				best_rank = rank;
				best_gap = gap;
			}
		}
	}
	return best;
}
