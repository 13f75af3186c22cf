/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * setup: the steps that dhtctl init, dhtctl join and dht join have in common.
 *
 *     setup_begin() ─▶ plan_*() ─▶ setup_change(): write, check, restart ─▶ setup_report()
 *
 * Planning changes nothing. If the changes fail or are interrupted, files and services are put back
 * as they were. What is right already is not written or restarted, so a second run changes nothing.
 * It also completes a run that was killed. The files are ordinary configuration: nothing else
 * remembers who wrote them. None of them belongs to a package.
 *
 * What a run takes away, and what does not work although it was set up, becomes a warning.
 *
 * Unless noted, a function returns 0, or an exit status with s->fault set.
 */
#ifndef DHT_SETUP_SETUP_H
#define DHT_SETUP_SETUP_H

#include <grp.h>

#include "client/profile.h"
#include "client/server_names.h"
#include "cli/console.h"
#include "cli/opts.h"
#include "setup/token.h"
#include "setup/undo.h"

#define SETUP_FOLDER         DHT_SYSCONFDIR "/dht"
#define SETUP_KEY_FILE       SETUP_FOLDER "/cluster.key"
#define SETUP_CLIENT_FILE    SETUP_FOLDER "/client.ini.d/20-cluster.ini"
#define SETUP_NETWORK_FILE   SETUP_FOLDER "/network"
#define SETUP_SERVER_FILE    SETUP_FOLDER "/dht.conf.d/20-cluster.conf"
#define SETUP_SHARE_FILE     SETUP_FOLDER "/share.conf.d/20-cluster.conf"
#define SETUP_SHARE_KEY_FILE SETUP_FOLDER "/share.key"
#define SETUP_SHARE_TLS_FILE SETUP_FOLDER "/share.conf.d/20-key.conf"
#define SETUP_SHARE_USER     "_dht-share" /* and group */
#define SETUP_TIMEOUT_S      30
#define SETUP_TIMEOUT_MAX_MS (24 * 3600 * 1000)

struct setup_args {
	struct opt_texts share, follow;
	const char *command; /* for the channels of --follow; or NULL */
	uint32_t timeout_ms;
	bool force;
	bool offline; /* only dht join has this option */
	bool encrypt; /* only dhtctl init has this one */
};

extern const struct opt setup_options[]; /* those that all three commands have */
extern const struct setup_args setup_defaults;

/* The files that the setup writes, in that order. The server's configuration is last, because once
 * it exists the machine counts as a member of the cluster. The share key comes before the folders,
 * so that a run that is killed shares nothing in the clear. */
enum setup_file {
	SETUP_KEY,
	SETUP_CLIENT,
	SETUP_NETWORK,
	SETUP_SHARE_KEY,
	SETUP_SHARE_TLS, /* the setting that names the share key */
	SETUP_SHARE,
	SETUP_SERVER,
	SETUP_FILES,
};

extern const char *const setup_paths[SETUP_FILES];

struct planned {
	char *text;       /* NULL: the file stays as it is */
	bool replaces;    /* it overwrites a hand-written file: keep a backup */
	json_t *settings; /* {path: value}: what the text sets, if it is a configuration */
};

struct unit {
	const char *name;
	bool was_active, restarted, enabled; /* the last two: whether this run did it */
};

/* The caller sets the first five fields, and zeroes the others. */
struct setup {
	struct console *console;
	const struct setup_args *args;
	struct token token;      /* for init: only the network, and after planning the keys */
	bool joins;              /* the token is another machine's */
	struct dhtd_setup *dhtd; /* the rest of a server's setup; NULL for dht join */

	struct fault *fault; /* the console's */
	int interrupt_fd, lock;

	/* The plan. */
	struct ip own;          /* this machine's address in the network */
	json_t *server, *share; /* the settings on the disk (effective_config.h); NULL: not read */
	struct profile client;  /* the same for /etc/dht/client.ini */
	json_t *folders;        /* the folders of --share, as absolute paths */
	char follow_top[PATH_MAX]; /* the shared folder for the channels of --follow */
	struct planned files[SETUP_FILES];

	/* The changes. */
	bool has_begun_changes;
	bool resumes; /* an earlier run was killed, perhaps before its restarts */
	struct undo undo;
	struct unit share_unit;
	/* paths of the files that were written, and of the backups that are kept */
	json_t *written, *kept;
	json_t *warnings;
};

/* ---- setup.c ---- */

/* Checks that this is root, locks out other runs, and catches interrupts. Call setup_end() in any
 * case. */
int setup_begin(struct setup *s);

/* Frees all, and returns the exit status. */
int setup_end(struct setup *s);

bool setup_has_systemd(void);

/* Calls apply(), and marks the time so that the next run can tell if this one was killed. */
int setup_change(struct setup *s, int (*apply)(struct setup *s));

