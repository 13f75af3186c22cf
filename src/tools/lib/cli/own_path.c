/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/own_path.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "sys/fd.h"
#include "sys/file_acl.h"

#define LINKS_MAX 40 /* as in the kernel */
#define NOBODY    65534

struct way {
	bool is_strict;
	uid_t root;              /* the owner of "/", who has another number in a user namespace */
	int at;                  /* the folder that has been reached, */
	char *real;              /* its path, without a slash at the end, */
	char rest[2 * PATH_MAX]; /* and what is left to resolve */
	struct fault *fault;
};

static bool is_trusted(uid_t root, uid_t uid)
{
	return uid == 0 || uid == root || uid == geteuid();
}

static bool has_own_group(const struct stat *st)
{
	return st->st_gid == 0 || st->st_gid == getegid();
}

/* Whether an ACL of the folder with this status lets another user write. */
static bool names_a_writer(const char *path, const struct stat *st, uid_t root, const char *kind)
{
	struct file_acl acl = {};

	(void)getxattr(*path ? path : "/", kind, &acl, sizeof(acl));
	for (size_t i = 0; i < FILE_ACL_ENTRIES; i++) {
		const struct posix_acl_xattr_entry *e = &acl.entries[i];
		unsigned tag = le16toh(e->e_tag);
		if (!(le16toh(e->e_perm) & ACL_WRITE))
			continue;
		if (tag == ACL_GROUP || tag == ACL_OTHER)
			return true;
		if (tag == ACL_GROUP_OBJ && (st->st_mode & S_ISGID) && !has_own_group(st))
			return true;
		if (tag == ACL_USER && !is_trusted(root, le32toh(e->e_id)))
			return true;
	}
	return false;
}

bool own_path_hands_down_writing(const char *folder)
{
	struct stat st;

	return stat(folder, &st) == 0 && names_a_writer(folder, &st, 0, FILE_ACL_DEFAULT);
}

/* In a sticky folder such as /tmp, others can add names, but cannot replace ours. The last folder's
 * default ACL counts too, because all that is made in it inherits that. */
static bool is_open_to_others(const struct way *w, const struct stat *st, bool is_last)
{
	if (!is_trusted(w->root, st->st_uid))
		return true;
	if (is_last && names_a_writer(w->real, st, w->root, FILE_ACL_DEFAULT))
		return true;
	if ((st->st_mode & S_ISVTX) && !is_last)
		return false;
	if (!(st->st_mode & S_IWGRP))
		return st->st_mode & S_IWOTH;
	return (st->st_mode & S_IWOTH) || !has_own_group(st) ||
	       names_a_writer(w->real, st, w->root, FILE_ACL_ACCESS);
}

/* A follower for FOLDER/current would write into a release, and its programs would see no change.
 */
static bool is_followers_store(const struct way *w)
{
	const char *name = strrchr(w->real, '/');
	struct stat st;

	if (!name || strcmp(name, "/releases") != 0)
		return false;
	return fstatat(w->at, ".channel", &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       is_trusted(w->root, st.st_uid);
}

static int check_folder(const struct way *w, bool is_last)
{
	struct stat st;

	if (is_followers_store(w))
		return fault_set(w->fault, EXIT_USAGE, "noFolder",
			"give the folder that has 'current' in it, or one outside it",
			"the path leads into %s, where a follower keeps its releases", w->real);
	if (!w->is_strict || (fstat(w->at, &st) == 0 && !is_open_to_others(w, &st, is_last)))
		return 0;
	return fault_set(w->fault, EXIT_BAD_CONFIG, "unsafePath",
		"choose a folder that only you and root can change, or leave out --run",
		"another user can change %s, and so could choose what the hook runs",
		*w->real ? w->real : "/");
}

static int open_or_make(int folder, const char *name)
{
	int fd = openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	if (fd >= 0 || errno != ENOENT)
		return fd;
	mode_t mask = umask(0022);
	umask(mask & 0022);
	bool is_there = mkdirat(folder, name, 0777) == 0 || errno == EEXIST;
	umask(mask);
	return is_there ? openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC) : -1;
}

