/* SPDX-License-Identifier: BSD-2-Clause */
#include "setup/setup.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/err.h"
#include "base/exitcode.h"
#include "sys/fd.h"
#include "sys/text_json.h"
#include "cli/interrupt.h"
#include "cli/secret.h"
#include "cli/text.h"
#include "setup/keytext.h"

/* if it is not empty, an earlier run was killed before it restarted the services */
#define LOCK_FILE      "/run/dhtctl.lock"
#define SYSTEMD_FOLDER "/run/systemd/system"
#define INPUT_MAX      2048
#define LINES_MAX      20 /* lines of input to search for the token */

const struct opt setup_options[] = {
	{"share", 0, OPT_TEXTS, "FOLDER", "let the cluster's whole subnet read FOLDER",
		offsetof(struct setup_args, share), 0, 0, NULL},
	{"follow", 0, OPT_TEXTS, "CHANNEL", "keep its newest release in the shared folder",
		offsetof(struct setup_args, follow), 0, 0, NULL},
	{"run", 0, OPT_TEXT, "COMMAND", "with --follow: run this hook after each switch",
		offsetof(struct setup_args, command), 0, 0, NULL},
	{"force", 0, OPT_FLAG, NULL, "replace conflicting settings",
		offsetof(struct setup_args, force), 0, 0, NULL},
	{},
};

const struct setup_args setup_defaults = {.timeout_ms = SETUP_TIMEOUT_S * 1000};

/* ---- A run ---- */

bool setup_has_systemd(void)
{
	return access(SYSTEMD_FOLDER, F_OK) == 0;
}

