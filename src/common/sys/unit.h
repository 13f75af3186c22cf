/* SPDX-License-Identifier: BSD-2-Clause */
/* unit: what a service's unit, with its drop-ins, lets it see of the file system, for --check. Only
 * the settings in unit.c are known, with up to UNIT_PATHS paths. */
#ifndef DHT_SYS_UNIT_H
#define DHT_SYS_UNIT_H

#include <limits.h>
#include <stdio.h>

#define UNIT_PATHS 256

/* All zeros is a unit without a sandbox. */
struct unit {
	char user[256];    /* User= */
	char groups[1024]; /* SupplementaryGroups=, with blanks between them */
	bool protects_system, protects_home, has_own_tmp;
	bool closes_home; /* not even a bind mount shows anything there */
	size_t path_count;
	struct unit_path {
		char *name;
		const struct unit_list *list; /* the setting that names it */
		int from; /* a bind mount's source, opened with the caller's rights; or -1 */
	} paths[UNIT_PATHS];
};

/* Fills in u from what systemd says, if that runs. `name` goes to a shell. `user` is a default. */
void unit_ask(struct unit *u, const char *name, const char *user);

/* Like unit_ask(), but parses output of systemctl show that the caller provides. */
void unit_read(struct unit *u, FILE *shown);

/* Writes the path by which this process reaches what the service sees at `path`, and returns NULL.
 * If the service sees nothing there, returns the unit's setting that is the cause. It compares only
 * text, so it does not wait for a mount. */
const char *unit_locate(const struct unit *u, const char *path, char out[static PATH_MAX]);

/* Like unit_locate(), but also judges the place to which the path's symbolic links lead. */
const char *unit_hides(const struct unit *u, const char *path, char out[static PATH_MAX]);

/* Whether the sandbox keeps the service from writing to a folder that exists. */
bool unit_forbids_writing(const struct unit *u, const char *folder);

/* Lets root take on the service's user and groups. Returns false if that is not possible. */
[[nodiscard]] bool unit_become(const struct unit *u);

/* Undoes unit_become(), except for the supplementary groups, which root does not need. It waits for
 * all threads, so it never returns while one of them hangs on a mount. */
void unit_return_to_root(void);

void unit_fini(struct unit *u);

#endif
