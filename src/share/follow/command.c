/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/command.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "list/file_hash.h"
#include "share/follow/job.h"
#include "tools/common/child.h"

#define UNIT_VARIABLE "DHT_FOLLOW_UNIT" /* the unit sets it to its name */
#define LOOK_MS       20
#define TAIL_MAX      300
#define TAIL_LINES    5
#define READS_MAX     16 /* at a time, as a process in the background may print without an end */

enum { CHANNEL, SEQUENCE, LIST, RELEASE, VARIABLES };

struct command {
	const char *text;
	char variables[VARIABLES][PATH_MAX + 80]; /* NAME=VALUE */
	int output[2];                            /* a pipe */
	bool has_ended;                           /* the pipe has no more writers */
	char tail[TAIL_MAX + 1];
	size_t tail_len;
};

static void set_variables(struct command *c, const struct store *s)
{
	const size_t size = sizeof(*c->variables);
	char hash[2 * DHT_HASH_MAX + 1];
	struct store_name folder;
	uint32_t sequence = store_current(s, &folder).sequence;

	store_hash_list(s, &folder, hash);
	snprintf(c->variables[CHANNEL], size, "DHT_CHANNEL=%s", s->channel.text);
	snprintf(c->variables[SEQUENCE], size, "DHT_SEQUENCE=%u", sequence);
	snprintf(c->variables[LIST], size, "DHT_LIST=%s", hash);
	snprintf(c->variables[RELEASE], size, "DHT_RELEASE=%s/" STORE_RELEASES "/%s", s->path,
		folder.text);
	for (size_t i = 0; i < VARIABLES; i++)
		putenv(c->variables[i]);
}

/* For a child: runs a program without the signals that the follower has blocked. */
static _Noreturn void execute(const char *const *argv)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execvp(argv[0], (char *const *)argv);
	_exit(CHILD_MISSING);
}

/* ---- The output ---- */

static void pass_output(struct command *c)
{
	char text[TAIL_MAX + 65536];

	for (int i = 0; i < READS_MAX; i++) {
		ssize_t len = read(c->output[0], text + c->tail_len, sizeof(text) - c->tail_len);
		c->has_ended = len == 0;
		if (len <= 0)
			return;
		(void)file_write(STDERR_FILENO, text + c->tail_len, (size_t)len);
		memcpy(text, c->tail, c->tail_len);
		size_t total = c->tail_len + (size_t)len;
		c->tail_len = total < TAIL_MAX ? total : TAIL_MAX;
		memcpy(c->tail, text + total - c->tail_len, c->tail_len);
	}
}

/* Without a reader, a server that the command has started would die of SIGPIPE. */
static void leave_reader(const struct command *c)
{
	if (fork() != 0)
		return;
	fcntl(c->output[0], F_SETFL, 0);
	dup2(c->output[0], STDIN_FILENO);
	dup2(STDERR_FILENO, STDOUT_FILENO);
	execute((const char *[]){"cat", NULL});
}

/* Writes the last lines as one: ": first | second". */
static void format_tail(struct command *c, char *out)
{
	char *lines[TAIL_LINES], *rest;
	size_t count = 0;

	for (size_t i = 0; i < c->tail_len; i++)
		if (c->tail[i] == '\0' || c->tail[i] == '\t')
			c->tail[i] = ' ';
	c->tail[c->tail_len] = '\0';
	for (char *at = c->tail; (at = strtok_r(at, "\r\n", &rest)); at = NULL)
		lines[count++ % TAIL_LINES] = at;
	*out = '\0';
	for (size_t first = count > TAIL_LINES ? count - TAIL_LINES : 0, i = first; i < count; i++)
		out += sprintf(out, "%s%s", i == first ? ": " : " | ", lines[i % TAIL_LINES]);
}

/* ---- Running it ---- */

/* Runs a program with no input, and passes its output on. Returns as child_run(). */
static int run_program(struct command *c, const char *const *argv)
{
	pid_t pid = job_fork();

	if (pid == 0) {
		signal(SIGPIPE, SIG_DFL);
		unsetenv("NOTIFY_SOCKET");
		dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
		dup2(c->output[1], STDOUT_FILENO);
		dup2(c->output[1], STDERR_FILENO);
		execute(argv);
	}
	for (siginfo_t ended = {0}; pid > 0 && ended.si_pid == 0;) {
		poll(&(struct pollfd){.fd = c->output[0], .events = POLLIN}, 1, LOOK_MS);
		pass_output(c);
		if (waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOHANG | WNOWAIT) != 0)
			break;
	}
	return pid > 0 ? child_wait(pid) : CHILD_MISSING;
}

/*
 * systemd-run has --wait and --pipe only where D-Bus runs. So a shell in the new unit opens our
 * descriptors by their paths, for the output and the status. When the unit is stopped, that shell
 * ends the command's processes. When the command ends by itself, they stay. systemd makes one "$"
 * of two.
 */
static int run_outside(struct command *c, const char *follower)
{
	char unit[64], bound[300], script[400], text[16] = "", *variable;
	int status = memfd_create("status", MFD_CLOEXEC), self = (int)getpid();

	if (status < 0 || asprintf(&variable, "DHT_COMMAND=%s", c->text) < 0)
		return CHILD_MISSING;
	snprintf(unit, sizeof(unit), "dht-follow-run-%08x.service", randombytes_random());
	snprintf(bound, sizeof(bound), "BindsTo=%s", follower);
	snprintf(script, sizeof(script),
		"trap 'trap \"\" TERM; kill 0; sleep 3; kill -9 0' TERM; "
		"/bin/sh -c \"$$DHT_COMMAND\" >/proc/%d/fd/%d 2>&1 & wait $$!; echo $$? "
		">/proc/%d/fd/%d",
		self, c->output[1], self, status);
	int failure = run_program(
		c, (const char *[]){"systemd-run", "--quiet", "--collect", "--unit", unit,
			   "--description=The command of dht follow", "-p", bound, "-p",
			   "Type=oneshot", "-p", "KillMode=process", "-p", "IgnoreSIGPIPE=no", "-p",
			   "User=root", "-E", c->variables[CHANNEL], "-E", c->variables[SEQUENCE],
			   "-E", c->variables[LIST], "-E", c->variables[RELEASE], "-E", variable,
			   "/bin/sh", "-c", script, NULL});
	free(variable);
	if (read(status, text, sizeof(text) - 1) > 0)
		return (int)strtol(text, NULL, 10);
	if (failure > CHILD_SIGNALLED)
		run_program(c, (const char *[]){"systemctl", "stop", unit, NULL});
	return failure ? failure : EXIT_FAILED;
}

int command_run(const char *text, const struct store *s, struct fault *f)
{
	static struct command c; /* the environment points into it */
	const char *unit = getenv(UNIT_VARIABLE);
	char lines[TAIL_MAX + 3 * TAIL_LINES + 1];

	c.text = text;
	if (pipe2(c.output, O_CLOEXEC) != 0 || fcntl(c.output[0], F_SETFL, O_NONBLOCK) != 0)
		return fault_set(f, EXIT_FAILED, "system", NULL, "cannot start the command");
	set_variables(&c, s);
	int status = unit && *unit ? run_outside(&c, unit)
	                           : run_program(&c, (const char *[]){"/bin/sh", "-c", text, NULL});
	close(c.output[1]);
	pass_output(&c);
	if (!c.has_ended)
		leave_reader(&c);
	if (status == 0)
		return 0;
	format_tail(&c, lines);
	return fault_set(f, EXIT_FAILED, "command", NULL, "the command ended with status %d%s",
		status, lines);
}
