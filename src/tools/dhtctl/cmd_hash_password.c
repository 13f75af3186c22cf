/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl hash-password: hashes a password for dht.conf. */
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/secretfile.h"
#include "cli/secret.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"

/* dhtd takes 512 bytes at most, so a longer password could never be right. */
#define PASSWORD_SIZE (512 + 1)

struct hash_args {
	const char *password_file;
};

static const struct opt options[] = {
	{"password-file", 0, OPT_TEXT, "F", "read the password from the first line of F",
		offsetof(struct hash_args, password_file), 0, 0, NULL},
	{},
};

static const struct column columns[] = {{.key = "passwordHash"}, {}};

/* Asks twice, because a typing error would show only when the password is needed. */
static int ask_twice(char out[static PASSWORD_SIZE], struct fault *f)
{
	char again[PASSWORD_SIZE] = "";

	if (secret_ask("Password: ", out, PASSWORD_SIZE, f) == 0 &&
		secret_ask("Again: ", again, sizeof(again), f) == 0) {
		if (!out[0])
			fault_set(f, EXIT_USAGE, "emptySecret", NULL, "the password is empty");
		else if (strcmp(out, again) != 0)
			fault_set(
				f, EXIT_USAGE, "mismatch", "try again", "the two passwords differ");
	}
	explicit_bzero(again, sizeof(again));
	return f->status;
}

static int obtain(const struct hash_args *given, char out[static PASSWORD_SIZE], struct fault *f)
{
	if (given->password_file)
		return secret_file(given->password_file, SECRETFILE_SERVICE, out, PASSWORD_SIZE, f);
	if (isatty(STDIN_FILENO))
		return ask_twice(out, f);
	return secret_input(out, PASSWORD_SIZE, f);
}

static int hash(struct admin *a, const char *password)
{
	char text[crypto_pwhash_STRBYTES];

	if (sodium_init() < 0 || crypto_pwhash_str(text, password, strlen(password),
					 crypto_pwhash_OPSLIMIT_INTERACTIVE,
					 crypto_pwhash_MEMLIMIT_INTERACTIVE) != 0)
		return fault_set(&a->console.fault, EXIT_FAILED, "memory", NULL,
			"out of memory: hashing a password needs 64 MiB");
	return render_event(&a->console, columns, json_pack("{s:s}", "passwordHash", text));
}

static int hash_password_run(const struct invocation *v)
{
	struct admin *a = v->context;
	char password[PASSWORD_SIZE] = "";
	int status;

	if (v->argc > 0) /* never printed: it may be a password */
		return fault_set(&a->console.fault, EXIT_USAGE, "usage",
			"other users could see a password in an argument; use --password-file",
			"hash-password takes options only");
	status = obtain(v->args, password, &a->console.fault);
	if (status == 0)
		status = hash(a, password);
	explicit_bzero(password, sizeof(password));
	return status;
}

const struct subcommand cmd_hash_password = {
	.name = "hash-password",
	.operands_max = SUBCOMMAND_OPERANDS,
	.summary = "hash a password for use in dht.conf",
	.brief = "hash a password",
	.notes = "Prompts twice on a terminal, or reads the first line of standard input. Prints\n"
		 "the password's Argon2id hash, for `password` in dht.conf. Needs no server.",
	.options = {options},
	.args_size = sizeof(struct hash_args),
	.example = "dhtctl hash-password --password-file ~/password",
	.run = hash_password_run,
};
