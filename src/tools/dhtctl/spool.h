/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * spool: keeps the records of an import until all of them have been read and checked.
 *
 * It is an unlinked file in $TMPDIR (/var/tmp), which nobody else can open, and which disappears
 * with this process. So the input is read only once, may be a pipe, and may change afterwards. The
 * file consists of pages of records (pages.h); each fits one call of the daemon's Import method.
 */
#ifndef DHT_TOOLS_DHTCTL_SPOOL_H
#define DHT_TOOLS_DHTCTL_SPOOL_H

#include <stdint.h>
#include <stdio.h>

#include "cli/fault.h"
#include "tools/dhtctl/pages.h"

struct spool {
	FILE *file;
	uint64_t records;
	struct pages pages;
	uint8_t page[SAVED_PAGE_MAX]; /* the page that was read last */
};

/* Returns 0, or an exit status with f set; then there is nothing to close. */
int spool_open(struct spool *s, struct fault *f);
void spool_close(struct spool *s);

/* Appends a record, whose expiry is wall-clock time. Returns 0, or an exit status with f set. */
int spool_add(struct spool *s, struct span hash, const struct record *r, struct fault *f);

/* Switches from writing to reading. Returns 0, or an exit status with f set. */
int spool_rewind(struct spool *s, struct fault *f);

/* Reads the next page into s->page. Returns its length, 0 after the last one, or -1 with f set. */
int spool_next(struct spool *s, struct fault *f);

#endif
