/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/secret.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "base/bom.h"
#include "base/exitcode.h"
#include "base/secretfile.h"
#include "sys/readable.h"
#include "cli/service_log.h"

/* Reads a line, whose end has to come within size bytes, without the byte order mark that some
 * editors put before a text. False on an error, with errno: EMSGSIZE when the line is longer,
 * EILSEQ for UTF-16, EBADMSG for lines that end in CR alone, EPROTO for a zero byte. *ended: the
 * file ends here. */
static bool read_part(int fd, char *out, size_t size, bool *ended)
{
	size_t n = 0;

	for (;;) {
		ssize_t got = read(fd, out + n, 1);

		if (got < 0)
			return false;
		*ended = got == 0;
		if (got == 0 || out[n] == '\n')
			break;
		if (++n == size) {
			errno = EMSGSIZE;
			return false;
		}
	}
	int mark = bom_len(out, n);
	if (mark < 0) {
		errno = EILSEQ;
		return false;
	}
	if (bom_has_cr(out, n)) {
		errno = EBADMSG;
		return false;
	}
	if (memchr(out, '\0', n)) {
		errno = EPROTO;
		return false;
	}
	if (n > 0 && out[n - 1] == '\r')
		n--;
	out[n] = '\0';
	memmove(out, out + mark, n + 1 - (size_t)mark);
	return true;
}

static const char *read_fault(int error)
{
	switch (error) {
	case EILSEQ: return BOM_UTF16;
	case EBADMSG: return BOM_CR;
	case EPROTO: return "it has a zero byte: is it a text file?";
	default: return strerror(error);
	}
}

static bool read_line(int fd, char *out, size_t size)
{
	bool ended;

	return read_part(fd, out, size, &ended);
}

/* Reads the first line that is neither empty nor a comment; "" when there is none. */
static bool read_entry(int fd, char *out, size_t size)
{
	bool ended = false;
	const char *text;

	do {
		if (!read_part(fd, out, size, &ended))
			return false;
		text = out + strspn(out, " \t");
	} while (!ended && (*text == '\0' || *text == '#'));
	if (*text == '\0' || *text == '#')
		out[0] = '\0';
	return true;
}

/* How a secret is read, and what to say when there is none. */
struct form {
	bool (*read)(int fd, char *out, size_t size);
	const char *missing, *hint, *service;
};

static const struct form first_entry = {read_entry, "is empty, or has nothing but comments",
	"the secret must be on one of its lines", NULL};

void secret_hint_protect(struct fault *f, const char *path, const char *service)
{
	const struct group *g = service ? getgrnam(service) : NULL;
	char fix[sizeof(f->hint)];
	struct stat st;
	bool known = stat(path, &st) == 0;

	if (!g && known && geteuid() != 0 && st.st_uid != geteuid())
		g = getgrgid(getegid());
	if (g && known && st.st_gid == g->gr_gid && st.st_mode & S_IRGRP)
		g = NULL;
	secretfile_fix(fix, sizeof(fix), path, g ? g->gr_name : NULL);
	fault_hint(f, "%s", fix);
}

/* Whether a service may use this file too, and must still be able to read it. */
static bool is_machines(const char *path)
{
	static const char folder[] = DHT_SYSCONFDIR "/dht/";

	return strncmp(path, folder, strlen(folder)) == 0;
}

static int file_read(
	int fd, const char *path, const struct form *form, char *out, size_t size, struct fault *f)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return fault_set(f, EXIT_FAILED, "system", NULL, "%s: %s", path, strerror(errno));
	enum secretfile_care care = secretfile_care(st.st_mode, readable_is_mounted(fd));
	if (care == SECRETFILE_SHOWN)
		fprintf(service_log_stream(), "%s: warning: others can read %s\n",
			program_invocation_short_name, path);
	if (care == SECRETFILE_OPEN) {
		fault_set(f, EXIT_NOT_PERMITTED, "exposedSecret", NULL,
			"others can read or write %s", path);
		if (S_ISREG(st.st_mode))
			secret_hint_protect(f, path, is_machines(path) ? form->service : NULL);
		else
			fault_hint(f, "give a file that only you can read");
		return f->status;
	}
	if (!form->read(fd, out, size))
		return fault_set(f, EXIT_FAILED, "system", NULL, "%s cannot be read: %s", path,
			read_fault(errno));
	if (!out[0])
		return fault_set(
			f, EXIT_FAILED, "emptySecret", form->hint, "%s %s", path, form->missing);
	return 0;
}

