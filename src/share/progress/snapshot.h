/* SPDX-License-Identifier: BSD-2-Clause */
/* snapshot: what a fetch tells reporter.h and passing.h at each step of a download. Its pointers
 * are valid only during the call. */
#ifndef DHT_SHARE_PROGRESS_SNAPSHOT_H
#define DHT_SHARE_PROGRESS_SNAPSHOT_H

#include "share/line/member.h"
#include "share/peers/lookup.h"

struct snapshot {
	const uint8_t *sha256;
	const char *file;      /* the path of the partial file, or of a complete small file */
	uint64_t bytes, total; /* the bytes so far, and the file's size (0: not known) */
	const char *source;    /* of the running transfer; NULL: none runs */
	bool is_loading;       /* that source has begun to send the file */
	const char *failure;   /* why the last source has failed, or "" */
	bool is_withheld;      /* dht share has not taken the file */
	const struct member_view *line;
	struct lookup *lookup; /* NULL: the fetch uses no dht server */
};

#endif
