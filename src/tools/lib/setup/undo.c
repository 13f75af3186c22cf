/* SPDX-License-Identifier: BSD-2-Clause */
#include "setup/undo.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "sys/replace.h"
#include "cli/cells.h"

#define NAMES_MAX  100
#define COPY_BYTES (64 << 20)

/* Hard-links the file to the first free name of FILE.old, FILE.old-2, … Returns 0, or -1 with errno
 * set. */
static int link_old(const char *path, char old[static PATH_MAX])
{
	for (int i = 1; i <= NAMES_MAX; i++) {
		int len = i == 1 ? snprintf(old, PATH_MAX, "%s.old", path)
		                 : snprintf(old, PATH_MAX, "%s.old-%d", path, i);
		errno = ENAMETOOLONG;
		if (len < PATH_MAX && link(path, old) == 0)
			return 0;
		if (errno != EEXIST)
			break;
	}
	return -1;
}

static int add(struct undo *u, const char *path, const char *old, bool stays, struct fault *f)
{
	if (!u->files)
		u->files = json_array();
	if (json_array_append_new(
		    u->files, json_pack("{s:o, s:o, s:b}", "path", json_string_nocheck(path), "old",
				      json_string_nocheck(old), "stays", (int)stays)) == 0)
		return 0;
	return fault_no_memory(f);
}

int undo_remember(struct undo *u, const char *path, bool stays, struct fault *f)
{
	char old[PATH_MAX];

	if (link_old(path, old) == 0)
		return add(u, path, old, stays, f);
	if (errno == ENOENT)
		return add(u, path, "", false, f);
	return fault_file(f, errno, "change", path);
}

/* Puts a copy of a file in its place. Returns 0 or an errno. */
static int replace_by_copy(const char *path)
{
	char temp[PATH_MAX + 8];
	struct replace r = {.folder = AT_FDCWD, .name = path, .temp = temp, .sync = true};
	int from = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	ssize_t n = 1;

	if (from < 0)
		return errno == ENOENT ? 0 : errno;
	snprintf(temp, sizeof(temp), "%s.copy", path);
	replace_open(&r, 0600);
	while (r.error == 0 && n > 0)
		if ((n = sendfile(r.fd, from, NULL, COPY_BYTES)) < 0)
			r.error = errno;
	if (r.error == 0)
		r.error = fstat(from, &st) == 0 ? replace_copy_access(r.fd, path, &st) : errno;
	close(from);
	return replace_finish(&r);
}

int undo_remember_copy(struct undo *u, const char *path, struct fault *f)
{
	if (undo_remember(u, path, false, f) != 0)
		return f->status;
	int error = replace_by_copy(path);
	return error == 0 ? 0 : fault_file(f, error, "back up", path);
}

int undo_made(struct undo *u, const char *path, struct fault *f)
{
	return add(u, path, "", false, f);
}

static bool restore(const char *path, const char *old)
{
	if (!*old)
		return remove(path) == 0 || errno == ENOENT;
	if (rename(old, path) != 0)
		return false;
	unlink(old); /* rename() leaves both names if they are links to the same file */
	return true;
}

bool undo_all(struct undo *u)
{
	bool whole = true;

	for (size_t i = json_array_size(u->files); i-- > 0;) {
		const json_t *file = json_array_get(u->files, i);
		whole &= restore(reply_text(file, "path"), reply_text(file, "old"));
	}
	json_decref(u->files);
	u->files = NULL;
	return whole;
}

json_t *undo_forget(struct undo *u)
{
	json_t *kept = json_array();

	for (size_t i = 0; i < json_array_size(u->files); i++) {
		const json_t *file = json_array_get(u->files, i);
		const char *old = reply_text(file, "old");
		if (*old && reply_flag(file, "stays"))
			json_array_append_new(kept, json_string(old));
		else if (*old)
			unlink(old);
	}
	json_decref(u->files);
	u->files = NULL;
	return kept;
}