/* Puts the target of the open link before the rest. Returns 0 or an errno. */
static int expand_link(struct way *w, int link)
{
	char target[sizeof(w->rest)];
	ssize_t len = readlinkat(link, "", target, PATH_MAX);

	if (len < 0)
		return errno;
	if (snprintf(target + len, PATH_MAX, "/%s", w->rest) >= PATH_MAX)
		return ENAMETOOLONG;
	strcpy(w->rest, target);
	return 0;
}

/* Makes the open folder with this name the one that has been reached. Returns 0 or an errno. */
static int enter(struct way *w, int fd, const char *name)
{
	size_t len = strlen(w->real);

	fd_close(w->at);
	w->at = fd;
	if (strcmp(name, "/") == 0)
		*w->real = '\0';
	else if (strcmp(name, "..") == 0)
		*(len > 0 ? strrchr(w->real, '/') : w->real) = '\0';
	else if (strcmp(name, ".") != 0 &&
		 (size_t)snprintf(w->real + len, PATH_MAX - len, "/%s", name) >= PATH_MAX - len)
		return ENAMETOOLONG;
	return 0;
}

/* Resolves the first name of the rest. Returns 0 or an errno, unless it sets w->fault. */
static int take_step(struct way *w, int *links)
{
	char name[sizeof(w->rest)];
	size_t len = *w->rest == '/' ? 1 : strcspn(w->rest, "/");
	const char *next = w->rest + len + strspn(w->rest + len, "/");
	struct stat st;

	snprintf(name, sizeof(name), "%.*s", (int)len, w->rest);
	memmove(w->rest, next, strlen(next) + 1);
	if (w->at >= 0 && check_folder(w, false) != 0)
		return 0;
	int fd = open_or_make(w->at, name);
	if (fd < 0 || fstat(fd, &st) != 0)
		return errno;
	if (S_ISDIR(st.st_mode))
		return enter(w, fd, name);
	int error = !S_ISLNK(st.st_mode)   ? ENOTDIR
	            : ++*links > LINKS_MAX ? ELOOP
	                                   : expand_link(w, fd);
	close(fd);
	if (error == 0 && (w->is_strict || geteuid() == 0) && !is_trusted(w->root, st.st_uid))
		fault_set(w->fault, EXIT_BAD_CONFIG, "unsafePath",
			"give the folder that it leads to", "%s/%s is a link of another user",
			w->real, name);
	return error;
}

/* Whether an NFS server seems to take root for the user nobody: it has given the folder to that
 * user, or does not let root write to it. */
static bool is_root_squashed(const char *folder)
{
	struct statfs fs;
	struct stat st;

	if (geteuid() != 0 || statfs(folder, &fs) != 0 || fs.f_type != NFS_SUPER_MAGIC)
		return false;
	if (access(folder, W_OK) != 0)
		return errno == EACCES;
	return stat(folder, &st) == 0 && st.st_uid == NOBODY;
}

int own_path_explain(const char *folder, struct fault *f)
{
	bool is_refusal = f->status == EXIT_NOT_PERMITTED || f->status == EXIT_BAD_CONFIG;

	if (is_refusal && is_root_squashed(folder))
		fault_hint(f, OWN_PATH_SQUASHED);
	return f->status;
}

int own_path_open(const char *path, bool is_strict, char real[static PATH_MAX], struct fault *f)
{
	struct way w = {is_strict, .at = -1, .real = real, .fault = f};
	struct stat top;
	int links = 0, fd = -1;
	int error = stat("/", &top) != 0 || (*path != '/' && !getcwd(w.rest, PATH_MAX)) ? errno : 0;

	if (error == 0 && snprintf(w.rest + strlen(w.rest), PATH_MAX, "/%s", path) >= PATH_MAX)
		error = ENAMETOOLONG;
	w.root = error == 0 ? top.st_uid : 0;
	*real = '\0';
	while (error == 0 && f->status == 0 && *w.rest)
		error = take_step(&w, &links);
	if (error == 0 && f->status == 0 && check_folder(&w, true) == 0 &&
		(fd = openat(w.at, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
		error = errno;
	fd_close(w.at);
	if (!*real)
		strcpy(real, "/");
	if (error != 0)
		fault_file(f, error, "write to", path);
	own_path_explain(real, f);
	return fd;
}
