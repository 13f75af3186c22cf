/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/job.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "cli/child.h"

#define ASK_MS     5000
#define SHUTDOWN_S 600

pid_t job_fork(void)
{
	pid_t parent = getpid(), pid = fork();

	if (pid == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
		_exit(EXIT_FAILED);
	return pid;
}

/* Returns the parent of the process with this entry in /proc, or 0. */
static pid_t parent_of(int proc, const char *name)
{
	char text[256] = "";
	int folder = openat(proc, name, O_PATH | O_CLOEXEC);
	int fd = openat(folder, "stat", O_RDONLY | O_CLOEXEC);
	/* The line is "PID (NAME) STATE PARENT ...", and the name may have any character. */
	const char *end = read(fd, text, sizeof(text) - 1) > 0 ? strrchr(text, ')') : NULL;

	close(fd);
	close(folder);
	return end ? (pid_t)strtol(end + strlen(") S"), NULL, 10) : 0;
}

typedef void process_visit(int proc, const char *name, pid_t job, int number);

static void visit_processes(process_visit *visit, pid_t job, int number)
{
	alignas(struct dirent64) char entries[4096];
	int proc = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const struct dirent64 *e;

	for (ssize_t len; (len = getdents64(proc, entries, sizeof(entries))) > 0;)
		for (ssize_t at = 0; at < len; at += e->d_reclen) {
			e = (const void *)(entries + at);
			if (strtol(e->d_name, NULL, 10) > 1)
				visit(proc, e->d_name, job, number);
		}
	if (proc >= 0)
		close(proc);
}

static void signal_session(pid_t job, int number);

/* A program may wait for a child that has a session of its own, as su(1) does. */
static void signal_inner_session(int proc, const char *name, pid_t job, int number)
{
	pid_t pid = (pid_t)strtol(name, NULL, 10);
	pid_t parent = pid != job && getsid(pid) == pid ? parent_of(proc, name) : 0;

	if (parent > 0 && getsid(parent) == job)
		signal_session(pid, number);
}

/* A program may have a process group of its own, as under timeout(1). */
static void signal_other_group(int, const char *name, pid_t job, int number)
{
	pid_t pid = (pid_t)strtol(name, NULL, 10);
	pid_t group = getsid(pid) == job ? getpgid(pid) : job;

	if (group > 1 && group != job)
		kill(number == SIGKILL ? -group : pid, number);
}

/* No system call signals a session. Inner sessions come first, while their parents are alive, and
 * the job's own group comes last. This is safe in a signal handler. */
static void signal_session(pid_t job, int number)
{
	visit_processes(signal_inner_session, job, number);
	visit_processes(signal_other_group, job, number);
	kill(-job, number);
}

static void kill_session(int)
{
	signal_session(getpid(), SIGKILL);
}

/* A signal that no script sends to its own process group. */
void job_guard_session(void)
{
	signal(SIGRTMAX, kill_session);
	prctl(PR_SET_PDEATHSIG, SIGRTMAX);
}

int job_start(struct job *j, job_work *work, const void *arg, struct fault *f)
{
	struct job_result *result = mmap(
		NULL, sizeof(*result), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int ends[2];

	fflush(NULL);
	signal(SIGCHLD, SIG_DFL); /* if it were ignored, no child would have a status */
	bool has_pipe = result != MAP_FAILED && pipe2(ends, O_CLOEXEC) == 0;
	pid_t pid = has_pipe ? job_fork() : -1;
	if (pid < 0) {
		fault_set(f, EXIT_FAILED, "system", NULL, "cannot start a process: %s",
			strerror(errno));
		for (int i = 0; has_pipe && i < 2; i++)
			close(ends[i]);
		if (result != MAP_FAILED)
			munmap(result, sizeof(*result));
		return EXIT_FAILED;
	}
	if (pid == 0) {
		setsid();
		work(arg, result);
		_exit(EXIT_DONE);
	}
	close(ends[1]);
	*j = (struct job){pid, ends[0], result};
	return 0;
}

bool job_await(const struct job *j, int wait_ms)
{
	return poll(&(struct pollfd){.fd = j->fd, .events = POLLIN}, 1, wait_ms) == 1;
}

/* The child is a copy of this process, so the pointer in its struct fault is valid here. */
uint64_t job_finish(struct job *j, struct fault *f)
{
	int status = child_wait(j->pid);
	uint64_t fingerprint = j->result->fingerprint;

	/* What it has started must not run beside the next try. */
	if (status != 0)
		signal_session(j->pid, SIGKILL);
	*f = status == 0 ? j->result->fault : (struct fault){};
	if (status != 0)
		fault_set(f, EXIT_FAILED, "system", NULL, "a child process exited with status %d",
			status);
	munmap(j->result, sizeof(*j->result));
	close(j->fd);
	*j = (struct job){};
	return fingerprint;
}

/* The job itself has SIGTERM blocked, as the follower has. It ends when its program has. */
void job_stop(struct job *j, int grace_ms)
{
	if (j->pid == 0)
		return;
	j->result->is_stopping = true;
	if (grace_ms > 0 && getsid(j->pid) == j->pid) {
		signal_session(j->pid, SIGTERM);
		(void)job_await(j, grace_ms);
	}
	kill(j->pid, SIGKILL); /* it may not have its session yet */
	signal_session(j->pid, SIGKILL);
	job_finish(j, &(struct fault){});
}

/* Runs systemctl, and returns whether the start of its output has this text. */
static bool systemd_says(const char *const *argv, const char *text)
{
	int answer = memfd_create("answer", MFD_CLOEXEC);
	char start[80] = "";

	if (answer < 0)
		return false;
	(void)child_run((char *const *)argv, answer, answer, -1, ASK_MS);
	bool has_text = pread(answer, start, sizeof(start) - 1, 0) > 0 && strstr(start, text);
	close(answer);
	return has_text;
}

void job_outlast_shutdown(void)
{
	static const char *const argv[] = {"systemctl", "is-system-running", NULL};
	sigset_t stop;

	sigemptyset(&stop);
	sigaddset(&stop, SIGTERM);
	if (systemd_says(argv, "stopping\n"))
		(void)sigtimedwait(&stop, NULL, &(struct timespec){.tv_sec = SHUTDOWN_S});
}

bool job_sees_power_off(void)
{
	static const char *const argv[] = {
		"systemctl", "list-jobs", "--no-legend", "poweroff.target", "halt.target", NULL};

	return systemd_says(argv, " start ");
}

void job_reap_orphans(const struct job *const *jobs, size_t count)
{
	for (;;) {
		siginfo_t ended = {};
		if (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0 || ended.si_pid == 0)
			return;
		for (size_t i = 0; i < count; i++)
			if (jobs[i]->pid == ended.si_pid)
				return;
		(void)child_wait(ended.si_pid);
	}
}
