/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl token: prints what another machine needs to join this server's cluster. */
#include "base/exitcode.h"
#include "tools/dhtctl/commands.h"
#include "tools/dhtctl/setup/server_setup.h"

struct token_args {
	bool client;
};

static const struct opt options[] = {
	{"client", 0, OPT_FLAG, NULL, "a token for 'dht join', without the cluster's key",
		offsetof(struct token_args, client), 0, 0, NULL},
	{},
};

static void warn_of_token(const struct console *c, const struct token *token, bool has_network)
{
	char text[sizeof(c->fault.message)];

	if (has_network && plan_share_excludes(&token->network, -1, text, sizeof(text)))
		console_warn(c, "warning: %s", text);
	if (!token->for_client)
		console_note(c, "the token holds the cluster's key%s: keep it secret",
			token->share_key_count > 0 ? " and the share key" : "");
	else if (token->share_key_count > 0)
		console_note(c, "the token holds the share key: keep it secret");
	if (token->for_client && token->server_count == 1)
		console_note(
			c, "the token names only one server, and works only while that one does");
}

static int show_token(struct console *c, const struct token *token)
{
	char text[TOKEN_TEXT_MAX];

	token_format(token, text);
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
	struct token token = {.for_client = ((const struct token_args *)v->args)->client};

	if (v->argc > 0 && setup_read_network(v->argv[0], &network, &a->console.fault) != 0)
		return a->console.fault.status;
	int status = setup_ask_token(a, v->argc > 0 ? &network : NULL, &token);
	if (status == 0) {
		warn_of_token(&a->console, &token, v->argc > 0);
		status = show_token(&a->console, &token);
	}
	explicit_bzero(&token, sizeof(token));
	return status;
}

const struct subcommand cmd_token = {
	.name = "token",
	.operands = "[NETWORK]",
	.operands_max = 1,
	.summary = "print the token that other machines need to join",
	.brief = "the token for join",
	.notes =
		"The token for 'dhtctl join' holds the cluster's key: keep it secret. NETWORK\n"
		"is a network of all the cluster's machines, if that is wider than this server's.\n"
		"If this machine has a share key, both kinds of token hold it, and are secret.",
	.example = "dhtctl token | ssh root@192.0.2.12 dhtctl join",
	.options = {options},
	.args_size = sizeof(struct token_args),
	.run = token_run,
};
