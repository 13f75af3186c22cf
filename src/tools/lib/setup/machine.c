/* SPDX-License-Identifier: BSD-2-Clause */
#include "setup/machine.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <ifaddrs.h>
#include <limits.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "sys/fd.h"
#include "sys/interface.h"
#include "cli/child.h"

#define TEXT_MAX  (1 << 20)
#define RUN_MS    90000 /* longer than systemd waits for a unit's stop and start */
#define WORDS_MAX 8

static bool ip_of(const struct sockaddr *sa, struct ip *out)
{
	struct addr at;

	if (!sa || addr_from_sockaddr(sa, &at) != 0)
		return false;
	*out = at.ip;
	return true;
}

static struct prefix subnet_of(const struct ip *ip, struct ip mask)
{
	struct prefix subnet = {.len = 0};

	if (ip_is_v4(ip))
		memset(mask.b, 0xff, sizeof(mask.b) - sizeof(struct in_addr));
	for (size_t i = 0; i < sizeof(mask.b); i++) {
		subnet.ip.b[i] = ip->b[i] & mask.b[i];
		subnet.len = (uint8_t)(subnet.len + __builtin_popcount(mask.b[i]));
	}
	return subnet;
}

bool machine_address(const struct prefix *within, struct ip *ip, struct prefix *subnet)
{
	struct interface_sources sources = {};
	struct ifaddrs *all;
	bool found = false, is_own = false;
	struct ip one, mask;

	if (getifaddrs(&all) != 0)
		return false;
	for (const struct ifaddrs *i = all; i && !is_own; i = i->ifa_next) {
		if (!ip_of(i->ifa_addr, &one) || !ip_of(i->ifa_netmask, &mask) ||
			!(within ? prefix_contains(within, &one) : ip_reach(&one) == IP_REACH_WIDE))
			continue;
		is_own = !interface_has_virtual_ip(&sources, i->ifa_name, &one);
		if (found && !is_own)
			continue;
		found = true;
		*ip = one;
		*subnet = subnet_of(ip, mask);
	}
	freeifaddrs(all);
	return found;
}

bool machine_has_address(const struct ip *ip, struct prefix *subnet)
{
	struct ip same;

	return machine_address(&(struct prefix){*ip, 8 * sizeof(ip->b)}, &same, subnet);
}

/* Reads a whole file into a new string. Returns NULL with errno set. */
static char *read_whole(int fd)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return NULL;
	errno = EFBIG;
	char *text = st.st_size <= TEXT_MAX ? calloc(1, (size_t)st.st_size + 1) : NULL;
	if (text && pread(fd, text, (size_t)st.st_size, 0) < 0) {
		free(text);
		return NULL;
	}
	return text;
}

char *machine_read(const char *path, struct fault *f)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char *text = fd >= 0 ? read_whole(fd) : errno == ENOENT ? strdup("") : NULL;

	if (!text)
		fault_file(f, errno, "read", path);
	fd_close(fd);
	return text;
}

const char *machine_skip_comments(const char *text)
{
	while (*text == '#' && strchr(text, '\n'))
		text = strchr(text, '\n') + 1;
	return text;
}

bool machine_may_read(const char *user, const char *folder)
{
	const struct passwd *p = getpwnam(user);
	pid_t pid = p ? fork() : -1;

	if (pid == 0)
		_exit(initgroups(user, p->pw_gid) != 0 || setgid(p->pw_gid) != 0 ||
			setuid(p->pw_uid) != 0 || access(folder, R_OK | X_OK) != 0);
	return pid > 0 && child_wait(pid) == 0;
}

void machine_locate(const char *name, char path[static PATH_MAX])
{
	static const char *const folders[] = {"", "/../sbin"};
	char own[PATH_MAX];
	char *slash = realpath("/proc/self/exe", own) ? strrchr(own, '/') : NULL;

	for (size_t i = 0; slash && i < countof(folders); i++)
		if (snprintf(path, PATH_MAX, "%.*s%s/%s", (int)(slash - own), own, folders[i],
			    name) < PATH_MAX &&
			access(path, X_OK) == 0)
			return;
	snprintf(path, PATH_MAX, "%s", name);
}

bool machine_has_program(const char *name)
{
	char path[PATH_MAX];

	machine_locate(name, path);
	return path[0] == '/';
}

static int run_program(const char *const *argv, int out, int errors, int interrupt_fd)
{
	char path[PATH_MAX], *words[WORDS_MAX + 1] = {path};

	machine_locate(argv[0], path);
	for (size_t i = 1; i < WORDS_MAX && argv[i]; i++)
		words[i] = (char *)argv[i];
	return child_run(words, out, errors, interrupt_fd, RUN_MS);
}

char *machine_complaints(const char *const *argv, int interrupt_fd)
{
	int out = open("/dev/null", O_WRONLY | O_CLOEXEC),
	    errors = memfd_create("errors", MFD_CLOEXEC);
	char *text = NULL;

	if (out >= 0 && errors >= 0 && run_program(argv, out, errors, interrupt_fd) >= 0)
		text = read_whole(errors);
	fd_close(out);
	fd_close(errors);
	return text;
}

/* The length of the first line, without a full stop: a hint follows it. */
static int first_sentence(const char *text)
{
	size_t len = strcspn(text, "\n");

	return (int)(len > 0 && text[len - 1] == '.' ? len - 1 : len);
}

static void set_run_fault(const char *name, int status, int errors_fd, struct fault *f)
{
	char *errors = read_whole(errors_fd);

	if (status == CHILD_INTERRUPTED)
		fault_set(f, EXIT_FAILED, "interrupted", NULL, "interrupted");
	else if (status == CHILD_TOO_SLOW)
		fault_set(f, EXIT_NO_ANSWER, "notInTime", NULL, "%s did not finish in time", name);
	else if (errors && *errors)
		fault_set(f, status == EXIT_BAD_CONFIG ? status : EXIT_FAILED, "program", NULL,
			"%.*s", first_sentence(errors), errors);
	else if (status == CHILD_MISSING)
		fault_set(f, EXIT_FAILED, "missing", NULL, "%s is not installed", name);
	else
		fault_set(
			f, EXIT_FAILED, "program", NULL, "%s exited with status %d", name, status);
	free(errors);
}

char *machine_run(const char *const *argv, int interrupt_fd, struct fault *f)
{
	int out = memfd_create("out", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC);
	char *text = NULL;

	if (out >= 0 && errors >= 0) {
		int status = run_program(argv, out, errors, interrupt_fd);
		if (status == 0)
			text = read_whole(out);
		else
			set_run_fault(argv[0], status, errors, f);
	}
	if (!text)
		fault_set(f, EXIT_FAILED, "system", NULL, "%s: %s", argv[0], strerror(errno));
	fd_close(out);
	fd_close(errors);
	return text;
}
