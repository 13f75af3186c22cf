/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * setup: the steps that dhtctl init, dhtctl join and dht join have in common.
 *
 *     setup_begin() ─▶ plan_*() ─▶ setup_change(): write, check, restart ─▶ setup_report()
 *
 * Planning changes nothing. If the changes fail or are interrupted, files and services are put back
 * as they were. A file that is already correct is not written, and a service is not restarted
 * without need, so a second run changes nothing. If a run was killed, the next run completes it.
 * The files are ordinary configuration files: there is no separate record of which ones a setup has
 * written. None of them belongs to a package.
 *
 * The user gets a warning if a run removes an earlier setting, or if something does not work
 * although the setup has succeeded.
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
	const char *command; /* --run: the command for the channels of --follow; or NULL */
	uint32_t timeout_ms;
	bool force;
	bool offline;             /* only dht join has this option */
	bool encrypt, no_encrypt; /* only dhtctl init has these */
};

extern const struct opt setup_options[]; /* those that all three commands have */
extern const struct setup_args setup_defaults;

/* The files that the setup writes, in that order. The server's configuration is last, because once
 * it exists the machine counts as a member of the cluster. The share key is first, so that a killed
 * run shares nothing unencrypted. Also, once the cluster key exists, init adds no share key. */
enum setup_file {
	SETUP_SHARE_KEY,
	SETUP_SHARE_TLS, /* the setting that names the share key */
	SETUP_KEY,
	SETUP_CLIENT,
	SETUP_NETWORK,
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
	struct token token; /* for init: only the network, and after planning the keys */
	/* This is a join, not an init: the token came from another machine. */
	bool joins;
	struct dhtd_setup *dhtd; /* the rest of a server's setup; NULL for dht join */

	struct fault *fault; /* the console's */
	int interrupt_fd, lock;

	/* The plan. */
	bool makes_cluster;     /* this is an init that generates the cluster key */
	bool encrypts;          /* the plan has a share key, new or not */
	struct ip own;          /* this machine's address in the network */
	json_t *server, *share; /* the settings on the disk (effective_config.h); NULL: not read */
	struct profile client;  /* the settings in /etc/dht/client.ini */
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

/* Calls apply(), which makes the changes. The lock file holds a mark while apply() runs. If this
 * run is killed, the next run finds the mark, and sets s->resumes. */
int setup_change(struct setup *s, int (*apply)(struct setup *s));

/* Sleeps for `ms` milliseconds, or until an interrupt. After an interrupt, the error "interrupted"
 * replaces any earlier error in s->fault. The reason is that Ctrl-C also kills a running child
 * program, whose failure would be a misleading message. */
int setup_pause(struct setup *s, int ms);

/* Adds a warning for setup_report(). */
[[gnu::format(printf, 2, 3)]] void setup_warn(struct setup *s, const char *format, ...);

/* Prints what was written, and the warnings; nothing with JSON output. */
void setup_report(const struct setup *s);

/* Reads a token from the first operand, or else from standard input. maker is the command that
 * prints such a token. Returns 0, or an exit status with f set. */
int setup_read_token(int argc, char **argv, const char *maker, struct token *out, struct fault *f);

/* ---- plan.c ---- */

/* Sets s->own. Returns 0, or an exit status with f set. */
int plan_own_address(struct setup *s, struct fault *f);

/* Returns the current settings of dhtd if `file` is SETUP_SERVER, and otherwise those of dht-share.
 * It runs the program with --print-config. On an error, returns NULL with f set. */
json_t *plan_read_settings(enum setup_file file, int interrupt_fd, struct fault *f);

/* Reports that the existing setting `what` conflicts with the plan. `place` is where it is set,
 * such as "FILE:LINE". With --force, reports nothing and returns 0. */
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

/* Checks the permissions of an existing key file. If its service cannot read it, or other users
 * can, plans to write the file again with the right owner and mode. */
int plan_key_access(struct setup *s, enum setup_file file);

/* ---- plan_client.c ---- */

/* Reads /etc/dht/client.ini and its drop-ins into p, which the caller frees in any case. */
int plan_read_client(struct setup *s, struct profile *p);

/* The servers that this machine's clients ask now, by s->client. */
void plan_known_servers(const struct setup *s, struct server_names *out);

/* Whether the setting `server` in s->client is from the file that a setup writes. */
bool plan_client_is_ours(const struct setup *s);

/* Plans the drop-in that points clients at these servers. If the current configuration names a
 * server that is not among them, that is a conflict, unless may_replace is set. */
int plan_client(struct setup *s, const struct server_names *servers, bool may_replace);

/* ---- plan_share.c ---- */

int plan_share(struct setup *s);

/* The sandboxes of the services hide some folders, such as /home and /tmp. If this absolute path is
 * in such a folder, returns that folder; otherwise NULL. */
const char *plan_share_hidden_by(const char *path);

/* The ports at which the folders of --share are served, for a firewall. */
const char *plan_share_ports(const struct setup *s);

/* Whether this machine shares folders, but share.to does not cover all of `network`. If so, `out`
 * has the text of a warning. interrupt_fd may be -1. */
bool plan_share_excludes(const struct prefix *network, int interrupt_fd, char *out, size_t size);

/* ---- plan_follow.c ---- */

/* Call it after plan_share(). */
int plan_follow(struct setup *s);

/* Sets up a service for each channel of --follow. Call it as the last of the changes. If it fails,
 * it removes the services that it has added; the caller rolls back the rest. */
int changes_follow(struct setup *s);

/* ---- plan_share_key.c ---- */

/* Sets s->encrypts. Call it after plan_share(). */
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

/* Writes a configuration file again, from its planned settings. changes_write() must have written
 * that file before. */
int changes_rewrite(struct setup *s, enum setup_file file);

/* Runs systemctl, and returns whether it succeeded. f may be NULL. Ctrl-C does not interrupt it, as
 * systemd would continue the job anyway. */
bool changes_systemctl(const char *verb, const char *unit, struct fault *f);

int changes_restart(struct setup *s, struct unit *u);
int changes_enable(struct setup *s, struct unit *u);

/* Starts and enables dht-share if is_wanted is set. If dht-share is already running and the
 * machine's servers have changed, it is restarted, because it must announce its files to the new
 * servers. If only its folders or its key may have changed, it is reloaded, which interrupts no
 * transfer. */
int changes_start_share(struct setup *s, bool is_wanted, bool has_new_server);

/* Ignores interrupts for the rest of the run, so that they cannot abort a rollback. */
void changes_ignore_interrupts(struct setup *s);

/* Restores the files. Then puts the unit `server`, unless it is NULL, and dht-share back in the
 * state that they had before the run. */
void changes_roll_back(struct setup *s, const struct unit *server);

/* ---- verify.c: verify_token() can fail; the other functions only add warnings ---- */

/* Call it for a join, after plan_share_key(). Asks dht-share on these machines which share keys it
 * accepts. Fails if at least one of them would refuse this machine because its share key is wrong
 * or missing, and none of them is known to accept this machine. */
int verify_token(struct setup *s, const struct server_names *machines);

/* Runs a program's --check, given as argv, and adds each line of its standard error as a
 * warning. */
void verify_program(struct setup *s, const char *const *argv);

/* Warns of settings that stop this machine's clients from using the cluster, or that stop other
 * machines in the network from fetching its files. */
void verify_settings(struct setup *s);

/* Asks dht-share on these machines whether this machine may fetch from it, and warns if not. */
void verify_fetching(struct setup *s, const struct server_names *machines);

#endif
