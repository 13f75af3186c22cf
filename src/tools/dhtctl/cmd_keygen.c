/* SPDX-License-Identifier: BSD-2-Clause */
/* dhtctl keygen: makes a cluster's key, as the file that cluster.key_file names. */
#include <sodium.h>
#include <string.h>

#include "base/clusterkey.h"
#include "base/exitcode.h"
#include "base/hex.h"
#include "tools/dhtctl/admin.h"
#include "tools/dhtctl/commands.h"
#include "setup/keytext.h"

static int show_new_key(struct admin *a, const uint8_t key[static CLUSTERKEY_LEN])
{
	char hex[2 * CLUSTERKEY_LEN + 1], day[KEYTEXT_DAY_MAX], id[3], text[KEYTEXT_MAX];
	int status;

	hex_encode(key, CLUSTERKEY_LEN, hex);
	snprintf(id, sizeof(id), "%02x", clusterkey_id(key));
	keytext_today(day);
	keytext_format(key, "cluster", text);
	if (!console_json(&a->console))
		fputs(text, a->console.out);
	status = render_document(&a->console,
		json_pack("{s:s, s:s, s:s}", "keyId", id, "date", day, "key", hex), EXIT_DONE);
	explicit_bzero(hex, sizeof(hex));
	explicit_bzero(text, sizeof(text));
	return status;
}

static int keygen_run(const struct invocation *v)
{
	struct admin *a = v->context;
	uint8_t key[CLUSTERKEY_LEN];
	int status;

	if (sodium_init() < 0)
		return fault_set(&a->console.fault, EXIT_FAILED, "system", NULL,
			"cannot get random numbers from the system");
	randombytes_buf(key, sizeof(key));
	status = show_new_key(a, key);
	explicit_bzero(key, sizeof(key));
	return status;
}

const struct subcommand cmd_keygen = {
	.name = "keygen",
	.summary = "generate a key for a cluster",
	.brief = "generate a cluster key",
	.notes = "Prints the content for cluster.key_file: a comment with the key's id, and the\n"
		 "key. Use the same key on all servers. Other users must not be able\n"
		 "to read the file. Needs no server. For share.key_file, generate another key.",
	.example = "(umask 077; dhtctl keygen > cluster.key)",
	.run = keygen_run,
};
