/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/textfile.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/bom.h"
#include "sys/fd.h"

/* Returns why a file of this type cannot be read, or NULL if it can. */
static const char *wrong_kind(const struct stat *st)
{
	bool is_null = S_ISCHR(st->st_mode) && st->st_rdev == makedev(1, 3);

	if (S_ISREG(st->st_mode) || is_null)
		return NULL;
	return S_ISDIR(st->st_mode) ? "it is a folder" : "it is not a regular file";
}

/* Reads a file of size bytes. Returns NULL, or an error message. The caller frees *text in either
 * case. */
static const char *read_text(int fd, size_t size, char **text)
{
	size_t used = 0;
	ssize_t n;

	*text = calloc(1, size + 2);
	if (!*text)
		return strerror(ENOMEM);
	while ((n = read(fd, *text + used, size + 1 - used)) > 0)
		used += (size_t)n;
	if (n < 0)
		return strerror(errno);
	if (used > size)
		return "it grew while it was being read";
	int mark = bom_len(*text, used);
	if (mark < 0)
		return BOM_UTF16;
	if (strlen(*text) != used)
		return "it contains a NUL byte, so it is not a text file";
	memmove(*text, *text + mark, used + 1 - (size_t)mark);
	for (char *cr = *text; (cr = strchr(cr, '\r')); cr++)
		if (cr[1] != '\n')
			*cr = '\n';
	return NULL;
}

bool textfile_read(
	struct textfile *t, const char *file, size_t max, char why[static READABLE_TEXT_MAX])
{
	/* O_NONBLOCK: opening a FIFO must not wait for a writer. */
	int fd = open(file, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct stat st;

	*t = (struct textfile){};
	if (fd < 0 || fstat(fd, &st) != 0) {
		readable_error(why, file, errno);
		fd_close(fd);
		return false;
	}
	t->mode = st.st_mode;
	t->read_only_mount = readable_is_mounted(fd);
	const char *wrong = wrong_kind(&st);
	if (!wrong && (uint64_t)st.st_size > max) {
		snprintf(why, READABLE_TEXT_MAX, "File too large: the limit is %zu bytes", max);
		close(fd);
		return false;
	}
	if (!wrong)
		wrong = read_text(fd, (size_t)st.st_size, &t->text);
	close(fd);
	if (!wrong)
		return true;
	snprintf(why, READABLE_TEXT_MAX, "%s", wrong);
	if (t->text)
		sodium_memzero(t->text, (size_t)st.st_size);
	free(t->text);
	t->text = NULL;
	return false;
}
