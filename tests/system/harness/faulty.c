/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * faulty: a library to preload. It makes calls for one folder fail and stall, like a bad disk, and
 * writes them down.
 *
 *     FAULTY_FOLDER    the folder; calls for anything else pass
 *     FAULTY_CONTROL   a file with a struct control, which the test changes while the program runs
 *     FAULTY_TRACE     gets each call that changes the folder, as a struct entry, its names and its
 *                      bytes; not set: nothing is written down
 *     FAULTY_MAP       the size in bytes for a map of LMDB that was to be of 64 MB
 *     FAULTY_UNTIMED   if set, datagrams get no timestamps, so that no request counts as late
 *
 * It sees only calls that the program and LMDB make by name, not those that libc makes within
 * itself.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include <dlfcn.h>
#include <lmdb.h>

/* In the order of faulty.py. */
enum kind {
	WRITE,
	FDATASYNC,
	FSYNC,
	OPEN,
	MMAP,
	TRUNCATE,
	RENAME,
	UNLINK,
	LINK,
	CHMOD,
	ALLOCATE,
	TERMINATE, /* kill() with SIGTERM, whatever the folder */
	KINDS
};

/* Applies to `count` calls from number `first` on (0: none): they wait, and then fail. A write may
 * be cut short instead. A wait ends early when the test changes `first`. */
struct rule {
	_Atomic(int64_t) calls, first, count, error, cut, delay_ms, hits;
};

struct control {
	_Atomic(int64_t) wall_ms; /* how far the wall clock is ahead */
	_Atomic(int64_t) boot_ms; /* … and the boot clock */
	struct rule rules[KINDS];
};

struct entry {
	uint64_t start_ns, end_ns;
	int64_t offset;
	uint64_t inode;
	uint32_t kind, flags;
	int32_t error;
	uint32_t name, other, bytes; /* lengths of what follows */
};

static struct control none, *control = &none;
static char folder[PATH_MAX];
static size_t folder_len;
static int trace = -1;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

