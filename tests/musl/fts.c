/* SPDX-License-Identifier: BSD-2-Clause */
/* musl has no fts(3), and Debian does not have Alpine's library for it. So build.sh makes one of
 * glibc's fts.o. That calls the C library by internal names, and has an errno of its own. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

_Thread_local int __libc_errno;

/* Defines a function that makes `call`. The caller's errno is `outer`, the callee's `inner`. */
#define FORWARD(type, head, call, outer, inner)                                                    \
	type head                                                                                  \
	{                                                                                          \
		inner = outer;                                                                     \
		type result = call;                                                                \
		outer = inner;                                                                     \
		return result;                                                                     \
	}
#define TO_MUSL(type, head, call)  FORWARD(type, head, call, __libc_errno, errno)
#define TO_GLIBC(type, head, call) FORWARD(type, head, call, errno, __libc_errno)

typedef int order(const FTSENT **a, const FTSENT **b);

FTS *glibc_fts_open(char *const *paths, int how, order *by);
FTSENT *glibc_fts_read(FTS *fts);

TO_MUSL(int, __open(const char *path, int flags), open(path, flags))
TO_MUSL(int, __close(int fd), close(fd))
TO_MUSL(int, __fchdir(int fd), fchdir(fd))
TO_MUSL(int, __stat(const char *path, struct stat *st), stat(path, st))
TO_MUSL(int, __lstat(const char *path, struct stat *st), lstat(path, st))
TO_MUSL(int, __fstat64(int fd, struct stat *st), fstat(fd, st))
TO_MUSL(DIR *, __opendir(const char *path), opendir(path))
TO_MUSL(struct dirent *, __readdir(DIR *dir), readdir(dir))
TO_MUSL(int, __closedir(DIR *dir), closedir(dir))
TO_GLIBC(FTS *, fts_open(char *const *paths, int how, order *by), glibc_fts_open(paths, how, by))
TO_GLIBC(FTSENT *, fts_read(FTS *fts), glibc_fts_read(fts))
