/* SPDX-License-Identifier: BSD-2-Clause */
/* Internals of the setup. Unless noted, a function returns 0, or an exit status with s->fault
 * set. */
#ifndef DHT_TOOLS_DHTCTL_SETUP_SETUP_IMPL_H
#define DHT_TOOLS_DHTCTL_SETUP_SETUP_IMPL_H

#include <sys/types.h>

#include "tools/dhtctl/setup/setup.h"

#define SETUP_FOLDER      DHT_SYSCONFDIR "/dht"
#define SETUP_KEY_FILE    SETUP_FOLDER "/cluster.key"
#define SETUP_CLIENT_FILE SETUP_FOLDER "/client.ini"
#define SETUP_SERVER_FILE SETUP_FOLDER "/dht.conf.d/20-cluster.conf"
#define SETUP_SHARE_FILE  SETUP_FOLDER "/share.conf.d/20-cluster.conf"
#define SETUP_PORTS_MAX   96

/* The files that the setup writes, in that order. The server's configuration is last, because once
 * it exists the machine counts as a member of the cluster. */
enum setup_file {
	SETUP_KEY,
	SETUP_CLIENT,
	SETUP_SHARE,
	SETUP_SERVER,
	SETUP_FILES,
};

struct planned {
	char *text;       /* NULL: the file stays as it is */
	bool replaces;    /* it overwrites a hand-written file: keep a backup */
	json_t *settings; /* {path: value}: what the text sets, if it is a configuration */
};

struct setup {
	struct admin *admin;
	struct fault *fault;
	const struct setup_args *args;
	struct token token; /* for init: only the network, and after planning the key */
	bool joins;

	/* The plan. */
	struct ip own;          /* this machine's address in the network */
	json_t *server, *share; /* the settings on the disk (printed.h); NULL: not read */
	json_t *folders;        /* the folders of --share, as absolute paths */
	struct planned files[SETUP_FILES];
	bool has_seed;  /* the token names another server than this one */
	bool is_member; /* the machine has this cluster's settings already */
	bool leaves;    /* the machine's stored records and members belong to another cluster */
	char ports[SETUP_PORTS_MAX]; /* for a firewall: "8470-8472/udp and 8480/tcp" */

	bool resumes;    /* an earlier run was killed, perhaps before its restarts */
	uint64_t met_ms; /* when the token's server first answered; 0: not yet */
	/* paths of the files that were written, and of the backups that are kept */
	json_t *written, *kept;
	json_t *status; /* the server's last answer to GetStatus */
};

extern const char *const setup_paths[SETUP_FILES];

/* ---- plan.c ---- */

int plan_all(struct setup *s);

/* Reads the current settings from dhtd or dht-share with --print-config. Returns NULL with f
 * set. */
json_t *plan_read_settings(const struct setup *s, enum setup_file file, struct fault *f);

/* Reports that the setting `what` at `place` conflicts with the plan. With --force, returns 0. */
int plan_conflict(struct setup *s, const char *place, const char *what);

/* Adds a setting to a planned file, unless the default or another file already has an acceptable
 * value (`fits`). Takes ownership of value, which is in configuration syntax. */
int plan_setting(struct setup *s, enum setup_file file, const char *path, json_t *value, bool fits);

/* The text of a file with these settings, which the caller frees; NULL when there is no memory. */
char *plan_text(enum setup_file file, json_t *settings);

/* Takes ownership of text, and plans to write it unless the file has it already. ours: the file
 * may be replaced without --force. */
int plan_file(struct setup *s, enum setup_file file, char *text, bool ours);

/* ---- plan_server.c, plan_share.c ---- */

int plan_server(struct setup *s);
int plan_share(struct setup *s);

/* ---- apply.c ---- */

/* Writes the files, restarts the services and waits for the cluster. Rolls back on an error. */
int apply_all(struct setup *s);

/* ---- await.c ---- */

/* Whether the server runs, with the settings that are on the disk. */
bool await_is_current(struct setup *s);

/* Waits until the server and a member of the cluster hear each other on both ports. */
int await_cluster(struct setup *s);

/* Waits until the server is healthy; longer than --timeout as long as it is copying records. */
int await_health(struct setup *s);

/* Drains the server if it has met others, so that they do not wait for it when it stops. */
void await_leaving(struct setup *s);

#endif
