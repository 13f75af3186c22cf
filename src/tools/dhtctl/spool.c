/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"

static const char *folder_of(void)
{
	const char *given = getenv("TMPDIR");

	return given && given[0] ? given : "/var/tmp";
}

static int set_spool_fault(struct fault *f)
{
	return fault_set(f, EXIT_FAILED, "file", "set TMPDIR to a folder with enough free space",
		"cannot use a temporary file in %s: %s", folder_of(), strerror(errno));
}

/* Creates a temporary file and unlinks it at once. Returns its descriptor, or -1 with errno set. */
static int open_nameless(void)
{
	char path[PATH_MAX];
	int fd;

	errno = ENAMETOOLONG;
	if (snprintf(path, sizeof(path), "%s/dhtctl-XXXXXX", folder_of()) >= (int)sizeof(path))
		return -1;
	fd = mkostemp(path, O_CLOEXEC);
	if (fd >= 0)
		unlink(path);
	return fd;
}

int spool_open(struct spool *s, struct fault *f)
{
	int fd = open_nameless();

	if (fd < 0)
		return set_spool_fault(f);
	s->file = fdopen(fd, "w+");
	if (!s->file) {
		set_spool_fault(f);
		close(fd);
		return f->status;
	}
	s->records = 0;
	pages_begin(&s->pages, s->file);
	return 0;
}

void spool_close(struct spool *s)
{
	fclose(s->file);
}

int spool_add(struct spool *s, struct span hash, const struct record *r, struct fault *f)
{
	s->records++;
	pages_add(&s->pages, hash, r);
	return ferror(s->file) ? set_spool_fault(f) : 0;
}

int spool_rewind(struct spool *s, struct fault *f)
{
	pages_end(&s->pages);
	if (fflush(s->file) != 0 || ferror(s->file) || fseek(s->file, 0, SEEK_SET) != 0)
		return set_spool_fault(f);
	return 0;
}

int spool_next(struct spool *s, struct fault *f)
{
	uint64_t offset = 0;
	int len = pages_next(s->file, s->page, &offset);

	if (len >= 0)
		return len;
	if (!ferror(s->file))
		errno = EIO;
	set_spool_fault(f);
	return -1;
}