static int take_lock(struct setup *s)
{
	s->lock = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (s->lock >= 0 && flock(s->lock, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno == EWOULDBLOCK)
		return fault_set(s->fault, EXIT_FAILED, "busy", "wait until it has finished",
			"another dhtctl or dht join is setting up this machine");
	return fault_set(s->fault, EXIT_FAILED, "file", NULL, LOCK_FILE ": %s", strerror(errno));
}

int setup_begin(struct setup *s)
{
	s->fault = &s->console->fault;
	s->interrupt_fd = s->lock = -1;
	s->share_unit.name = "dht-share";
	s->written = json_array();
	s->warnings = json_array();
	if (geteuid() != 0)
		return fault_set(s->fault, EXIT_NOT_PERMITTED, "notPermitted",
			s->joins ? "run it with sudo but without the token, as sudo logs it"
				 : "run it with sudo",
			"only root may set up a %s", s->dhtd ? "server" : "machine");
	if (s->dhtd && !setup_has_systemd())
		return fault_set(s->fault, EXIT_FAILED, "noSystemd",
			"see SETTING UP BY HAND in dht-cluster(7), or dht-container(7)",
			"systemd is not running on this machine");
	if (sodium_init() < 0)
		return fault_set(s->fault, EXIT_FAILED, "system", NULL,
			"cannot get random numbers from the system");
	s->interrupt_fd = interrupt_open();
	signal(SIGPIPE, SIG_IGN); /* a closed pipe must not abort the setup halfway */
	umask(022);
	return take_lock(s);
}

int setup_change(struct setup *s, int (*apply)(struct setup *s))
{
	s->resumes = lseek(s->lock, 0, SEEK_END) > 0;
	if (ftruncate(s->lock, 1) != 0)
		return fault_set(
			s->fault, EXIT_FAILED, "file", NULL, LOCK_FILE ": %s", strerror(errno));
	s->has_begun_changes = true;
	if (apply(s) == 0)
		s->kept = undo_forget(&s->undo);
	if (s->fault->status == 0 || !s->resumes)
		(void)!ftruncate(s->lock, 0);
	return s->fault->status;
}

int setup_pause(struct setup *s, int ms)
{
	if (!fd_is_ready(s->interrupt_fd, POLLIN, ms))
		return s->fault->status;
	*s->fault = (struct fault){};
	return fault_set(s->fault, EXIT_FAILED, "interrupted", NULL, "interrupted");
}

int setup_end(struct setup *s)
{
	if (s->fault->status != 0 && !s->has_begun_changes)
		text_append(
			s->fault->hint, sizeof(s->fault->hint), "; ", "this machine is unchanged");
	fd_close(s->lock);
	fd_close(s->interrupt_fd);
	explicit_bzero(&s->token, sizeof(s->token));
	for (size_t i = 0; i < SETUP_FILES; i++) {
		keytext_free(s->files[i].text); /* it may have a key */
		json_decref(s->files[i].settings);
	}
	profile_free(&s->client);
	json_decref(s->server);
	json_decref(s->share);
	json_decref(s->folders);
	json_decref(s->written);
	json_decref(s->kept);
	json_decref(s->warnings);
	return s->fault->status;
}

/* ---- The result ---- */

void setup_warn(struct setup *s, const char *format, ...)
{
	char *text;
	va_list args;

	va_start(args, format);
	int len = vasprintf(&text, format, args);
	va_end(args);
	if (len < 0)
		return;
	json_array_append_new(s->warnings, text_json(text));
	free(text);
}

void setup_report(const struct setup *s)
{
	const struct console *c = s->console;
	struct stat st;

	if (console_json(c))
		return;
	for (size_t i = 0; i < json_array_size(s->written); i++) {
		const char *path = json_string_value(json_array_get(s->written, i));
		bool is_folder = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
		console_line(c, "%s %s", is_folder ? "Made" : "Wrote", path);
	}
	for (size_t i = 0; i < json_array_size(s->kept); i++)
		console_line(c, "Kept the old file as %s",
			json_string_value(json_array_get(s->kept, i)));
	if (json_array_size(s->written) == 0)
		console_line(c, "This machine is set up already.");
	fflush(c->out);
	for (size_t i = 0; i < json_array_size(s->warnings); i++)
		console_note(c, "warning: %s", json_string_value(json_array_get(s->warnings, i)));
}

/* ---- The token ---- */

/* The error messages do not quote the text, because it may contain the key. */
static int parse_token(const char *text, struct token *out, struct fault *f)
{
	int err = token_parse(text, out);

	if (err == DHT_EMALFORMED)
		return fault_set(f, EXIT_USAGE, "badToken", NULL,
			"that is not a token, because it does not begin with '" TEXT_SERVER_TOKEN
			"' or '" TEXT_CLIENT_TOKEN "'");
	if (err == DHT_ERANGE)
		return fault_set(f, EXIT_USAGE, "badToken", "upgrade this machine",
			"the token needs a newer version of dht");
	if (err)
		return fault_set(
			f, EXIT_USAGE, "badToken", NULL, "the token is mistyped or cut short");
	return 0;
}

/* Other lines may come first: ssh -t mixes in what 'dhtctl token' writes to standard error. */
static bool find_token_line(char text[static INPUT_MAX])
{
	for (int i = 0; i < LINES_MAX; i++) {
		struct fault ignored = {};

		if (secret_input(text, INPUT_MAX, &ignored) == 0 && token_is_in(text))
			return true;
	}
	return false;
}

int setup_read_token(int argc, char **argv, const char *maker, struct token *out, struct fault *f)
{
	char text[INPUT_MAX];
	struct fault why = {};

	if (argc > 0 && strcmp(argv[0], "-") != 0) {
		parse_token(argv[0], out, f);
		memset(argv[0], 'x', strlen(argv[0])); /* hide the token from ps(1) */
	} else if (isatty(STDIN_FILENO) ? secret_ask("Token: ", text, sizeof(text), &why) == 0
					: find_token_line(text)) {
		parse_token(text, out, f);
	} else {
		fault_set(f, EXIT_USAGE, "badToken", NULL, "there is no token on standard input");
	}
	explicit_bzero(text, sizeof(text));
	if (f->status != 0 && !f->hint[0])
		fault_hint(f, "'%s' on a server of the cluster prints it", maker);
	return f->status;
}
