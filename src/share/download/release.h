/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * release: one line (line/rules.h) for all files of a list.
 *
 * All machines take the files in one order, and keep their positions from the first file to the
 * last. So a slow or dead machine is found once. While a download is in such a line, download_run()
 * uses it for each file. So does small_files.h.
 *
 * A file that the upstream machine does not have comes from a provider. A download that loses its
 * position goes on with a line for each large file.
 *
 * If the head is far away, the download hurries: it takes for granted that the head has the next
 * file, and gets the table of pieces only if the file turns out to be wrong. That saves two round
 * trips for each file. If such a transfer fails, this file and all later ones go the usual way.
 */
#ifndef DHT_SHARE_DOWNLOAD_RELEASE_H
#define DHT_SHARE_DOWNLOAD_RELEASE_H

#include "share/download/download.h"

struct release_line {
	uint8_t key[32]; /* from line_release_key() */
	struct outlet outlet;
	uint64_t total; /* bytes of all files; 0: not known */
	/* The caller keeps these up to date. */
	uint64_t had; /* bytes that this machine has, without the current file's */
	/* The current file's number in the order of download, from 1. It is the same on all
	 * machines. */
	uint64_t step;

	uint8_t anchor[32]; /* as given to release_begin() */
};

/* Joins the line at a machine that has the file `anchor`. Sets d->release if that works, and
 * d->error to the result of the lookup. Borrows r until release_end(). */
void release_begin(struct download *d, struct release_line *r, const uint8_t anchor[static 32]);

/* Leaves the line, if the download is in one. is_whole: this machine has all files. */
void release_end(struct download *d, bool is_whole);

#endif
