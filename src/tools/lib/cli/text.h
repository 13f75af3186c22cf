/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * text: makes text safe and pleasant to show.
 *
 * Text from the network, from file names or from a command line may hold anything: escape sequences
 * for a terminal, line ends, bytes that are not UTF-8. It has to pass through here before it is
 * printed.
 */
#ifndef DHT_CLI_TEXT_H
#define DHT_CLI_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define TEXT_DURATION_MAX 32

/* Replaces line ends and, when for_terminal, all other control characters by '?'. */
void text_clean(char *s, bool for_terminal);

/* How the tokens of dhtctl join and dht join begin. */
#define TEXT_SERVER_TOKEN "dht1."
#define TEXT_CLIENT_TOKEN "dhtc1."

/* The first word of a signing key. */
#define TEXT_SIGNING_KEY "dht-signing-key-1"

/* Whether the text looks like the second word of a signing key, which is its secret seed: 64
 * hexadecimal digits. White space around them is ignored. */
bool text_is_seed(const char *s);

/* Replaces each token in s by "dht1..." or "dhtc1...". A token holds keys, and a message may quote
 * an argument that was given in the wrong place. A word with fewer than 24 characters after the
 * prefix is left alone, because it is more likely a host name. */
void text_hide_tokens(char *s);

/* The width of UTF-8 text in columns, one for each character and none for colours ("\033[1m"). */
size_t text_width(const char *s);

/* Prints text from column indent on. Where a word would pass column limit, it goes on in a new
 * line, with the same indent. */
void text_fold(const char *text, size_t indent, size_t limit, FILE *out);

/* Prints a word so that a shell reads it back unchanged. It stays on one line. */
void text_quote(const char *word, FILE *out);

/* Appends an item to a list, after the separator unless it is the first. Truncates to size. */
void text_append(char *list, size_t size, const char *separator, const char *item);

/* In the two largest units: "2d 3h", "29m 58s", "12s". */
void text_duration(uint64_t seconds, char out[static TEXT_DURATION_MAX]);

/* "31 us", "1.25 ms", "2.50 s". */
void text_micros(uint64_t us, char out[static TEXT_DURATION_MAX]);

/* "512 B", "1.5 KiB", "12.0 GiB". */
void text_bytes(uint64_t bytes, char out[static TEXT_DURATION_MAX]);

/* Parses a duration such as "500ms" (base/units.h), or bare digits, which mean seconds. Returns
 * false for any other text, and on overflow. */
[[nodiscard]] bool text_parse_ms(const char *text, uint64_t *out_ms);

/* Parses a number that has only decimal digits and is at most max. */
[[nodiscard]] bool text_parse_number(const char *text, uint64_t max, uint64_t *out);

#endif