[[gnu::constructor]] static void begin(void)
{
	const char *path = getenv("FAULTY_FOLDER"), *file = getenv("FAULTY_CONTROL");
	const char *written = getenv("FAULTY_TRACE");

	if (!path || !file || !realpath(path, folder))
		return;
	folder_len = strlen(folder);
	int fd = (int)syscall(SYS_openat, AT_FDCWD, file, O_RDWR | O_CLOEXEC, 0);
	long at = syscall(
		SYS_mmap, NULL, sizeof(*control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (fd < 0 || at == -1)
		_exit(99);
	control = (struct control *)at;
	if (written)
		trace = (int)syscall(SYS_openat, AT_FDCWD, written,
			O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

static uint64_t now_ns(void)
{
	struct timespec t;

	syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* ---- Which calls are affected ---- */

static bool is_inside(const char *path)
{
	return folder_len && strncmp(path, folder, folder_len) == 0 &&
	       (path[folder_len] == '/' || path[folder_len] == 0);
}

static bool path_of_fd(int fd, char out[static PATH_MAX])
{
	char name[32];

	snprintf(name, sizeof(name), "/proc/self/fd/%d", fd);
	ssize_t n = readlink(name, out, PATH_MAX - 1);
	out[n > 0 ? n : 0] = 0;
	return n > 0;
}

static bool is_fd_inside(int fd)
{
	char path[PATH_MAX];

	return folder_len && fd >= 0 && path_of_fd(fd, path) && is_inside(path);
}

static bool is_name_inside(int at, const char *name)
{
	if (name[0] == '/' || at == AT_FDCWD)
		return is_inside(name);
	return is_fd_inside(at);
}

static const char *base_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* ---- What happens to them ---- */

/* Counts a call. True when it is to fail with *error; a write with *cut writes so many bytes
 * instead. */
static bool is_hit(enum kind kind, int *error, int64_t *cut)
{
	struct rule *r = &control->rules[kind];
	int64_t n = atomic_fetch_add(&r->calls, 1) + 1, first = atomic_load(&r->first);
	int64_t delay_ms = atomic_load(&r->delay_ms);

	if (first == 0 || n < first || n - first >= atomic_load(&r->count))
		return false;
	atomic_fetch_add(&r->hits, 1);
	const struct timespec step = {.tv_nsec = (delay_ms < 20 ? delay_ms : 20) * 1000000};
	uint64_t end_ns = now_ns() + (uint64_t)delay_ms * 1000000;
	while (delay_ms && now_ns() < end_ns && atomic_load(&r->first) == first)
		syscall(SYS_nanosleep, &step, NULL);
	*error = (int)atomic_load(&r->error);
	*cut = atomic_load(&r->cut);
	return *error != 0;
}

/* A call and its entry in the trace belong together. A test that kills the process or reads the
 * trace takes this lock first. note() gives it back. */
static void lock_trace(void)
{
	while (trace >= 0 && syscall(SYS_flock, trace, LOCK_EX) != 0)
		if (errno != EINTR)
			_exit(99);
}

static void note(struct entry *e, const char *name, const char *other, const struct iovec *v, int n)
{
	struct iovec all[64 + 3];

	if (trace < 0)
		return;
	e->end_ns = now_ns();
	e->name = (uint32_t)strlen(name);
	e->other = (uint32_t)strlen(other);
	all[0] = (struct iovec){e, sizeof(*e)};
	all[1] = (struct iovec){(void *)(uintptr_t)name, e->name};
	all[2] = (struct iovec){(void *)(uintptr_t)other, e->other};
	if (n > 64)
		_exit(99);
	for (int i = 0; i < n; i++)
		all[3 + i] = v[i];
	size_t len = sizeof(*e) + e->name + e->other + e->bytes;
	if (syscall(SYS_writev, trace, all, n + 3) != (long)len)
		_exit(99);
	syscall(SYS_flock, trace, LOCK_UN);
}

static uint64_t inode_of(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 ? st.st_ino : 0;
}

static struct entry entry_of(enum kind kind, int fd)
{
	return (struct entry){
		.kind = kind,
		.start_ns = now_ns(),
		.inode = fd >= 0 ? inode_of(fd) : 0,
		.flags = fd >= 0 ? (uint32_t)fcntl(fd, F_GETFL) : 0,
	};
}

/* Keeps only the first bytes of some buffers. Returns how many buffers that takes. */
static int cut_to(struct iovec *out, const struct iovec *v, int n, size_t bytes)
{
	int used = 0;

	for (; used < n && used < 64 && bytes; used++) {
		out[used] = v[used];
		if (out[used].iov_len > bytes)
			out[used].iov_len = bytes;
		bytes -= out[used].iov_len;
	}
	return used;
}

static size_t length_of(const struct iovec *v, int n)
{
	size_t len = 0;

	for (int i = 0; i < n; i++)
		len += v[i].iov_len;
	return len;
}

/* offset -1: at the file's own position. */
static ssize_t put(int fd, const struct iovec *v, int n, off_t offset)
{
	struct iovec some[64];
	struct entry e;
	int64_t cut = 0;
	int error = 0;
	long done = -1;

	pthread_mutex_lock(&lock);
	e = entry_of(WRITE, fd);
	e.offset = offset < 0 ? lseek(fd, 0, SEEK_CUR) : offset;
	bool hit = is_hit(WRITE, &error, &cut);
	size_t len = hit ? (size_t)cut : length_of(v, n);
	n = cut_to(some, v, n, len);
	lock_trace();
	if (!hit || cut)
		done = offset < 0 ? syscall(SYS_writev, fd, some, n)
		                  : syscall(SYS_pwritev, fd, some, n, offset, 0L);
	e.error = hit ? error : done < 0 ? errno : 0;
	n = cut_to(some, some, n, done > 0 ? (size_t)done : 0);
	e.bytes = done > 0 ? (uint32_t)done : 0;
	note(&e, "", "", some, n);
	pthread_mutex_unlock(&lock);
	if (done < 0 && hit)
		errno = error;
	return (ssize_t)done;
}

/* Makes a call that changes the folder, or lets it fail, and writes it down. */
static int64_t change(enum kind kind, int fd, const char *name, const char *other, int64_t offset,
	long number, const long a[static 5])
{
	int64_t cut, done = -1;
	int error = 0;

	pthread_mutex_lock(&lock);
	struct entry e = entry_of(kind, fd);
	e.offset = offset;
	bool hit = is_hit(kind, &error, &cut);
	lock_trace();
	if (hit)
		errno = error;
	else
		done = syscall(number, a[0], a[1], a[2], a[3], a[4]);
	e.error = error = done < 0 ? errno : 0;
	if (kind == OPEN && done >= 0) {
		e.inode = inode_of((int)done);
		e.flags = (uint32_t)a[2];
	}
	note(&e, name, other, NULL, 0);
	pthread_mutex_unlock(&lock);
	errno = error;
	return done;
}

/* ---- The calls ---- */

#define SHOWN [[gnu::visibility("default")]]

SHOWN ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
	struct iovec v = {(void *)(uintptr_t)buf, n};

	if (!is_fd_inside(fd))
		return syscall(SYS_pwrite64, fd, buf, n, offset);
	return put(fd, &v, 1, offset);
}

SHOWN ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset)
{
	return pwrite(fd, buf, n, offset);
}

SHOWN ssize_t write(int fd, const void *buf, size_t n)
{
	struct iovec v = {(void *)(uintptr_t)buf, n};

	if (!is_fd_inside(fd))
		return syscall(SYS_write, fd, buf, n);
	return put(fd, &v, 1, -1);
}

SHOWN ssize_t writev(int fd, const struct iovec *iovec, int count)
{
	return is_fd_inside(fd) ? put(fd, iovec, count, -1) : syscall(SYS_writev, fd, iovec, count);
}

SHOWN ssize_t pwritev(int fd, const struct iovec *iovec, int count, off_t offset)
{
	return is_fd_inside(fd) ? put(fd, iovec, count, offset)
	                        : syscall(SYS_pwritev, fd, iovec, count, offset, 0L);
}

static int sync_fd(enum kind kind, long number, int fd)
{
	if (!is_fd_inside(fd))
		return (int)syscall(number, fd);
	return (int)change(kind, fd, "", "", 0, number, (long[]){fd, 0, 0, 0, 0});
}

SHOWN int fsync(int fd)
{
	return sync_fd(FSYNC, SYS_fsync, fd);
}

SHOWN int fdatasync(int fildes)
{
	return sync_fd(FDATASYNC, SYS_fdatasync, fildes);
}

/* It counts as fdatasync(), so that it can fail while fsync() works. */
SHOWN int syncfs(int fd)
{
	return sync_fd(FDATASYNC, SYS_syncfs, fd);
}

SHOWN int ftruncate(int fd, off_t length)
{
	if (!is_fd_inside(fd))
		return (int)syscall(SYS_ftruncate, fd, length);
	return (int)change(
		TRUNCATE, fd, "", "", length, SYS_ftruncate, (long[]){fd, length, 0, 0, 0});
}

static int open_at(int at, const char *path, int flags, mode_t mode)
{
	if (!is_name_inside(at, path))
		return (int)syscall(SYS_openat, at, path, flags, mode);
	return (int)change(OPEN, -1, base_of(path), "", 0, SYS_openat,
		(long[]){at, (long)path, flags, mode, 0});
}

static mode_t mode_of(int flags, va_list more)
{
	return flags & (O_CREAT | O_TMPFILE) ? va_arg(more, mode_t) : 0;
}

SHOWN int openat(int fd, const char *file, int oflag, ...)
{
	va_list more;

	va_start(more, oflag);
	mode_t mode = mode_of(oflag, more);
	va_end(more);
	return open_at(fd, file, oflag, mode);
}

SHOWN int open(const char *file, int oflag, ...)
{
	va_list more;

	va_start(more, oflag);
	mode_t mode = mode_of(oflag, more);
	va_end(more);
	return open_at(AT_FDCWD, file, oflag, mode);
}

SHOWN int unlinkat(int fd, const char *name, int flag)
{
	if (!is_name_inside(fd, name))
		return (int)syscall(SYS_unlinkat, fd, name, flag);
	return (int)change(UNLINK, -1, base_of(name), "", 0, SYS_unlinkat,
		(long[]){fd, (long)name, flag, 0, 0});
}

SHOWN int renameat2(int oldfd, const char *old, int newfd, const char *new, unsigned flags)
{
	if (!is_name_inside(oldfd, old))
		return (int)syscall(SYS_renameat2, oldfd, old, newfd, new, flags);
	return (int)change(RENAME, -1, base_of(old), base_of(new), 0, SYS_renameat2,
		(long[]){oldfd, (long)old, newfd, (long)new, flags});
}

SHOWN int renameat(int oldfd, const char *old, int newfd, const char *new)
{
	return renameat2(oldfd, old, newfd, new, 0);
}

/* For the calls that the trace leaves out. Sets errno if this one is to fail. */
static bool fails(enum kind kind)
{
	int64_t cut;
	int error;

	if (!is_hit(kind, &error, &cut))
		return false;
	errno = error;
	return true;
}

SHOWN int linkat(int fromfd, const char *from, int tofd, const char *to, int flags)
{
	if (is_name_inside(tofd, to) && fails(LINK))
		return -1;
	return (int)syscall(SYS_linkat, fromfd, from, tofd, to, flags);
}

SHOWN int fchmod(int fd, mode_t mode)
{
	if (is_fd_inside(fd) && fails(CHMOD))
		return -1;
	return (int)syscall(SYS_fchmod, fd, mode);
}

SHOWN int fallocate(int fd, int mode, off_t offset, off_t len)
{
	if (is_fd_inside(fd) && fails(ALLOCATE))
		return -1;
	return (int)syscall(SYS_fallocate, fd, mode, offset, len);
}

SHOWN int kill(pid_t pid, int sig)
{
	if (sig == SIGTERM && fails(TERMINATE))
		return -1;
	return (int)syscall(SYS_kill, pid, sig);
}

SHOWN void *mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
	if (is_fd_inside(fd) && fails(MMAP))
		return MAP_FAILED;
	return (void *)syscall(SYS_mmap, addr, len, prot, flags, fd, offset);
}

SHOWN int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	long done = syscall(SYS_clock_gettime, clock_id, tp);

	if (done == 0 && clock_id == CLOCK_REALTIME)
		tp->tv_sec += atomic_load(&control->wall_ms) / 1000;
	if (done == 0 && clock_id == CLOCK_BOOTTIME)
		tp->tv_sec += atomic_load(&control->boot_ms) / 1000;
	return (int)done;
}

SHOWN int setsockopt(int fd, int level, int optname, const void *optval, socklen_t optlen)
{
	if (level == SOL_SOCKET && optname == SO_TIMESTAMP && getenv("FAULTY_UNTIMED"))
		return 0;
	return (int)syscall(SYS_setsockopt, fd, level, optname, optval, optlen);
}

/* Makes the map's first size small, so that it has to grow while a test waits. */
SHOWN int mdb_env_set_mapsize(MDB_env *env, size_t size)
{
	int (*next)(MDB_env *, size_t) = (int (*)(MDB_env *, size_t))(uintptr_t)dlsym(
		RTLD_NEXT, "mdb_env_set_mapsize");
	const char *small = getenv("FAULTY_MAP");

	return next(env, small && size == (size_t)64 << 20 ? (size_t)atol(small) : size);
}
