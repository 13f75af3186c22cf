/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * token: all that a machine needs to join a cluster, as one word that needs no quotes in a shell.
 *
 *     "dht1." base64url( key[32] replicas write_quorum prefix_length peer_port[2]
 *                        client_port[2] width server[width] network[width] name checksum[4] )
 *
 * width is 4 for IPv4 and 16 for IPv6. The name is left out if it is the default. The checksum is
 * the start of BLAKE2b over all before it: it finds a token that was mistyped or cut short. The key
 * is not encrypted, so a token is as secret as the key.
 */
#ifndef DHT_TOOLS_DHTCTL_SETUP_TOKEN_H
#define DHT_TOOLS_DHTCTL_SETUP_TOKEN_H

#include "base/addr.h"
#include "base/clusterkey.h"

#define TOKEN_PREFIX       "dht1."
#define TOKEN_TEXT_MAX     200 /* with the NUL */
#define TOKEN_NAME_MAX     64
#define TOKEN_DEFAULT_NAME "default"

struct token {
	uint8_t key[CLUSTERKEY_LEN];
	struct prefix network; /* the network that the cluster's machines are in */
	/* a member's address and peer port; same address family as `network` */
	struct addr server;
	uint16_t client_port; /* the client port of `server` */

	/* The settings that are the same on all servers. */
	char name[TOKEN_NAME_MAX + 1];
	uint8_t replicas, write_quorum;
};

void token_format(const struct token *t, char text[static TOKEN_TEXT_MAX]);

/* Parses a token, ignoring white space. Returns DHT_EMALFORMED if it lacks the prefix, and
 * DHT_EINVAL if it is damaged. */
int token_parse(const char *text, struct token *out);

#endif
