/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/reload_signal.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/exitcode.h"

#define ANSWER_S 60 /* the service may be waiting for a name server, or for a mount that hangs */
#define HINT_LOG "its log says why: journalctl -u dht-share"

int reload_signal_open(int interrupts, bool hangup)
{
	sigset_t set;

	if (hangup) {
		sigemptyset(&set);
		sigaddset(&set, SIGINT);
		sigaddset(&set, SIGTERM);
		if (signalfd(interrupts, &set, 0) < 0)
			return -1;
	}
	sigemptyset(&set);
	sigaddset(&set, SIGRTMIN);
	if (hangup)
		sigaddset(&set, SIGHUP);
	sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

pid_t reload_signal_take(int fd)
{
	struct signalfd_siginfo info;

	if (read(fd, &info, sizeof(info)) != sizeof(info) || info.ssi_signo == SIGHUP)
		return 0;
	return (pid_t)info.ssi_pid;
}

void reload_signal_answer(pid_t asker, int status)
{
	if (asker > 0)
		(void)sigqueue(asker, SIGURG, (union sigval){.sival_int = status});
}

/* Whether /proc shows that the process is not ours, or does not wait for SIGRTMIN. The signal would
 * end it, or mean something else. */
static bool is_unprepared(pid_t pid)
{
	char line[256];
	bool unprepared = false;

	snprintf(line, sizeof(line), "/proc/%d/status", (int)pid);
	FILE *status = fopen(line, "re");
	if (!status)
		return false;
	while (fgets(line, sizeof(line), status)) {
		if (strncmp(line, "Name:", strlen("Name:")) == 0)
			unprepared |= !strstr(line, "dht");
		if (strncmp(line, "SigBlk:", strlen("SigBlk:")) == 0)
			unprepared |= !(
				strtoull(line + strlen("SigBlk:"), NULL, 16) >> (SIGRTMIN - 1) & 1);
	}
	fclose(status);
	return unprepared;
}

int reload_signal_ask(pid_t pid, struct fault *f)
{
	siginfo_t answer = {};
	sigset_t set;

	if (is_unprepared(pid))
		return fault_set(f, EXIT_UNREACHABLE, "noService",
			"check the process id; a dht share from before an upgrade needs a restart",
			"process %d is no dht share that can reload", (int)pid);
	sigemptyset(&set);
	sigaddset(&set, SIGURG);
	sigprocmask(SIG_BLOCK, &set, NULL);
	if (kill(pid, SIGRTMIN) != 0)
		return fault_set(f, errno == EPERM ? EXIT_NOT_PERMITTED : EXIT_UNREACHABLE,
			"noService", "give the process id of a running dht share", "process %d: %s",
			(int)pid, strerror(errno));
	for (int s = 0; s < ANSWER_S && kill(pid, 0) == 0; s++) {
		if (sigtimedwait(&set, &answer, &(struct timespec){.tv_sec = 1}) < 0 ||
			answer.si_code != SI_QUEUE)
			continue;
		int status = answer.si_value.sival_int;
		return status == 0 ? 0
		                   : fault_set(f, status, "notReloaded", HINT_LOG,
					     "the settings were not applied");
	}
	if (kill(pid, 0) != 0)
		return fault_set(f, EXIT_UNREACHABLE, "noService", HINT_LOG,
			"process %d has exited", (int)pid);
	return fault_set(f, EXIT_NO_ANSWER, "noAnswer",
		"a dht share of another user cannot answer: run this as its user, or use systemctl "
		"reload dht-share",
		"process %d has not answered", (int)pid);
}
