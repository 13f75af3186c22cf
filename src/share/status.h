/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * status: shows the progress of `dht share`.
 *
 *     hashed 12 of 24 files, 1.2 GiB of 3.0 GiB        redrawn in place on a terminal
 *     sharing 24 files                                 once, when all initial files are announced
 *
 * If a mount hangs, the second line is printed only once at least one file is shared. It is printed
 * again, with the full number, when all mounts have answered.
 *
 * systemctl status shows the first line too. On a terminal it reappears when files change. It ends
 * with the files that are not shared, if any: "; left out: 2 unreadable, 1 symbolic link".
 * systemctl status also shows the share key: "; key 1a2b3c4d, encryption "use", 3 plain requests".
 */
#ifndef DHT_SHARE_STATUS_H
#define DHT_SHARE_STATUS_H

#include "folder/folders.h"
#include "share/config.h"
#include "share/containerd/audit.h"
#include "share/tls/encryption.h"
#include "cli/console.h"

#define STATUS_TEXT_MAX 440
#define STATUS_KEYS_MAX 240

struct status {
	struct console *console;
	struct encryption_status encryption; /* the caller keeps it current */
	char awaited[SHARE_AWAITED_MAX];     /* the end of the status line */
	uint64_t awaited_ms;                 /* when to renew it */
	bool terminal;   /* standard error is a terminal, so the line is redrawn */
	bool told;       /* "sharing N files" has been printed */
	bool is_partial; /* a mount hung when it was printed, so it will be printed again */
	size_t files;    /* the N of that message */
	struct status_budget {
		unsigned used;   /* warnings printed in this period */
		uint64_t end_ms; /* when the period ends */
	} budgets[FOLDERS_REASONS];
	bool problems[AUDIT_PROBLEMS]; /* which problems of containerd were last logged */
	uint64_t next_ms;              /* the earliest time for the next redraw */
	char shown[STATUS_TEXT_MAX];   /* the text now on the terminal; "": none */
};

/* Borrows the console. */
void status_init(struct status *s, struct console *c);

/* Updates the status line. Returns the milliseconds until the next call is due; -1: not before
 * something changes. */
int status_show(struct status *s, const struct folders_status *f);

/* Prints a warning about a file or folder, in every output format. There may be thousands, so each
 * reason is limited to a few lines a minute. */
void status_trouble(struct status *s, const struct folders_event *e, uint64_t now_ms);

/* Logs each problem of containerd when it begins and ends. The status line names it meanwhile. */
void status_containerd(struct status *s, const struct audit *audit);

/* Prints which machines can get the files, and at which addresses: at the start, and after a
 * reload. The next status_awaited() looks anew. */
void status_places(
	struct status *s, const struct share_config *config, struct encryption_status encryption);

/* Keeps the status line current on the addresses, users and groups that are still missing. */
void status_awaited(struct status *s, struct share_config *config);

/* Clears the status line. Call it before printing anything else. */
void status_wipe(struct status *s);

/* Says why a connection was refused. from_file: the settings are from share.conf. */
const char *status_refusal(enum http_refusal why, bool from_file);

/* Formats the share keys and the mode, or "" if there is no key. */
void status_format_keys(const struct encryption_status *e, char out[static STATUS_KEYS_MAX]);

/* Formats the status line. */
void status_format(const struct folders_status *f, char out[static STATUS_TEXT_MAX]);

#endif
