/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pages: any number of records in a file, as a sequence of pages. wire/saved.h defines a page.
 *
 *     LEN u32 PAGE … 0 u32
 *
 * A compact export has this sequence between its header and its trailer (dump.h). The temporary
 * file of an import (spool.h) has nothing else.
 */
#ifndef DHT_TOOLS_DHTCTL_PAGES_H
#define DHT_TOOLS_DHTCTL_PAGES_H

#include <stdint.h>
#include <stdio.h>

#include "wire/saved.h"

struct pages {
	FILE *file;
	struct saved_writer writer;
	uint8_t room[SAVED_PAGE_MAX];
};

/* These write pages to a borrowed file. Check ferror() for write errors. */
void pages_begin(struct pages *p, FILE *file);
void pages_add(struct pages *p, struct span hash, const struct record *r);
void pages_end(struct pages *p);

/* Reads the next page without validating it, and adds the bytes read to *offset. Returns its
 * length; 0 at the end; DHT_EMALFORMED for an impossible length; DHT_ENOENT if the file is
 * truncated or unreadable (see ferror()). */
int pages_next(FILE *file, uint8_t room[static SAVED_PAGE_MAX], uint64_t *offset);

#endif
