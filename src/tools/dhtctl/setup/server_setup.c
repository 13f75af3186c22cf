/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/setup/server_setup_impl.h"

#include <stdlib.h>

#include "base/exitcode.h"
#include "cli/text.h"
#include "setup/effective_config.h"

const struct opt server_setup_options[] = {
	{"timeout", 't', OPT_MS, "T",
		"how long to wait for the cluster" OPT_DEFAULT(SETUP_TIMEOUT_S, "s"),
		offsetof(struct setup_args, timeout_ms), 1, SETUP_TIMEOUT_MAX_MS, NULL},
	{},
};

/* ---- The result ---- */

/* A token in the command would get into the shell's history, ps(1) and the log of sudo. */
static void print_join_command(const struct setup *s, const char *token)
{
	const struct console *c = s->console;
	bool has_share_key = s->token.share_key_count > 0;

	console_line(c, "A cluster needs three to five servers that stay. All other machines then "
			"join with");
	console_line(c, "'dht join', and the token that 'dhtctl token --client' prints.");
	if (has_share_key)
		console_line(c, "Both tokens hold the share key, so that one is a secret too.");
	else if (!s->args->no_encrypt)
		console_line(c, "Without a share key, the whole network can read shared files: "
				"--encrypt adds one.");
	console_line(c, "Run this on each other server:");
	fprintf(c->out, "%sdhtctl join", getenv("SUDO_USER") ? "sudo " : "");
	for (size_t i = 0; i < json_array_size(s->folders); i++) {
		fputs(" --share ", c->out);
		text_quote(json_string_value(json_array_get(s->folders, i)), c->out);
	}
	putc('\n', c->out);
	console_line(c, "It asks for this token, which holds the key. Keep it secret:");
	console_line(c, "%s", token);
}

/* Prints the summary. token is NULL after dhtctl join. */
static int show_result(const struct setup *s, const char *token)
{
	uint64_t members = reply_number(s->dhtd->status, "members");
	const char *address = reply_text(s->dhtd->status, "address");
	struct console *c = s->console;
	char network[PREFIX_TEXT_MAX];

	prefix_format(&s->token.network, network);
	if (!console_json(c)) {
		console_line(
			c, "%s is healthy, in a cluster of %lu.", address, (unsigned long)members);
		console_line(c, "A firewall has to let %s in at %s.", network, s->dhtd->ports);
		if (token)
			print_join_command(s, token);
	}
	return render_document(c,
		json_pack("{s:s, s:I, s:s, s:s, s:O, s:O, s:O, s:s*}", "address", address,
			"members", (json_int_t)members, "network", network, "ports", s->dhtd->ports,
			"written", s->written, "kept", s->kept, "warnings", s->warnings, "token",
			token),
		EXIT_DONE);
}

static struct server_names other_servers(const struct setup *s)
{
	struct server_names others = {};
	char text[IP_TEXT_MAX];

	for (size_t i = 0; i < s->dhtd->seed_count; i++) {
		ip_format(&s->dhtd->seeds[i].peer.ip, text);
		server_names_add(&others, text);
	}
	return others;
}

static int check_token(struct setup *s)
{
	const struct server_names others = other_servers(s);

	return verify_token(s, &others);
}

static void verify_server(struct setup *s)
{
	const struct server_names others = other_servers(s);

	verify_program(s, (const char *[]){"dhtd", "--check", NULL});
	verify_settings(s);
	verify_fetching(s, &others);
}

static int finish(struct setup *s)
{
	char text[TOKEN_TEXT_MAX];
	struct token token = {};

	await_health(s);
	verify_server(s);
	setup_report(s);
	if (s->fault->status != 0) {
		fault_hint(s->fault, "the setup is complete and is kept; see 'dhtctl status'");
		return s->fault->status = EXIT_PARTIAL;
	}
	if (s->joins)
		return show_result(s, NULL);
	if (setup_ask_token(s->dhtd->admin, &s->token.network, &token) == 0) {
		token_format(&token, text);
		s->token = token;
		show_result(s, text);
	}
	explicit_bzero(&token, sizeof(token));
	explicit_bzero(text, sizeof(text));
	return s->fault->status;
}

/* ---- A run ---- */

int server_setup_run(struct admin *a, struct setup *s)
{
	struct dhtd_setup dhtd = {.admin = a, .unit.name = "dht"};
	struct varlink *v = &a->varlink;
	const char *given = v->path;
	char socket[PATH_MAX];

	s->console = &a->console;
	s->dhtd = &dhtd;
	if (setup_begin(s) == 0 && plan_all(s) == 0 && check_token(s) == 0) {
		effective_config_text(s->server, "control.socket", socket, sizeof(socket));
		if (!a->flags.socket && *socket)
			v->path = socket;
		v->interrupt_fd = s->interrupt_fd;
		if (setup_change(s, apply_all) == 0)
			finish(s);
		v->path = given;
		v->interrupt_fd = -1;
	}
	json_decref(dhtd.status);
	s->dhtd = NULL;
	return setup_end(s);
}
