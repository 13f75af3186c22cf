/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/job.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "tools/common/child.h"

static pid_t fork_bound(void)
{
	pid_t parent = getpid(), pid = fork();

	if (pid == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
		_exit(EXIT_FAILED);
	return pid;
}

int job_start(struct job *j, job_work *work, const void *arg, struct fault *f)
{
	int ends[2];

	fflush(NULL);
	signal(SIGCHLD, SIG_DFL); /* if it were ignored, no child would have a status */
	bool has_pipe = pipe2(ends, O_CLOEXEC) == 0;
	pid_t pid = has_pipe ? fork_bound() : -1;
	if (pid < 0) {
		fault_set(f, EXIT_FAILED, "system", NULL, "cannot start a process: %s",
			strerror(errno));
		for (int i = 0; has_pipe && i < 2; i++)
			close(ends[i]);
		return EXIT_FAILED;
	}
	setpgid(pid, pid); /* in both processes, so that neither can go on without it */
	if (pid == 0) {
		struct fault result = {0};
		work(arg, &result);
		_exit(write(ends[1], &result, sizeof(result)) != sizeof(result));
	}
	close(ends[1]);
	*j = (struct job){pid, ends[0]};
	return 0;
}

/* The child is a copy of this process, so the pointer in its struct fault is valid here. */
void job_finish(struct job *j, struct fault *f)
{
	bool has_result = read(j->fd, f, sizeof(*f)) == sizeof(*f);
	int status = child_wait(j->pid);

	if (!has_result) {
		*f = (struct fault){0};
		fault_set(f, EXIT_FAILED, "system", NULL, "a child process ended with status %d",
			status);
	}
	close(j->fd);
	*j = (struct job){0};
}

/* The job itself has SIGTERM blocked, as the follower has. It ends when its program has. */
void job_stop(struct job *j, int grace_ms)
{
	if (j->pid == 0)
		return;
	if (grace_ms > 0 && kill(-j->pid, SIGTERM) == 0)
		poll(&(struct pollfd){.fd = j->fd, .events = POLLIN}, 1, grace_ms);
	kill(-j->pid, SIGKILL);
	job_finish(j, &(struct fault){0});
}

int job_exec(const char *path, const char *const *argv, int out_fd)
{
	pid_t pid = fork_bound();
	sigset_t none;

	if (pid != 0)
		return pid > 0 ? child_wait(pid) : CHILD_MISSING;
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGPIPE, SIG_DFL);
	unsetenv("NOTIFY_SOCKET");
	dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
	dup2(out_fd, STDOUT_FILENO);
	execv(path, (char *const *)argv);
	_exit(CHILD_MISSING);
}
