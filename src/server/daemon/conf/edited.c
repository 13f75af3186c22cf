/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/edited.h"

#include <stdio.h>
#include <sys/stat.h>

#include "daemon/conf/cmdline.h"

/* File timestamps may be this coarse, so a file that has just changed could change again without a
 * new timestamp. */
#define FRESH_S 2

struct look {
	uint64_t stamp;
	int64_t newest;
};

/* Adds the file's ctime to the sum, which therefore changes whenever any file does. */
static void stamp_file(struct look *l, const char *name)
{
	struct stat st;

	if (stat(name, &st) != 0)
		return;
	l->stamp += (uint64_t)st.st_ctim.tv_sec * 1000000000 + (uint64_t)st.st_ctim.tv_nsec;
	if (st.st_ctim.tv_sec > l->newest)
		l->newest = st.st_ctim.tv_sec;
}

bool edited_look(struct edited *e, const struct conf *conf, int64_t now_s)
{
	struct look now = {};
	const char *main_file = conf->src.main_file ? conf->src.main_file : CMDLINE_DEFAULT_FILE;
	char folder[4096];

	/* Adding or removing a drop-in file changes its folder's ctime. */
	if ((size_t)snprintf(folder, sizeof(folder), "%s.d", main_file) < sizeof(folder))
		stamp_file(&now, folder);
	if (!conf->src.main_file)
		stamp_file(&now, main_file);
	for (const struct conf_name *n = conf->src.names; n; n = n->next)
		stamp_file(&now, n->name);
	stamp_file(&now, conf->c.password_file);
	stamp_file(&now, conf->c.clients.keys_file);
	stamp_file(&now, conf->c.records.blocked_file);
	stamp_file(&now, conf->c.records.allowed_file);
	bool changed = e->stamp && e->stamp != now.stamp;
	e->stamp = now.stamp;
	return changed || now_s - now.newest <= FRESH_S;
}
