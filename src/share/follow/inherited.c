/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/inherited.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/follow/walk.h"
#include "sys/file_acl.h"
#include "cli/own_path.h"

struct closing {
	const struct store *store;
	struct fault *fault;
};

static bool hands_down_writing(int folder, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", folder, name);
	return own_path_hands_down_writing(path);
}

static bool enters(void *, const struct walk_entry *e)
{
	return !*e->path || hands_down_writing(e->folder, e->name);
}

/* With an ACL, the group's bits are a mask for all its entries. Returns 0 or an errno. */
static int close_to_others(const struct walk_entry *e)
{
	int fd = openat(e->folder, e->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return errno;
	bool is_closed = fstat(fd, &st) == 0 &&
	                 fchmod(fd, st.st_mode & ALLPERMS & ~(mode_t)(S_IWGRP | S_IWOTH)) == 0 &&
	                 (!S_ISDIR(st.st_mode) || fremovexattr(fd, FILE_ACL_DEFAULT) == 0);
	int error = is_closed ? 0 : errno;
	close(fd);
	return error;
}

/* A folder comes after its contents, so a run that fails or is killed leaves the way to the rest.
 */
static void visit(void *arg, const struct walk_entry *e)
{
	const struct closing *c = arg;
	char path[2 * PATH_MAX + sizeof(STORE_RELEASES)];
	bool is_folder = S_ISDIR(e->st.st_mode);

	if (c->fault->status != 0)
		return;
	bool is_open = is_folder && hands_down_writing(e->folder, e->name);
	if (!is_open && !hands_down_writing(e->folder, "."))
		return;
	if (S_ISREG(e->st.st_mode))
		is_open = e->st.st_mode & (S_IWGRP | S_IWOTH);
	snprintf(path, sizeof(path), "%s/" STORE_RELEASES "/%s", c->store->path, e->path);
	if (e->st.st_uid != geteuid())
		fault_set(c->fault, EXIT_BAD_CONFIG, "unsafePath", "remove it, or leave out --run",
			"another user can change %.400s, and so could choose what the hook runs",
			path);
	else if (is_open && (errno = close_to_others(e)) != 0)
		fault_file(c->fault, errno, "change the ACL of", path);
}

int inherited_revoke(const struct store *s, struct fault *f)
{
	const struct walk walk = {
		visit, enters, .arg = &(struct closing){s, f}, .enters_mounted_top = true};
	int error = walk_folder(&walk, s->top, STORE_RELEASES);

	return error != 0 ? fault_file(f, error, "read", s->path) : f->status;
}
