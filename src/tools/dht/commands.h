/* SPDX-License-Identifier: BSD-2-Clause */
/* commands: the commands of dht. Each has a file of its own, cmd_NAME.c. */
#ifndef DHT_TOOLS_DHT_COMMANDS_H
#define DHT_TOOLS_DHT_COMMANDS_H

#include "client/dht.h"
#include "list/sums.h"
#include "tools/common/console.h"
#include "tools/common/subcommand.h"

extern const struct subcommand cmd_bench;
extern const struct subcommand cmd_drop;
extern const struct subcommand cmd_exit;
extern const struct subcommand cmd_get;
extern const struct subcommand cmd_hash;
extern const struct subcommand cmd_index;
extern const struct subcommand cmd_join_client;
extern const struct subcommand cmd_ping;
extern const struct subcommand cmd_put;
extern const struct subcommand cmd_servers;
extern const struct subcommand cmd_want;

/* ---- What dht publish shares with dht index ---- */

struct index_args {
	struct opt_texts excludes;
	const char *to;
	bool follows, verifies;
};

extern const struct opt index_options[];

struct index_result {
	struct dht_hash hash;
	struct sums sums;
	size_t files, left_out;
	uint64_t bytes;
	bool is_withheld; /* dht share cannot offer all files; a warning has said why */
};

/* Writes a folder's list. Returns 0, or the exit status of the console's error. The caller frees
 * out->sums in any case. */
int index_write(struct console *c, const struct index_args *given, const char *folder,
	struct index_result *out);

#endif
