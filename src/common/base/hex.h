/* SPDX-License-Identifier: BSD-2-Clause */
/* hex: converts between bytes and hexadecimal. Reads both cases, writes lower case. The plain
 * functions run in constant time, so they are safe for keys. */
#ifndef DHT_BASE_HEX_H
#define DHT_BASE_HEX_H

#include <stddef.h>
#include <stdint.h>

/* Decodes text[0..text_len). Returns the number of bytes; DHT_EMALFORMED for an odd length or
 * another character; DHT_ESPACE when there are more than size. */
[[nodiscard]] int hex_decode(const char *text, size_t text_len, uint8_t *out, size_t size);

/* Writes 2 * len characters and a NUL. */
void hex_encode(const uint8_t *bytes, size_t len, char *text);

/* The same, several times as fast. Their time may depend on the bytes, so never pass a secret. */
[[nodiscard]] int hex_decode_public(const char *text, size_t text_len, uint8_t *out, size_t size);
void hex_encode_public(const uint8_t *bytes, size_t len, char *text);

#endif
