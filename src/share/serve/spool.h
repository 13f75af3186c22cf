/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * spool: a relay's temporary copy of its file, from which the next machine in the line
 * (line/rules.h) is served.
 *
 * The file has no name, so a crash leaves nothing behind. Its space is reserved at the start. If
 * the disk or the limit does not allow that, there is no spool, and the relay passes the file to no
 * other machine. If a write fails later, the downstream machine switches to another source.
 */
#ifndef DHT_SHARE_SERVE_SPOOL_H
#define DHT_SHARE_SERVE_SPOOL_H

#include "share/serve/upload.h"
#include "share/line/agent_protocol.h"

struct spool_conf {
	struct uploads *uploads;
	const char *folder;
	uint64_t limit; /* most bytes of all spools together */
	struct line_addresses addresses;
};

/* The caller sets conf and sha256, and zeros the rest. */
struct spool {
	const struct spool_conf *conf;
	const uint8_t *sha256;
	struct upload *part; /* the file as offered to other machines; NULL: no spool */
	int fd;
	uint64_t total; /* the reserved size */
	bool is_late;   /* bytes have arrived already, so it is too late to start a spool */
};

struct outlet spool_outlet(struct spool *s);

/* Stores received bytes. It must be given every byte of the file. */
void spool_append(struct spool *s, uint64_t at, const void *data, size_t len);

void spool_discard(struct spool *s);

#endif
