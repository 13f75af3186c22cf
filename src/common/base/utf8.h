/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * utf8: checks whether bytes are valid UTF-8.
 *
 * Strict: no overlong form, no surrogate, nothing above U+10FFFF (The Unicode Standard, table 3-7).
 * Control characters and NUL are valid UTF-8, so code that prints text from strangers still has to
 * escape them.
 */
#ifndef DHT_BASE_UTF8_H
#define DHT_BASE_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* The length of the character at the start of bytes; len is at least 1. 0: no character begins
 * there, or it is cut off. */
size_t utf8_character(const uint8_t *bytes, size_t len);

/* Whether all bytes are valid UTF-8. True for len 0; bytes may then be NULL. */
bool utf8_valid(const uint8_t *bytes, size_t len);

#endif
