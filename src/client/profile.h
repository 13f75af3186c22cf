/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * profile: reads what a person has written down about their servers.
 *
 *     [default]                       ; for every command
 *     server = 192.0.2.11, 192.0.2.12
 *     discover = yes                  ; also ask the cluster's other servers (server_names.h)
 *     timeout = 500ms
 *     [profile lab]                   ; with -p lab or DHT_PROFILE=lab
 *     server = [2001:db8::7]:8470
 *     tries = 3                       ; or retries = 2
 *     key = lab.key                   ; a file of one line, "NAME HEX64", beside this one
 *     output = json
 *
 * Two files are read: /etc/dht/client.ini, and then the user's own, which overrides it. Each is
 * followed by its drop-ins, the files in client.ini.d whose names end in .ini. None has
 * to exist. Anything that does not belong there, in any section, is an error that names file and
 * line. The sources of settings, from weak to strong: [default], DHT_SERVER, the named profile, the
 * command line.
 *
 * inih parses the files. A line has up to 4096 characters; a longer one is an error. A line that
 * starts with a space is a line of its own, and never continues the last one.
 *
 * libdht does not export these functions: the tools link their own copy.
 */
#ifndef DHT_CLIENT_PROFILE_H
#define DHT_CLIENT_PROFILE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/addr.h"

#define TIMEOUT_MIN_MS     10
#define TIMEOUT_DEFAULT_MS 500
#define TIMEOUT_MAX_MS     60000
#define TRIES_DEFAULT      6
#define TRIES_MAX          100

#ifndef DHT_SYSCONFDIR
#define DHT_SYSCONFDIR "/etc"
#endif
#define PROFILE_SYSTEM_FILE  DHT_SYSCONFDIR "/dht/client.ini"
#define PROFILE_USER_FOLDER  ".config"          /* in $HOME, unless $XDG_CONFIG_HOME is set */
#define PROFILE_ADDRESS_FILE "/run/dht/address" /* dhtd writes its address there */

enum discover {
	DISCOVER_UNSET,
	DISCOVER_YES,
	DISCOVER_NO,
};

/* The settings from one source; zero or NULL means 'not set'. */
struct settings {
	const char *server;
	enum discover discover; /* it belongs to `server`: a source that sets that resets it */
	const char *key_file;
	uint32_t timeout_ms;
	uint32_t tries;
	int output; /* 1 to 3: table, plain, json, as in the tools' enum output */
};

/* An error message and a hint. They may quote any bytes of the file, so escape them for
 * printing. */
struct profile_error {
	int error; /* 0, DHT_ERR_CONFIG or DHT_ERR_MEMORY */
	char message[600];
	char hint[300]; /* may be empty */
};

/* The settings from both files. Owns its strings. */
struct profile {
	struct settings defaults;
	struct settings named;
	struct settings others; /* other profiles: validated, but not used */
	char local_server[ADDR_TEXT_MAX];
	char *server_place;     /* "FILE:LINE" of defaults.server, or NULL */
	char *overridden_place; /* the same for a `server` that this one has replaced */
	/* After profile_discover(): the setting `server`, and what has taken its place. */
	const char *configured;
	char *discovered;
	char warning[600]; /* about the first text that was ignored, or ""; not escaped */
};

/* Writes the path of the user's own client.ini, below $XDG_CONFIG_HOME or $HOME/.config. Writes
 * "" if neither is an absolute path. */
void profile_user_file(char out[static PATH_MAX]);

/* Writes the path of the cache of shared files' hashes, ~/.cache/dht/hashes, and creates its
 * folders. Returns false if the user has no home folder. */
bool profile_cache_file(char out[static PATH_MAX]);

/* Reads the files in `paths` in order; "" is skipped. name selects a section [profile NAME]; with
 * NULL or "default", only [default] is used. Returns f->error. The caller has to call
 * profile_free() even after an error. */
int profile_load(struct profile *p, const char *const *paths, size_t path_count, const char *name,
	struct profile_error *f);

/* Loads the system's and the user's file, and merges [default], DHT_SERVER and the profile into
 * *out, which borrows p's strings. If none names a server, the local dhtd is used. If name is NULL,
 * DHT_PROFILE names the profile. Returns like profile_load(). */
int profile_find(
	struct profile *p, const char *name, struct settings *out, struct profile_error *f);

/* Returns the address that the local dhtd has published, or NULL if there is none. */
const char *profile_local_server(char text[static ADDR_TEXT_MAX]);

/* With "discover = yes", adds the servers that this machine's services have found to s->server,
 * which then borrows from p. profile_find() does this itself. */
void profile_discover(struct profile *p, struct settings *s);

/* Prints the name of each profile in the system's and the user's file, one per line. It stops
 * silently at an error in a file. */
void profile_print_names(FILE *out);

void profile_free(struct profile *p);

/* Whether a program that runs for long should ask its servers for the others of their cluster. */
bool settings_learn(const struct settings *s);

/* Settings in over replace those in base. Strings are borrowed. */
void settings_merge(struct settings *base, const struct settings *over);

#endif
