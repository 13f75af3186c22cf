/* SPDX-License-Identifier: BSD-2-Clause */
/* commands: the commands of dht. Each has a file of its own, cmd_NAME.c. */
#ifndef DHT_TOOLS_DHT_COMMANDS_H
#define DHT_TOOLS_DHT_COMMANDS_H

#include "cli/subcommand.h"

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

#endif
