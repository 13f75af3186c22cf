/* SPDX-License-Identifier: BSD-2-Clause */
/* index: writes a checksum list of a folder, for dht index and dht publish. The hash of that list
 * then identifies the whole folder. */
#ifndef DHT_SESSION_INDEX_H
#define DHT_SESSION_INDEX_H

#include <limits.h>

#include "client/dht.h"
#include "list/sums.h"
#include "cli/console.h"
#include "cli/opts.h"

struct index_result;

struct index_args {
	struct opt_texts excludes;
	const char *to;
	bool follows, verifies;
	bool is_release; /* set by dht publish: leave out .git, and bytecode that goes stale */

	/* If set, this is called before the list is written, so the result has no hash yet. It
	 * returns 0, or an exit status, and then nothing is written. */
	int (*approve)(void *arg, const struct index_result *r);
	void *arg;
};

extern const struct opt index_options[];

struct index_result {
	struct dht_hash hash;
	struct sums sums;
	size_t files, left_out;
	size_t lfs_pointers; /* among the files; a warning has named them */
	uint64_t bytes;
	bool is_withheld; /* dht share cannot serve all files; a warning has said why */
	/* A folder that makes the files' copies private, although the list may not say so; or "".
	 */
	char private_folder[PATH_MAX];
	char made[PATH_MAX]; /* the list's path if this call has created the file; otherwise "" */
};

/* Writes a folder's list. Returns 0, or the exit status of the console's error. The caller frees
 * out->sums in any case. */
int index_write(struct console *c, const struct index_args *given, const char *folder,
	struct index_result *out);

#endif
