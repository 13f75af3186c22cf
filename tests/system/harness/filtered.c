/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A preloaded library that puts dht share and dht follow under the system call filters of their
 * units. unit_filter.py makes the filters, and passes them in the environment. Other programs are
 * left alone, and so is a follower with --run, whose unit has no sandbox.
 */
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define BYTE_DIGITS 2

/* dht passes its own name on to dht-share, so the arguments do not tell. */
static bool is_dht_share(void)
{
	char path[PATH_MAX] = "";

	return readlink("/proc/self/exe", path, sizeof(path) - 1) > 0 &&
	       strcmp(basename(path), "dht-share") == 0;
}

static const char *filter_for(char **argv)
{
	const char *filter = NULL;

	for (; *argv; argv++) {
		if (strncmp(*argv, "--run", strlen("--run")) == 0 ||
			strcmp(*argv, "--check") == 0 || strcmp(*argv, "--service") == 0)
			return NULL;
		if (!filter && strcmp(*argv, "share") == 0)
			filter = getenv("FILTER_SHARE");
		if (!filter && strcmp(*argv, "follow") == 0)
			filter = getenv("FILTER_FOLLOW");
	}
	return filter;
}

/* glibc passes the program's arguments to constructors. */
[[gnu::constructor]] static void enter_filter(int, char **argv)
{
	static struct sock_filter code[BPF_MAXINSNS];
	const char *hex = filter_for(argv);
	size_t len = 0;

	if (!hex || !is_dht_share())
		return;
	for (; len < sizeof(code) && hex[0] && hex[1]; hex += BYTE_DIGITS)
		((unsigned char *)code)[len++] = (unsigned char)strtoul(
			(char[]){hex[0], hex[1], '\0'}, NULL, 16);
	const struct sock_fprog program = {(unsigned short)(len / sizeof(code[0])), code};
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
		prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) {
		perror("cannot install the unit's system call filter");
		abort();
	}
}