static int file_secret(
	const char *path, const struct form *form, char *out, size_t size, struct fault *f)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	int status;

	if (fd < 0)
		return fault_set(fault_because(f, errno), EXIT_FAILED, "system", NULL,
			"%s cannot be read: %s", path, strerror(errno));
	status = file_read(fd, path, form, out, size, f);
	close(fd);
	return status;
}

int secret_file(const char *path, const char *service, char *out, size_t size, struct fault *f)
{
	const struct form first_line = {read_line, "starts with an empty line",
		"the secret must be on its first line", service};

	return file_secret(path, &first_line, out, size, f);
}

int secret_entry(const char *path, char *out, size_t size, struct fault *f)
{
	if (path)
		return file_secret(path, &first_entry, out, size, f);
	if (!read_entry(STDIN_FILENO, out, size))
		return fault_set(
			f, EXIT_FAILED, "system", NULL, "standard input: %s", read_fault(errno));
	if (!out[0])
		return fault_set(f, EXIT_FAILED, "emptySecret", first_entry.hint,
			"standard input %s", first_entry.missing);
	return 0;
}

int secret_input(char *out, size_t size, struct fault *f)
{
	if (!read_line(STDIN_FILENO, out, size))
		return fault_set(
			f, EXIT_FAILED, "system", NULL, "standard input: %s", read_fault(errno));
	if (!out[0])
		return fault_set(f, EXIT_FAILED, "emptySecret",
			"the secret must be on its first line",
			"there is no password on standard input");
	return 0;
}

/* ---- The terminal ---- */

static const int watched[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};

#define WATCHED_COUNT countof(watched)

static volatile sig_atomic_t caught;

static void note_signal(int number)
{
	caught = number;
}

/* While the echo is off, a signal only interrupts read(). It ends the program once the terminal is
 * restored. */
static void signals_hold(struct sigaction old[static WATCHED_COUNT])
{
	struct sigaction action = {.sa_handler = note_signal};

	caught = 0;
	sigemptyset(&action.sa_mask);
	for (size_t i = 0; i < WATCHED_COUNT; i++)
		sigaction(watched[i], &action, &old[i]);
}

static void signals_release(const struct sigaction old[static WATCHED_COUNT])
{
	for (size_t i = 0; i < WATCHED_COUNT; i++)
		sigaction(watched[i], &old[i], NULL);
	if (caught)
		raise(caught);
}

/* Prompts and reads a line with the echo off. Returns false with errno set. */
static bool ask_silently(int fd, const char *prompt, char *out, size_t size)
{
	struct sigaction old[WATCHED_COUNT];
	struct termios shown, silent;
	bool ok;

	if (tcgetattr(fd, &shown) < 0)
		return false;
	silent = shown;
	silent.c_lflag &= ~(tcflag_t)ECHO;
	signals_hold(old);
	ok = tcsetattr(fd, TCSAFLUSH, &silent) == 0 && write(fd, prompt, strlen(prompt)) >= 0 &&
	     read_line(fd, out, size);
	if (write(fd, "\n", 1) < 0)
		ok = false;
	tcsetattr(fd, TCSAFLUSH, &shown);
	signals_release(old);
	return ok;
}

/* Opens /dev/tty. Returns -1 if there is none, or in a background job, where a read would suspend
 * the program. */
static int open_terminal(void)
{
	int fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);

	if (fd >= 0 && tcgetpgrp(fd) != getpgrp()) {
		close(fd);
		return -1;
	}
	return fd;
}

int secret_ask(const char *prompt, char *out, size_t size, struct fault *f)
{
	int fd = open_terminal();
	bool ok;

	if (fd < 0)
		return fault_set(f, EXIT_USAGE, "noTerminal", "use --password-file FILE",
			"cannot ask for the password without a terminal");
	ok = ask_silently(fd, prompt, out, size);
	close(fd);
	if (!ok)
		return fault_set(f, EXIT_FAILED, "system", NULL, "no password was read: %s",
			strerror(errno));
	return 0;
}