/* Sleeps for so long, or until an interrupt. That replaces any other error, because Ctrl-C also
 * ends a program that was running. */
int setup_pause(struct setup *s, int ms);

/* Adds a warning for setup_report(). */
void setup_warn(struct setup *s, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Prints what was written, and the warnings; nothing with JSON output. */
void setup_report(const struct setup *s);

/* Reads a token from the first operand, or else from standard input. maker is the command that
 * prints such a token. Returns 0, or an exit status with f set. */
int setup_read_token(int argc, char **argv, const char *maker, struct token *out, struct fault *f);

/* ---- plan.c ---- */

/* Sets s->own. Returns 0, or an exit status with f set. */
int plan_own_address(struct setup *s, struct fault *f);

/* Reads the current settings from dhtd or dht-share with --print-config. Returns NULL with f
 * set. */
json_t *plan_read_settings(enum setup_file file, int interrupt_fd, struct fault *f);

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

/* The group that may read a key's file. NULL: it does not exist. */
const struct group *plan_key_group(enum setup_file file);

/* Plans to write an existing key's file again if its service cannot read it, or others can. */
int plan_key_access(struct setup *s, enum setup_file file);

/* ---- plan_client.c ---- */

/* Reads /etc/dht/client.ini and its drop-ins into p, which the caller frees in any case. */
int plan_read_client(struct setup *s, struct profile *p);

/* The servers that this machine's clients ask now, by s->client. */
void plan_known_servers(const struct setup *s, struct server_names *out);

/* Whether the setting `server` in s->client is from the file that a setup writes. */
bool plan_client_is_ours(const struct setup *s);

/* Plans the drop-in that points clients at these servers. may_replace: other servers that are set
 * now are no conflict. */
int plan_client(struct setup *s, const struct server_names *servers, bool may_replace);

/* ---- plan_share.c ---- */

int plan_share(struct setup *s);

/* Returns the folder above this absolute path that the services' sandboxes hide, or NULL. */
const char *plan_share_hidden_by(const char *path);

/* The ports at which the folders of --share are served, for a firewall. */
const char *plan_share_ports(const struct setup *s);

/* Whether this machine shares folders, but not with all of the network. If so, writes a warning.
 * interrupt_fd may be -1. */
bool plan_share_excludes(const struct prefix *network, int interrupt_fd, char *out, size_t size);

/* ---- plan_follow.c ---- */

/* Call it after plan_share(). */
int plan_follow(struct setup *s);

/* The last change. If it fails, it has rolled its own part back. */
int changes_follow(struct setup *s);

/* ---- plan_share_key.c ---- */

/* Whether the token or --encrypt asks for a share key. */
bool setup_encrypts(const struct setup *s);

/* Call it after plan_share(). */
int plan_share_key(struct setup *s);

/* Puts the keys of share.key_file into a token; without that setting, those of
 * SETUP_SHARE_KEY_FILE if it exists. share: the settings, or NULL. Returns 0, or an exit status
 * with f set. */
int setup_read_share_keys(const json_t *share, struct token *t, struct fault *f);

/* Whether share.encryption lets files travel in the clear even with a key. */
bool setup_allows_plain(const json_t *share);

/* ---- changes.c ---- */

/* Makes the folders and writes the files of the plan, and checks that they take effect. */
int changes_write(struct setup *s);

/* Writes a configuration that changes_write() has written once more, from its planned settings. */
int changes_rewrite(struct setup *s, enum setup_file file);

/* Runs systemctl, and returns whether it succeeded. f may be NULL. Ctrl-C does not interrupt it, as
 * systemd would continue the job anyway. */
bool changes_systemctl(const char *verb, const char *unit, struct fault *f);

int changes_restart(struct setup *s, struct unit *u);
int changes_enable(struct setup *s, struct unit *u);

/* Starts and enables dht-share if it is wanted. A running one is restarted if the machine has
 * other servers now, to which it must announce its files. Otherwise it is reloaded, which
 * interrupts no transfer. */
int changes_start_share(struct setup *s, bool is_wanted, bool has_new_server);

/* Makes the rest of the run deaf to interrupts, for a rollback. */
void changes_ignore_interrupts(struct setup *s);

/* Restores the files, then `server` unless it is NULL, then dht-share. */
void changes_roll_back(struct setup *s, const struct unit *server);

/* ---- verify.c: all but the first only add warnings ---- */

/* Call it for a join, after plan_share_key(). Fails if dht-share on one of these machines would
 * refuse this one for its share key, and none is known to accept it. */
int verify_token(struct setup *s, const struct server_names *machines);

/* Passes on what a program's --check says. */
void verify_program(struct setup *s, const char *const *argv);

/* Looks for settings that keep this machine's clients from the cluster, or its files from the
 * network. */
void verify_settings(struct setup *s);

/* Asks dht-share on these machines whether it lets this one in. */
void verify_fetching(struct setup *s, const struct server_names *machines);

#endif
