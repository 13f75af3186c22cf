/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl token: prints what another machine needs to join this server's cluster. */
#include "base/exitcode.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/setup/setup.h"

static int show_token(struct console *c, const struct token *token)
{
	char text[TOKEN_TEXT_MAX];

	token_format(token, text);
	console_note(c, "the token holds the cluster's key: keep it secret");
	if (!console_json(c))
		console_line(c, "%s", text);
	int status = render_document(c, json_pack("{s:s}", "token", text), EXIT_DONE);
	explicit_bzero(text, sizeof(text));
	return status;
}

static int token_run(const struct invocation *v)
{
	struct admin *a = v->context;
	struct prefix network;
	struct token token;

	if (v->argc > 0 && setup_read_network(v->argv[0], &network, &a->console.fault) != 0)
		return a->console.fault.status;
	int status = setup_ask_token(a, v->argc > 0 ? &network : NULL, &token);
	if (status == 0)
		status = show_token(&a->console, &token);
	explicit_bzero(&token, sizeof(token));
	return status;
}

const struct subcommand cmd_token = {
	.name = "token",
	.operands = "[NETWORK]",
	.operands_max = 1,
	.summary = "print the token with which other machines join",
	.brief = "the token for join",
	.notes = "The token holds the cluster's key: keep it secret. NETWORK is the subnet of\n"
		 "the new machine, if that differs from this server's.",
	.example = "dhtctl token | ssh root@192.0.2.12 dhtctl join",
	.run = token_run,
};
