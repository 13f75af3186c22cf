/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/fd.h"

#define LOOK_MS 10

[[noreturn]] void child_execute(const char *const *argv)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execvp(argv[0], (char *const *)argv);
	_exit(CHILD_MISSING);
}

pid_t child_start(const char *const *argv, int out_fd, int err_fd)
{
	pid_t pid = fork();

	if (pid != 0)
		return pid;
	dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
	dup2(out_fd, STDOUT_FILENO);
	dup2(err_fd >= 0 ? err_fd : open("/dev/null", O_WRONLY), STDERR_FILENO);
	child_execute(argv);
}

static int end_of(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : CHILD_SIGNALLED + WTERMSIG(status);
}

int child_wait(pid_t pid)
{
	int status;

	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return CHILD_MISSING;
	return end_of(status);
}

static int end_it(pid_t pid, int why)
{
	kill(pid, SIGKILL);
	child_wait(pid);
	return why;
}

int child_run(char *const *argv, int out_fd, int err_fd, int interrupt_fd, uint32_t timeout_ms)
{
	uint64_t end = clock_ms() + timeout_ms;
	pid_t pid = child_start((const char *const *)argv, out_fd, err_fd);
	int status;

	if (pid < 0)
		return CHILD_MISSING;
	while (waitpid(pid, &status, WNOHANG) != pid) {
		if (fd_is_ready(interrupt_fd, POLLIN, LOOK_MS))
			return end_it(pid, CHILD_INTERRUPTED);
		if (clock_left_ms(end) == 0)
			return end_it(pid, CHILD_TOO_SLOW);
	}
	return end_of(status);
}
