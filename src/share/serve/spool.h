/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * spool: a relay's temporary copy of its file, from which the next machine in the line
 * (line/rules.h) is served.
 *
 * The file has no name, so a crash leaves nothing behind. Its space is reserved at the start. If
 * the disk or the limit does not allow that, there is no spool, and the relay passes the file to no
 * other machine. The relay's partial file (download/partial.h) writes it. If that fails later, the
 * downstream machine switches to another source.
 */
#ifndef DHT_SHARE_SERVE_SPOOL_H
#define DHT_SHARE_SERVE_SPOOL_H

#include "share/download/partial.h"
#include "share/serve/upload.h"
#include "share/line/agent_protocol.h"

struct spool_conf {
	struct uploads *uploads;
	const char *folder;
	uint64_t limit; /* most bytes of all spools together */
	struct line_addresses addresses;
};

/* The caller sets conf, file and sha256, and zeros the rest. */
struct spool {
	const struct spool_conf *conf;
	struct partial *file;
	const uint8_t *sha256;
	struct upload *part; /* the file as offered to other machines; NULL: no spool */
	int fd;
};

struct outlet spool_outlet(struct spool *s);

void spool_discard(struct spool *s);

#endif
