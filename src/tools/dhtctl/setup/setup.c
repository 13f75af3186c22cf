/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/setup/setup_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "tools/dhtctl/setup/printed.h"

/* if it is not empty, an earlier run was killed before it restarted the services */
#define LOCK_FILE      "/run/dhtctl.lock"
#define SYSTEMD_FOLDER "/run/systemd/system"
#define TIMEOUT_MS     30000
#define TIMEOUT_MAX_MS (24 * 3600 * 1000)
#define PLAIN          "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@:,"

const struct opt setup_options[] = {
	{"share", 0, OPT_TEXTS, "FOLDER", "let the cluster's whole subnet read FOLDER",
		offsetof(struct setup_args, share), 0, 0, NULL},
	{"force", 0, OPT_FLAG, NULL, "replace conflicting settings",
		offsetof(struct setup_args, force), 0, 0, NULL},
	{"timeout", 't', OPT_MS, "T", "how long to wait for the cluster (30s)",
		offsetof(struct setup_args, timeout_ms), 1, TIMEOUT_MAX_MS, NULL},
	{0},
};

const struct setup_args setup_defaults = {.timeout_ms = TIMEOUT_MS};

/* ---- The result ---- */

static void print_for_shell(const char *word, FILE *out)
{
	if (word[strspn(word, PLAIN)] == '\0') {
		fputs(word, out);
		return;
	}
	putc('\'', out);
	for (; *word; word++) {
		if (*word == '\'')
			fputs("'\\'", out);
		putc(*word, out);
	}
	putc('\'', out);
}

static void print_join_command(const struct setup *s, const char *token)
{
	const struct console *c = &s->admin->console;

	console_line(c, "Run this on each other machine. The token holds the key: keep it secret.");
	fprintf(c->out, "dhtctl join %s", token);
	for (size_t i = 0; i < json_array_size(s->folders); i++) {
		fputs(" --share ", c->out);
		print_for_shell(json_string_value(json_array_get(s->folders, i)), c->out);
	}
	putc('\n', c->out);
}

static void print_changes(const struct setup *s)
{
	const struct console *c = &s->admin->console;
	struct stat st;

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
}

/* Prints the summary. token is NULL after dhtctl join. */
static int show_result(const struct setup *s, const char *token)
{
	uint64_t members = reply_number(s->status, "members");
	const char *address = reply_text(s->status, "address");
	struct console *c = &s->admin->console;
	char network[PREFIX_TEXT_MAX];

	prefix_format(&s->token.network, network);
	if (!console_json(c)) {
		print_changes(s);
		console_line(
			c, "%s is healthy, in a cluster of %lu.", address, (unsigned long)members);
		console_line(c, "A firewall has to let %s in at %s.", network, s->ports);
		if (token)
			print_join_command(s, token);
	}
	return render_document(c,
		json_pack("{s:s, s:I, s:s, s:s, s:O, s:O, s:s*}", "address", address, "members",
			(json_int_t)members, "network", network, "ports", s->ports, "written",
			s->written, "kept", s->kept, "token", token),
		EXIT_DONE);
}

static int finish(struct setup *s)
{
	char text[TOKEN_TEXT_MAX];
	struct token token;

	if (await_health(s) != 0) {
		fault_hint(s->fault, "the setup is complete and is kept; see 'dhtctl status'");
		return s->fault->status = EXIT_PARTIAL;
	}
	if (s->joins)
		return show_result(s, NULL);
	if (setup_ask_token(s->admin, &s->token.network, &token) == 0) {
		token_format(&token, text);
		show_result(s, text);
	}
	explicit_bzero(&token, sizeof(token));
	explicit_bzero(text, sizeof(text));
	return s->fault->status;
}

/* ---- A run ---- */

static int check_machine(bool joins, struct fault *f)
{
	if (geteuid() != 0)
		return fault_set(f, EXIT_NOT_PERMITTED, "notPermitted",
			joins ? "run it with sudo but without the token, as sudo logs it"
			      : "run it with sudo",
			"only root may set up a server");
	if (access(SYSTEMD_FOLDER, F_OK) != 0)
		return fault_set(f, EXIT_FAILED, "noSystemd",
			"see A CLUSTER BY HAND in dhtctl(8), or dht-container(7)",
			"systemd is not running on this machine");
	if (sodium_init() < 0)
		return fault_set(f, EXIT_FAILED, "system", NULL,
			"cannot get random numbers from the system");
	return 0;
}

/* Locks out other runs of init and join. Returns the lock's descriptor, or -1 with f set. */
static int take_lock(struct fault *f)
{
	int fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
		return fd;
	if (errno == EWOULDBLOCK)
		fault_set(f, EXIT_FAILED, "busy", "wait until it has finished",
			"another dhtctl is setting up this machine");
	else
		fault_set(f, EXIT_FAILED, "file", NULL, LOCK_FILE ": %s", strerror(errno));
	if (fd >= 0)
		close(fd);
	return -1;
}

static int change_machine(struct setup *s, int lock)
{
	s->resumes = lseek(lock, 0, SEEK_END) > 0;
	if (ftruncate(lock, 1) != 0)
		return fault_set(
			s->fault, EXIT_FAILED, "file", NULL, LOCK_FILE ": %s", strerror(errno));
	if (apply_all(s) == 0 || !s->resumes)
		(void)!ftruncate(lock, 0);
	return s->fault->status;
}

static void free_setup(struct setup *s)
{
	if (s->files[SETUP_KEY].text)
		explicit_bzero(s->files[SETUP_KEY].text, strlen(s->files[SETUP_KEY].text));
	explicit_bzero(&s->token, sizeof(s->token));
	for (size_t i = 0; i < SETUP_FILES; i++) {
		free(s->files[i].text);
		json_decref(s->files[i].settings);
	}
	json_decref(s->server);
	json_decref(s->share);
	json_decref(s->folders);
	json_decref(s->written);
	json_decref(s->kept);
	json_decref(s->status);
}

static int set_up(struct setup *s)
{
	struct varlink *v = &s->admin->varlink;
	const char *given = v->path;
	char socket[PATH_MAX];

	s->fault = &s->admin->console.fault;
	s->written = json_array();
	int lock = check_machine(s->joins, s->fault) == 0 ? take_lock(s->fault) : -1;
	admin_catch_interrupt(s->admin);
	signal(SIGPIPE, SIG_IGN); /* a closed pipe must not abort the setup halfway */
	umask(022);
	if (lock >= 0 && plan_all(s) == 0) {
		printed_unquote(printed_value(s->server, "control.socket"), socket, sizeof(socket));
		if (!s->admin->flags.socket && *socket)
			v->path = socket;
		if (change_machine(s, lock) == 0)
			finish(s);
		v->path = given;
	}
	if (lock >= 0)
		close(lock);
	free_setup(s);
	return s->fault->status;
}

int setup_init(struct admin *a, const struct setup_args *args, const struct prefix *network)
{
	return set_up(&(struct setup){.admin = a, .args = args, .token.network = *network});
}

int setup_join(struct admin *a, const struct setup_args *args, const struct token *token)
{
	return set_up(&(struct setup){.admin = a, .args = args, .token = *token, .joins = true});
}
