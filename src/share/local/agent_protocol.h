/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * agent_protocol: how `dht fetch` offers its growing file to this machine's `dht share`, which
 * passes it on to other machines. They use a Unix socket, whose other requests are in requests.h:
 *
 *     dht fetch ── hello: the partial file's path below the shared folder ──▶ dht share
 *               ◀── the addresses at which other machines reach dht share ──
 *               ── its status, repeatedly ──▶
 *               ── a vouch: the file is verified, and this is its table of pieces ──▶
 *               ◀── one byte; the file may be renamed now ──
 *
 * dht share has an abstract socket for each shared folder, named after the folder's device and
 * inode. A fetch tries each folder above its file. So the two need no setting to find each other,
 * even if dht share sees the folder at another path. A file outside the shared folders is never
 * passed on.
 *
 * Any local program can connect, or bind such a name, so a fetch checks whose socket it is
 * (session/sharer.h). It passes no descriptor: dht share opens the file with its own permissions,
 * below its folder, and only if it is named like this hash's partial file and is the caller's. When
 * the connection closes, it knows that the fetch has ended.
 *
 * A vouch is the fetch's statement that the file has the right hash, so that dht share need not
 * hash it again. dht share believes a vouch only from root and from its own user. It hashes the
 * files of other users itself.
 *
 * Both sides are the same program, but their versions may differ. So the socket's name has a
 * version number, which must change with struct agent_hello. struct line_addresses may grow at its
 * end. A status is sent as the JSON of line/protocol.h.
 */
#ifndef DHT_SHARE_LOCAL_AGENT_PROTOCOL_H
#define DHT_SHARE_LOCAL_AGENT_PROTOCOL_H

#include <limits.h>

#include "base/addr.h"
#include "folder/beneath.h"
#include "folder/folders.h"
#include "folder/piece_table.h"

#define LINE_ADDRESSES      16
#define LINE_ADDRESSES_ZONE 64

/* The addresses at which other machines reach this machine's dht share. */
struct line_addresses {
	struct addr at[LINE_ADDRESSES];
	size_t count;
	bool knows_zones; /* unused, but a running fetch needs the later fields in place */
	char zone[LINE_ADDRESSES_ZONE]; /* the label of share.zone, or "" */
	bool is_limited;                /* it has a share.upload_rate */
	/* The address in `at` that identifies the machine in the status of a rollout and in dht
	 * progress. */
	struct addr name;
};

struct agent_hello {
	uint8_t sha256[32];
	char path[PATH_MAX];
};

#define AGENT_VOUCH 'V' /* no status begins with it */

/* It is sent only up to the end of the encoded table. */
struct agent_vouch {
	char kind[4]; /* AGENT_VOUCH, and zeros */
	struct stamp stamp;
	uint8_t table[PIECE_TABLE_MAX];
};

/* A follower sends this instead of a hello when it changes the mode of a file. It says that the
 * file with this stamp has this hash, and dht share believes it from the same users as a vouch. */
struct agent_mode {
	struct stamp stamp;
	uint8_t sha256[32];
};

/* A message of this one byte says that the source of the file, or of all files of the release, is
 * public. */
#define AGENT_PUBLIC 'P'

#define AGENT_ARRIVAL 'A'

/* Reports that a small file has arrived, which belongs to the release that the hello has named. The
 * message ends after the path's NUL. Optionally the file's stamp and another NUL follow, which
 * count as a vouch. */
struct agent_arrival {
	char kind; /* AGENT_ARRIVAL */
	uint8_t sha256[32];
	char path[PATH_MAX]; /* below the shared folder */
};

#endif
