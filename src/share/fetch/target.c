/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/target.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hex.h"
#include "base/sha256.h"
#include "folder/beneath.h"
#include "sys/replace.h"

#define STAGED     ".new.part"
#define STAGED_MAX (64 + sizeof(STAGED))
#define READ_LEN   (128 * 1024)

/* The folder, final name and temporary name of an entry. */
struct spot {
	int folder; /* a descriptor that struct target owns */
	const char *name;
	char staged[STAGED_MAX];
};

int target_open(struct target *t, const char *path)
{
	char above[PATH_MAX];

	*t = (struct target){.path = path, .top = -1, .inner = -1};
	if (snprintf(above, sizeof(above), "%s/", path) >= (int)sizeof(above))
		return ENAMETOOLONG;
	/* With SIGXFSZ ignored, exceeding the file size limit is a write error, like a full
	 * disk. */
	signal(SIGXFSZ, SIG_IGN);
	for (char *slash = above; (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		if (access(above, F_OK) != 0 && mkdir(above, 0777) != 0 && errno != EEXIST)
			return errno;
	}
	t->top = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return t->top < 0 ? errno : 0;
}

void target_close(struct target *t)
{
	if (t->inner >= 0)
		close(t->inner);
	if (t->top >= 0)
		close(t->top);
	t->inner = t->top = -1;
}

/* Other errors count as success, because some network file systems cannot lock a folder. */
bool target_lock(const struct target *t, bool waits)
{
	while (flock(t->top, waits ? LOCK_EX : LOCK_EX | LOCK_NB) != 0)
		if (errno != EINTR)
			return errno != EWOULDBLOCK;
	return true;
}

int target_sync(const struct target *t)
{
	return syncfs(t->top) == 0 ? 0 : errno;
}

/* ---- Folders ---- */

/* Opens a folder below `top`, creating missing ones as mkdir -p does. Returns a descriptor, or -1
 * with errno. */
static int make_folders(int top, const char *path)
{
	int fd = beneath_open_folder(top, path), at = top;
	char name[NAME_MAX + 1];
	struct stat st;

	if (fd >= 0)
		return fd;
	for (size_t len; *path && at >= 0; path += len + (path[len] == '/'), at = fd) {
		len = strcspn(path, "/");
		snprintf(name, sizeof(name), "%.*s", (int)len, path);
		bool is_there = fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
		fd = is_there || mkdirat(at, name, 0777) == 0 || errno == EEXIST
		             ? beneath_open_folder(at, name)
		             : -1;
		int error = is_there && S_ISLNK(st.st_mode) ? ELOOP : errno;
		if (at != top)
			close(at);
		errno = error;
	}
	return fd;
}

static int find_spot(struct target *t, const struct sums_entry *e, struct spot *out)
{
	const char *slash = strrchr(e->name, '/');
	size_t len = slash ? (size_t)(slash - e->name) : 0;

	*out = (struct spot){.folder = t->top, .name = slash ? slash + 1 : e->name};
	hex_encode(e->sha256, sizeof(e->sha256), out->staged);
	strcat(out->staged, STAGED);
	if (!slash)
		return 0;
	if (t->inner < 0 || strncmp(t->inner_name, e->name, len) != 0 || t->inner_name[len]) {
		if (t->inner >= 0)
			close(t->inner);
		snprintf(t->inner_name, sizeof(t->inner_name), "%.*s", (int)len, e->name);
		t->inner = make_folders(t->top, t->inner_name);
	}
	out->folder = t->inner;
	return t->inner < 0 ? errno : 0;
}

/* ---- Files ---- */

static int write_all(int fd, const uint8_t *data, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, data, len);
		if (n < 0 && errno != EINTR)
			return errno;
		data += n > 0 ? n : 0;
		len -= n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* Reads a file to its end, and writes it to `copy` unless that is -1. ESTALE: the hash is wrong. */
static int check(struct target *t, const struct sums_entry *e, int fd, off_t size, int copy)
{
	uint8_t buffer[READ_LEN], found[32];
	struct sha256_ctx state;
	uint64_t done = 0;
	int error = 0;

	sha256_init(&state);
	for (ssize_t n; error == 0 && (n = read(fd, buffer, sizeof(buffer))) != 0;) {
		if (n < 0) {
			error = errno == EINTR ? 0 : errno;
			continue;
		}
		sha256_update(&state, (size_t)n, buffer);
		error = copy >= 0 ? write_all(copy, buffer, (size_t)n) : 0;
		done += (uint64_t)n;
		if (t->reading)
			t->reading(t->arg, e->name, done, (uint64_t)size);
	}
	sha256_result(&state, found);
	return error == 0 && memcmp(found, e->sha256, sizeof(found)) != 0 ? ESTALE : error;
}

/* Returns `mode` with the executable bits as the list says. An executable file may be run by each
 * user that may read it. */
static mode_t mode_for(const struct sums_entry *e, mode_t mode)
{
	mode &= 0777;
	if (e->size == SUMS_NO_SIZE || (e->kind == SUMS_EXECUTABLE) == !!(mode & S_IXUSR))
		return mode;
	return e->kind == SUMS_EXECUTABLE ? mode | (mode & 0444) >> 2 : mode & 0666;
}

bool target_has(struct target *t, const struct sums_entry *e)
{
	struct stat st;
	int fd = beneath_open_file(t->top, e->name, &st);

	if (fd < 0)
		return false;
	bool is_right = (e->size == SUMS_NO_SIZE || e->size == (uint64_t)st.st_size) &&
	                check(t, e, fd, st.st_size, -1) == 0;
	/* Do not chmod a file with several hard links: one may be outside the folder. */
	if (is_right && mode_for(e, st.st_mode) != (st.st_mode & 0777))
		is_right = st.st_nlink == 1 && fchmod(fd, mode_for(e, st.st_mode)) == 0;
	close(fd);
	return is_right;
}

/* Gives the new file the owner and mode of the one that it replaces. Errors are tolerated: not
 * every file system has owners and modes, and only root may change the owner. */
static void dress(const struct spot *s, const struct sums_entry *e, int fd)
{
	struct stat own, old;

	if (fstat(fd, &own) != 0)
		return;
	if (fstatat(s->folder, s->name, &old, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(old.st_mode))
		old = own;
	if ((old.st_uid != own.st_uid || old.st_gid != own.st_gid) &&
		fchown(fd, old.st_uid, old.st_gid) != 0)
		old.st_mode |= S_IRUSR;
	if (mode_for(e, old.st_mode) != (own.st_mode & 0777))
		(void)fchmod(fd, mode_for(e, old.st_mode));
}

/* Closes the temporary file. Renames it to its final name, or removes it after an error. */
static int finish(const struct spot *s, const struct sums_entry *e, int fd, int error)
{
	struct replace r = {
		.folder = s->folder, .name = s->name, .temp = s->staged, .fd = fd, .error = error};

	if (error == 0)
		dress(s, e, fd);
	return replace_finish(&r);
}

static int create(struct target *t, const struct sums_entry *e, struct spot *s, int *fd)
{
	const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
	int error = find_spot(t, e, s);

	if (error != 0)
		return error;
	*fd = openat(s->folder, s->staged, flags, 0666);
	if (*fd < 0 && errno == EEXIST && unlinkat(s->folder, s->staged, 0) == 0)
		*fd = openat(s->folder, s->staged, flags, 0666);
	return *fd < 0 ? errno : 0;
}

int target_write(struct target *t, const struct sums_entry *e, const void *data, size_t len)
{
	struct spot s;
	int fd = -1, error = create(t, e, &s, &fd);

	return error ? error : finish(&s, e, fd, write_all(fd, data, len));
}

int target_copy(struct target *t, const struct sums_entry *e, const struct sums_entry *from)
{
	struct spot s;
	struct stat st;
	int fd = -1, source = beneath_open_file(t->top, from->name, &st);

	if (source < 0)
		return errno;
	int error = create(t, e, &s, &fd);
	if (error == 0)
		error = finish(&s, e, fd, check(t, e, source, st.st_size, fd));
	close(source);
	return error;
}

int target_stage(struct target *t, const struct sums_entry *e, char path[static PATH_MAX])
{
	struct spot s;
	struct stat st;
	int error = find_spot(t, e, &s);

	if (error != 0)
		return error;
	if (fstatat(s.folder, s.name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode))
		return EISDIR;
	if (fstatat(s.folder, s.staged, &st, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISREG(st.st_mode) &&
		unlinkat(s.folder, s.staged, 0) != 0)
		return errno;
	return snprintf(path, PATH_MAX, "%s/%.*s%s", t->path, (int)(s.name - e->name), e->name,
		       s.staged) < PATH_MAX
	               ? 0
	               : ENAMETOOLONG;
}

int target_commit(struct target *t, const struct sums_entry *e)
{
	struct spot s;
	struct stat st;
	int error = find_spot(t, e, &s);

	if (error != 0)
		return error;
	int fd = beneath_open_file(s.folder, s.staged, &st);
	return fd < 0 ? errno : finish(&s, e, fd, 0);
}

/* ---- Links ---- */

static int make_link(struct target *t, const struct sums_entry *e)
{
	char old[PATH_MAX];
	struct spot s;
	int error = find_spot(t, e, &s);

	if (error != 0)
		return error;
	ssize_t len = readlinkat(s.folder, s.name, old, sizeof(old));
	if (len == (ssize_t)strlen(e->target) && memcmp(old, e->target, (size_t)len) == 0)
		return 0;
	unlinkat(s.folder, s.staged, 0);
	if (symlinkat(e->target, s.folder, s.staged) == 0 &&
		renameat(s.folder, s.staged, s.folder, s.name) == 0)
		return 0;
	error = errno;
	unlinkat(s.folder, s.staged, 0);
	return error;
}

int target_make(struct target *t, const struct sums_entry *e)
{
	if (e->kind == SUMS_LINK)
		return make_link(t, e);
	int fd = make_folders(t->top, e->name);
	if (fd < 0)
		return errno;
	close(fd);
	return 0;
}
