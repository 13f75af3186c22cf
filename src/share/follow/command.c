/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/beneath.h"
#include "share/follow/job.h"
#include "share/progress/report.h"
#include "cli/child.h"
#include "cli/service_log.h"
#include "sys/fd.h"

#define POLL_MS    20 /* before Linux 5.3, which has no event for the end of a process */
#define TAIL_MAX   300
#define TAIL_LINES 5
#define READS_MAX  16 /* at a time, as a process in the background may print without an end */

#define COMMAND_ID_LEN 64

enum { CHANNEL, SEQUENCE, LIST, RELEASE, VARIABLES };

struct command {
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

/* Takes out what the unit sets for the follower, and adds what a service with User= would have. The
 * follower itself has no HOME, so that it reads none of root's own settings. */
static void leave_service_environment(void)
{
	const char *cache = getenv("XDG_CACHE_HOME"), *own = getenv("CACHE_DIRECTORY");
	const struct passwd *user = getpwuid(geteuid());

	/* A drop-in may have set another cache, or added a folder to the list. */
	if (cache && own && strstr(own, cache))
		unsetenv("XDG_CACHE_HOME");
	if (own && !strchr(own, ':'))
		unsetenv("CACHE_DIRECTORY");
	unsetenv(COMMAND_UNIT_VARIABLE);
	if (!user)
		return;
	setenv("HOME", user->pw_dir, false);
	setenv("USER", user->pw_name, false);
	setenv("LOGNAME", user->pw_name, false);
	setenv("SHELL", user->pw_shell, false);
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
		service_log_pass(text + c->tail_len, (size_t)len);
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
	child_execute((const char *[]){"cat", NULL});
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

/* Runs the command with no input, and passes its output on. Returns as child_run(). */
static int run_shell(struct command *c, const char *text)
{
	pid_t pid = job_fork();

	if (pid == 0) {
		signal(SIGPIPE, SIG_DFL);
		unsetenv("NOTIFY_SOCKET");
		dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
		dup2(c->output[1], STDOUT_FILENO);
		dup2(c->output[1], STDERR_FILENO);
		child_execute((const char *[]){"/bin/sh", "-c", text, NULL});
	}
	int process = (int)syscall(SYS_pidfd_open, pid, 0);
	for (siginfo_t ended = {}; pid > 0 && ended.si_pid == 0;) {
		poll((struct pollfd[]){{.fd = c->output[0], .events = POLLIN},
			     {.fd = process, .events = POLLIN}},
			2, process < 0 ? POLL_MS : -1);
		pass_output(c);
		if (waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOHANG | WNOWAIT) != 0)
			break;
	}
	fd_close(process);
	return pid > 0 ? child_wait(pid) : CHILD_MISSING;
}

int command_run(const char *text, const struct store *s, struct fault *f)
{
	static struct command c; /* the environment points into it */
	char lines[TAIL_MAX + 3 * TAIL_LINES + 1];

	if (pipe2(c.output, O_CLOEXEC) != 0 || fcntl(c.output[0], F_SETFL, O_NONBLOCK) != 0)
		return fault_set(f, EXIT_FAILED, "system", NULL,
			"its command could not be started: %s", strerror(errno));
	set_variables(&c, s);
	if (getenv(COMMAND_UNIT_VARIABLE))
		leave_service_environment();
	job_guard_session();
	int status = run_shell(&c, text);
	close(c.output[1]);
	pass_output(&c);
	if (!c.has_ended)
		leave_reader(&c);
	if (status == 0)
		return 0;
	format_tail(&c, lines);
	fault_set(f, EXIT_FAILED, "command", NULL, "its command exited with status %d", status);
	return *lines ? fault_add_private(f, "%s", lines) : f->status;
}

/* ---- A command that is not run again ---- */

/* The text of a command may hold a token, so only its hash is stored. */
static void identify_command(const char *command, char out[static COMMAND_ID_LEN + 1])
{
	uint8_t hash[crypto_hash_sha256_BYTES];

	crypto_hash_sha256(hash, (const uint8_t *)command, strlen(command));
	sodium_bin2hex(out, COMMAND_ID_LEN + 1, hash, sizeof(hash));
}

/* The note is "SHA-256 REASON: DETAILS". It is private, because the details may have the command's
 * output. */
void command_bar(const struct store *s, const char *command, const char *reason)
{
	char id[COMMAND_ID_LEN + 1];
	int fd = openat(s->releases, STORE_DUE, O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return;
	identify_command(command, id);
	if (fchmod(fd, 0600) == 0 && dprintf(fd, "%s %s", id, reason) > 0)
		(void)fsync(fd);
	close(fd);
}

bool command_is_barred(const struct store *s, const char *command, struct fault *f)
{
	char id[COMMAND_ID_LEN + 1], note[sizeof(id) + sizeof(f->message)] = "";
	int fd = beneath_open_file(s->releases, STORE_DUE, &(struct stat){});

	if (fd < 0)
		return false;
	identify_command(command, id);
	bool is_barred = read(fd, note, sizeof(note) - 1) > 0 &&
	                 memcmp(note, id, COMMAND_ID_LEN) == 0;
	close(fd);
	if (!is_barred)
		return false;
	fault_set(f, EXIT_FAILED, "command", NULL, "%s", note + COMMAND_ID_LEN + 1);
	f->private_at = strcspn(f->message, ":");
	return true;
}
