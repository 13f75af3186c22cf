/* SPDX-License-Identifier: BSD-2-Clause */
/* unit: what dht-share.service, with its drop-ins, lets the service see of the file system. Only
 * the unit's own restrictions and bind mounts are known, up to UNIT_BINDS of them. */
#ifndef DHT_SHARE_UNIT_H
#define DHT_SHARE_UNIT_H

#include <limits.h>
#include <stdio.h>

#define UNIT_BINDS 256

/* All zeros is a unit without a sandbox. */
struct unit {
	char user[256];    /* User=; "": not known */
	char groups[1024]; /* SupplementaryGroups=, with blanks between them */
	bool protects_home, has_own_tmp;
	size_t bind_count;
	struct unit_bind {
		char *to;
		int from; /* the source, opened with the caller's rights; -1: it is missing */
	} binds[UNIT_BINDS];
};

/* Fills in a zeroed u from what systemd says. Leaves it as it is if systemd does not run. */
void unit_ask(struct unit *u);

/* Like unit_ask(), but parses output of systemctl show that the caller provides. */
void unit_read(struct unit *u, FILE *shown);

/* Writes the path by which this process reaches what the service sees at `path`, and returns NULL.
 * If the service sees nothing there, returns the unit's setting that is the cause. */
const char *unit_locate(const struct unit *u, const char *path, char out[static PATH_MAX]);

void unit_fini(struct unit *u);

#endif
