/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int open_nameless(const char *folder)
{
	int fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	char name[4096];

	/* Not every file system supports O_TMPFILE. */
	if (fd < 0 && snprintf(name, sizeof(name), "%s/spool.XXXXXX", folder) < (int)sizeof(name) &&
		(fd = mkostemp(name, O_CLOEXEC)) >= 0)
		unlink(name);
	return fd;
}

static bool spool_open(void *arg, uint64_t total, struct line_addresses *out)
{
	struct spool *s = arg;
	const struct spool_conf *conf = s->conf;

	/* Once bytes have arrived, it is too late. */
	if (s->file->ring || total == 0 || total > conf->limit || conf->addresses.count == 0 ||
		(s->fd = open_nameless(conf->folder)) < 0)
		return false;
	int copy = dup(s->fd);
	s->part = copy >= 0 ? upload_open(conf->uploads, s->sha256, copy, total, conf->limit)
	                    : NULL;
	if (!s->part)
		close(s->fd);
	else if (fallocate(s->fd, 0, 0, (off_t)total) != 0 && errno != EOPNOTSUPP)
		spool_discard(s);
	s->file->fd = s->part ? s->fd : -1;
	*out = conf->addresses;
	return s->part != NULL;
}

static void spool_tell(void *arg, const struct line_status *status)
{
	struct spool *s = arg;

	if (s->file->fd < 0)
		spool_discard(s);
	if (s->part)
		upload_update(s->part, status);
}

struct outlet spool_outlet(struct spool *s)
{
	return (struct outlet){spool_open, spool_tell, s, NULL};
}

void spool_discard(struct spool *s)
{
	if (!s->part)
		return;
	upload_close(s->part);
	close(s->fd);
	s->part = NULL;
	s->file->fd = -1;
}
