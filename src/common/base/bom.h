/* SPDX-License-Identifier: BSD-2-Clause */
/* bom: detects byte order marks, UTF-16 and CR-only line ends in text files. With CR-only line
 * ends, one comment would swallow the rest of the file. */
#ifndef DHT_BASE_BOM_H
#define DHT_BASE_BOM_H

#include <stddef.h>

#define BOM_UTF16 "it is UTF-16 text: save it as UTF-8"
#define BOM_CR    "its lines end in CR alone, as on old Macs: save it with LF or CR LF"

/* The number of bytes to skip at the start of text, 3 or 0. DHT_EMALFORMED for UTF-16: show
 * BOM_UTF16 to the user. */
int bom_len(const char *text, size_t len);

/* Whether line, with or without its line end, is really several lines that end in CR alone: show
 * BOM_CR to the user. */
bool bom_has_cr(const char *line, size_t len);

#endif
