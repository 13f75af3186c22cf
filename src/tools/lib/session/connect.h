/* SPDX-License-Identifier: BSD-2-Clause */
/* connect: opens a libdht handle with the user's settings, and turns libdht's errors into messages
 * and exit statuses. */
#ifndef DHT_SESSION_CONNECT_H
#define DHT_SESSION_CONNECT_H

#include "base/secretfile.h"
#include "session/session.h"

#define CONNECT_DEFAULT_SERVER "127.0.0.1"
#define CONNECT_SERVER_TEXT    (DHT_ADDRESS_TEXT + 256)
#define CONNECT_UNJOINED                                                                           \
	"only this machine's own server is asked, and it is in no cluster (see dht join)"
#define CONNECT_LISTS "see records.blocked_file and records.allowed_file in its dht.conf"
#define CONNECT_FULL  "records.max_records, max_memory, max_providers_per_hash"

/* Fills in the options for dht_open() from the settings. They point into key, which the caller owns
 * and which stays empty if no key is set. Returns 0, or the exit status of the error. */
int connect_options(struct session *s, struct named_key *key, struct dht_options *out);

/* Opens s->dht. Returns 0, or the exit status of the error. */
int connect_open(struct session *s);

/* Enables failover for a long-running command. If only one server was named, or with
 * "discover = yes", libdht asks for the other servers of the cluster. */
void connect_learn(struct session *s);

/* Whether no server is configured, so that the dhtd on this machine is asked, and that dhtd is
 * alone in its cluster. This is the state after the packages are installed. Such a server knows
 * nothing about the files on other machines. */
bool connect_is_unjoined(const struct session *s);

/* Prints the note CONNECT_UNJOINED if connect_is_unjoined() is true, at most once in a session. */
void connect_tell_unjoined(struct session *s);

/* Whether the server is this machine's dhtd, which had no address so far, and has one now. That is
 * then s->settings.server, which open handles do not know yet. */
bool connect_finds_address(struct session *s);

/* Shows that the command is waiting for the servers, if that takes long (waiting.h). */
void connect_waiting(const struct session *s);

/* These let a command with many batches fail fast. connect_heard() records the result of a libdht
 * call for `count` hashes. If a large batch got no reply at all, connect_skips() returns that error
 * during the next second; at all other times it returns 0. The caller then fails the following
 * batches at once, instead of waiting for a timeout for each of them. */
void connect_heard(struct session *s, int error, size_t count);
int connect_skips(const struct session *s);

/* Whether the last datagram was answered only after it was sent again. */
bool connect_is_lossy(const struct session *s);

/* Sets the session's error message from a libdht error, and returns the exit status for it. */
int connect_fault(struct session *s, int error);

/* Sets the session's error message to say that no server has answered within wait_ms. Returns the
 * exit status for it. */
int connect_silence(struct session *s, uint32_t wait_ms);

/* Writes the address of the server that was asked last, for a message. If none was asked, writes
 * the configured servers. */
void connect_server(const struct session *s, char out[static CONNECT_SERVER_TEXT]);

/* Returns a libdht error as a new JSON object {"code", "message", "hint"}. */
json_t *connect_error_json(const struct session *s, int error);

#endif
