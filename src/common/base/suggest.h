/* SPDX-License-Identifier: BSD-2-Clause */
/* suggest: finds the name that a mistyped word probably means, and the flaw in a mistyped hash. */
#ifndef DHT_BASE_SUGGEST_H
#define DHT_BASE_SUGGEST_H

#include <stddef.h>

#define SUGGEST_WORD_MAX 64
#define SUGGEST_FLAW_MAX 100

/* The fewest letters to insert, delete, change or swap with their neighbour to turn a into b
 * (optimal string alignment). SIZE_MAX for words longer than SUGGEST_WORD_MAX. */
size_t suggest_distance(const char *a, const char *b);

/* The name nearest to word, if at most a third of the word's letters are wrong (or one, in a short
 * word). Otherwise the only name that starts with word. NULL: there is neither. */
const char *suggest_nearest(const char *word, const char *const *names, size_t count);

/* For a text that dht_hash_parse() has rejected. If it looks like a hash with a wrong character or
 * a wrong length, writes a phrase in ASCII that names the flaw, and returns true. */
bool suggest_hash_flaw(const char *text, char out[static SUGGEST_FLAW_MAX]);

#endif
