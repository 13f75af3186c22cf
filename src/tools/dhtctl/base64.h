/* SPDX-License-Identifier: BSD-2-Clause */
/* base64: a fast decoder for the standard form of RFC 4648, with padding. It is not constant-time,
 * so do not use it for secrets. libsodium's decoder is, but takes ten times as long. */
#ifndef DHT_TOOLS_DHTCTL_BASE64_H
#define DHT_TOOLS_DHTCTL_BASE64_H

#include <stddef.h>
#include <stdint.h>

#define BASE64_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

/* Decodes text[0..text_len). Returns the number of bytes; DHT_EMALFORMED for any other form;
 * DHT_ESPACE when there are more than size, which is at most INT_MAX. */
int base64_decode(const char *text, size_t text_len, uint8_t *out, size_t size);

#endif
