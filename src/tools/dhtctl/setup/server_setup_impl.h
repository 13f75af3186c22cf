/* SPDX-License-Identifier: BSD-2-Clause */
/* Internals of a server's setup. Unless noted, a function returns 0, or an exit status with
 * s->fault set. */
#ifndef DHT_TOOLS_DHTCTL_SETUP_SERVER_SETUP_IMPL_H
#define DHT_TOOLS_DHTCTL_SETUP_SERVER_SETUP_IMPL_H

#include "tools/dhtctl/setup/server_setup.h"

#define SETUP_PORTS_MAX 96

struct dhtd_setup {
	struct admin *admin;
	struct unit unit;

	/* The plan. */
	struct token_server seeds[TOKEN_SERVERS_MAX]; /* the token's, other than this machine */
	size_t seed_count;
	bool is_member; /* the machine has this cluster's settings already */
	bool leaves;    /* the machine's stored records and members belong to another cluster */
	char ports[SETUP_PORTS_MAX]; /* for a firewall: "8469-8471/udp and 8480/tcp" */

	uint64_t met_ms; /* when a server of the cluster first answered; 0: not yet */
	json_t *status;  /* the server's last answer to GetStatus */
};

/* ---- plan_server.c ---- */

int plan_all(struct setup *s);

/* The seeds in s->dhtd as a value of cluster.seeds; NULL when out of memory. */
json_t *plan_seed_list(const struct setup *s);

/* ---- apply.c ---- */

/* Writes the files, restarts the services and waits for the cluster. Rolls back on an error. */
int apply_all(struct setup *s);

/* ---- await.c ---- */

/* Whether the server runs, with the settings that are on the disk. */
bool await_is_current(struct setup *s);

/* Waits until the server and a member of the cluster hear each other on both ports. */
int await_cluster(struct setup *s);

/* Replaces the seeds in s->dhtd by those members that the server has met and that are alive.
 * Returns whether one of the old seeds is not among them. */
bool await_renew_seeds(struct setup *s);

/* Waits until the server is healthy; longer than --timeout as long as it is copying records. */
int await_health(struct setup *s);

/* Drains the server if it has met others, so that they do not wait for it when it stops. */
void await_leaving(struct setup *s);

#endif
