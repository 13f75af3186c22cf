/* SPDX-License-Identifier: BSD-2-Clause */
/* The endpoint for a file's table of pieces (folder/piece_table.h). */
#include <stdlib.h>
#include <unistd.h>

#include "folder/folders.h"
#include "share/serve/routes_impl.h"

void routes_pieces(const struct routes *routes, struct http_request *r, const char *rest)
{
	uint8_t sha256[32];
	size_t len = 0;
	/* A table outlives its file, but only a machine with the file may speak for it. */
	int fd = routes->folders && routes_read_hash(rest, sha256)
	                 ? folders_open(routes->folders, sha256, NULL)
	                 : -1;
	uint8_t *table = fd >= 0 ? folders_table(routes->folders, sha256, &len) : NULL;

	if (table)
		http_answer(r, &(struct http_answer){.status = 200,
				       .type = "application/octet-stream",
				       .body = table,
				       .length = len});
	else
		routes_text(r, 404, "This machine has no table of pieces for this file.\n");
	free(table);
	if (fd >= 0)
		close(fd);
}
