/* SPDX-License-Identifier: BSD-2-Clause */
/* agent_client: the connection over which `dht fetch` offers its partial file to this machine's dht
 * share. It is the client of local/agent_protocol.h. */
#ifndef DHT_SHARE_FETCH_AGENT_CLIENT_H
#define DHT_SHARE_FETCH_AGENT_CLIENT_H

#include "share/line/outlet.h"

struct agent_client {
	/* The caller sets part and sha256, and fd to -1. */
	const char *part; /* the path of the partial file */
	const uint8_t *sha256;
	int fd;
	/* The caller sets it once the file is known to be public. Guests then get it, whatever the
	 * mode of the partial file. */
	bool is_public;
	bool has_said_public;
	/* The folder of `part`, relative to the shared folder. It is "", or ends with a slash. */
	char folder[PATH_MAX];
	struct line_status told;
	uint64_t again_ms; /* when to try again after the connection was lost */
};

/* Returns the callbacks by which a download reports to dht share over this connection. */
struct outlet agent_client_outlet(struct agent_client *a);

/* Tells dht share that the partial file with this stat is verified and has this table, so that it
 * need not read the file. Call it before the file is renamed. */
void agent_client_vouch(
	struct agent_client *a, const struct stat *st, const struct piece_table *table);

/* Tells dht share that a small file of the release has arrived and is verified, so that it need not
 * read the file. `path` is relative to the release's folder. a->part must be in the staging folder
 * directly below that folder (HIDDEN_STAGE in folder/hidden.h). */
void agent_client_arrived(struct agent_client *a, const uint8_t sha256[static 32], const char *path,
	const struct stamp *stamp);

void agent_client_close(struct agent_client *a);

#endif
