/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl join: makes this machine a server of the cluster that a token names. */
#include <unistd.h>

#include "base/err.h"
#include "base/exitcode.h"
#include "tools/common/secret.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/setup/setup.h"

#define INPUT_MAX 1024
#define LINES_MAX 20 /* lines of input to search for the token */
#define HINT      "'dhtctl token' on a server of the cluster prints it"

/* The error messages do not quote the text, because it may contain the key. */
static int parse_token(const char *text, struct token *out, struct fault *f)
{
	int err = token_parse(text, out);

	if (err == DHT_EMALFORMED)
		return fault_set(f, EXIT_USAGE, "badToken", HINT,
			"that is not a token, because it does not begin with '" TOKEN_PREFIX "'");
	if (err)
		return fault_set(
			f, EXIT_USAGE, "badToken", HINT, "the token is mistyped or cut short");
	return 0;
}

/* Other lines may come first: ssh -t mixes in what 'dhtctl token' writes to standard error. */
static bool find_token_line(char text[static INPUT_MAX])
{
	for (int i = 0; i < LINES_MAX; i++) {
		struct fault ignored = {0};

		if (secret_input(text, INPUT_MAX, &ignored) == 0 && strstr(text, TOKEN_PREFIX))
			return true;
	}
	return false;
}

static int read_token(const struct invocation *v, struct token *out, struct fault *f)
{
	char text[INPUT_MAX];
	struct fault why = {0};

	if (v->argc > 0 && strcmp(v->argv[0], "-") != 0) {
		parse_token(v->argv[0], out, f);
		memset(v->argv[0], 'x', strlen(v->argv[0])); /* hide the token from ps(1) */
		return f->status;
	}
	bool is_read = isatty(STDIN_FILENO) ? secret_ask("Token: ", text, sizeof(text), &why) == 0
	                                    : find_token_line(text);
	if (!is_read)
		fault_set(f, EXIT_USAGE, "badToken", HINT, "there is no token on standard input");
	else
		parse_token(text, out, f);
	explicit_bzero(text, sizeof(text));
	return f->status;
}

static int join_run(const struct invocation *v)
{
	struct admin *a = v->context;
	struct token token;
	int status = read_token(v, &token, &a->console.fault);

	if (status == 0)
		status = setup_join(a, v->args, &token);
	explicit_bzero(&token, sizeof(token));
	return status;
}

const struct subcommand cmd_join = {
	.name = "join",
	.operands = "[TOKEN]",
	.operands_max = 1,
	.summary = "make this machine a server of a cluster",
	.brief = "join a cluster",
	.notes = "TOKEN is from 'dhtctl init' or 'dhtctl token', and holds the cluster's key.\n"
		 "Without it, or with -, it is read from standard input, where neither ps nor the\n"
		 "shell's history sees it. A second run changes nothing, and a failure leaves the\n"
		 "machine as it was.",
	.example = "ssh root@192.0.2.11 dhtctl token | dhtctl join --share /srv/models",
	.options = {setup_options},
	.args_size = sizeof(struct setup_args),
	.defaults = &setup_defaults,
	.run = join_run,
};
