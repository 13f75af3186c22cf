/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * session: the state that main() sets up for a command of dht, and cleans up afterwards.
 *
 * Before the command runs, the settings from the files, the environment and the command line are
 * merged. The command connects, does its work, prints the result (render.h), and returns an exit
 * status. It stores an error in console.fault, which main() prints.
 */
#ifndef DHT_SESSION_SESSION_H
#define DHT_SESSION_SESSION_H

#include <stdint.h>

#include "client/dht.h"
#include "client/profile.h"
#include "cli/render.h"
#include "cli/subcommand.h"
#include "cli/terminal.h"

#define HASH_TEXT_MAX (2 * DHT_HASH_MAX + 1)

/* The program's own options. */
struct flags {
	struct settings settings;
	const char *profile;
	bool base;
	bool help;
	bool version;
};

struct session {
	struct flags flags;
	struct settings settings; /* merged; the strings belong to flags and profile */
	struct profile profile;
	struct console console; /* console.fault holds the error, if there is one */
	struct dht *dht;        /* NULL until connect_open() */
	bool first_only;        /* of several servers, ask only the first */
	bool only_looks_up;     /* the command needs no announcement, so it can do without a key */
	bool lacks_key;         /* it does so, because it may not read the key */
	bool checked_joined;    /* connect_tell_unjoined() has run */
	/* The libdht error if the last batch was large and got no reply, otherwise 0. silence_ms is
	 * the time at which connect_heard() recorded it. */
	int silence;
	uint64_t silence_ms;
};

/* The options that every command accepts. They are parsed into a struct flags. */
extern const struct opt session_options[];

/* Runs dht, or another program with the same options and output. Returns its exit status. */
int session_main(const struct program *p, int argc, char **argv);

/* Merges the settings and chooses the output format. Returns 0, or the exit status of the error. */
int session_prepare(struct session *s);

/* Fails with a usage error if --base was given, for a feature that the protocol's base messages
 * lack. what names that feature in the message. Returns 0, or the exit status of the error. */
int session_no_base(struct session *s, const char *what);

/* On a terminal, prints a last line about the server that was asked: its name, round trip and
 * tries. */
void session_trip(const struct session *s);

/* Shows a progress bar for the next calls of libdht, or a notice while no reply has come, until
 * progress_end(). */
void session_progress(struct session *s, struct progress *p, const char *label);

/* New JSON values: the hash as text, and {"ip", "port", "ttlSeconds"}. */
json_t *hash_json(const struct dht_hash *hash);
json_t *provider_json(const struct dht_provider *p);

/* The output columns for hashes and for file names. The file column appears only in tables. */
extern const struct column hash_column, file_column;

/* The columns of rows from show_found(). */
#define FOUND_COLUMNS 5
void found_columns(struct column out[static FOUND_COLUMNS], bool with_hash, bool with_file);

/* Prints the providers of a hash: JSON gets one object for the hash, other formats one row for each
 * provider. error appears only in JSON, is released here, and may be NULL. file is the hash's file,
 * or NULL. */
void show_found(struct renderer *r, const struct dht_hash *hash, const char *file,
	const struct dht_provider *providers, size_t count, json_t *error);

/* Sets the error which says that a secret signing key was given as an argument. The message does
 * not repeat the key. Returns the error's exit status. */
int session_signing_key_fault(struct fault *f);

#endif
