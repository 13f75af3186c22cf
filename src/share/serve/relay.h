/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * relay: downloads a file from other machines, and streams it to an HTTP client while it arrives.
 *
 *     providers ─▶ download.h ─▶ partial.h ─▶ http_stream ─▶ the client
 *                  the relay's thread        the connection's thread
 *
 * The client never talks to a provider, and none of its headers reaches one. The whole file is
 * hashed, even if the client wants only a range. The client gets its last bytes only if the hash is
 * right; otherwise its connection is closed. If a provider offers a table of pieces, the client
 * gets only verified pieces, and a bad piece is downloaded again.
 *
 * Until the response has begun, wrong bytes cost only time: the next provider is asked, or the
 * client gets 404. So the response is delayed until the file is verified, the buffer (partial.h) is
 * full, or RELAY_LEAD_MS have passed. A manifest is always verified first. So is a file from a
 * provider that recently sent wrong bytes; if it is larger than the buffer, that provider is not
 * used. A provider whose wrong bytes have made a response fail is not asked for that file for ten
 * minutes. If other machines are slow, the client is sent to the registry (detours.h), and they are
 * avoided for a minute or until the next manifest. A provider that is itself pulling from the
 * registry, and passes on all that it gets, does not count as slow.
 *
 * If first_ms is set, the relays of several machines form lines (line/rules.h). Each passes its
 * file on from containerd's own download (ingest.h), so it writes nothing to the disk. If no
 * machine has a blob or a manifest, they elect one machine. Its client gets 404 and pulls from the
 * registry, and the others follow that download (elected.h). If that download stops, they hold a
 * new election. The new winner aborts its response, so that its client turns to the registry. The
 * responses on the other machines go on. A relay waits up to first_ms for a byte, and not for
 * machines that it cannot reach (silence.h). Corrupt data fails the pulls of all machines behind
 * its sender, so their retries form no line.
 *
 * containerd makes three requests at a time, and since version 2.1 it puts a request back into its
 * queue after a 404. Two machines that had won different layers could then wait for each other. So
 * the machines first elect a leader for the repository. For each blob, they give the leader
 * RELAY_DEFER_MS to win it, or longer while the leader's containerd has the blob queued. A machine
 * that wins a blob after that time is pulling another image, and becomes a leader too. Leaders of
 * images that share layers can still deadlock. So if a blob that a machine has won has been queued
 * for too long, the machine stops waiting for other machines' downloads that have not begun. The
 * limit is RELAY_YIELD_MS for the machine with the lower address, and RELAY_DEFER_MS for the other.
 *
 * containerd 2.3 gives a mirror 30 s to begin its response. So the response begins after
 * RELAY_SILENCE_MS at the latest, if necessary as a 404. This does not apply if the User-Agent
 * shows an older containerd.
 *
 * Each relay has a thread, and buffers PARTIAL_RING bytes or four pieces. RELAY_AT_ONCE relays work
 * at a time. Further ones queue as long as their clients wait: the caller limits their number. Up
 * to RELAY_FIRSTS threads of elected relays outlive their clients, to pass on what containerd
 * pulls. If this machine wins more blobs than that, it withdraws from those elections, and another
 * machine pulls the blob too.
 */
#ifndef DHT_SHARE_SERVE_RELAY_H
#define DHT_SHARE_SERVE_RELAY_H

#include "http/http.h"
#include "share/containerd/ingest.h"
#include "share/line/outlet.h"
#include "share/upload/upload.h"

#define RELAY_AT_ONCE    32
#define RELAY_FIRSTS     256
#define RELAY_DEFER_MS   3000
#define RELAY_YIELD_MS   1000
#define RELAY_LEAD_MS    500
#define RELAY_SILENCE_MS 20000

struct lookup;
struct folders;
struct relays;
struct silence;

/* Logs what went wrong with a file. The relays' threads call it. */
typedef void relays_note(void *arg, const uint8_t sha256[static 32], const char *line);

struct relays_conf {
	struct lookup *lookup;
	/* the shared folders, where clients store what they pull */
	struct folders *folders;
	/* how long to wait for the elected machine; 0: no election, and no lines */
	uint64_t first_ms;
	struct ingest_stores stores;
	struct uploads *uploads;
	struct line_addresses addresses;
	_Atomic(uint64_t) *loaded; /* counter of downloaded bytes */
	relays_note *note;
	void *arg;
};

/* Copies conf, and borrows what it points to. Returns NULL if out of memory. */
struct relays *relays_new(const struct relays_conf *conf);

/* Replaces conf for the relays that start from now on. */
void relays_update(struct relays *all, const struct relays_conf *conf);

struct relays_conf relays_conf(struct relays *all);
struct silence *relays_silence(struct relays *all);

/* For the health check: the longest time that any running relay has gone without a sign of life. A
 * relay that is waiting for its client does not count. */
uint64_t relays_stuck_ms(struct relays *all);

/* Waits until all relays have ended, which they do once the HTTP server is stopped. Accepts
 * NULL. */
void relays_free(struct relays *all);

struct relay_file {
	uint64_t size;
	const char *type; /* the Content-Type, a static string */
	struct http_stream stream;
};

struct relay_job {
	struct http_request *request;
	uint8_t sha256[32];
	uint8_t repository[32]; /* a hash of its name */
	const char *etag;       /* the response's ETag; borrowed until answer() is called */
	uint64_t first;         /* the first byte that the client asks for */
	bool is_manifest;
	bool is_for_guest; /* it gets only public files, and takes no part in lines or elections */
	bool is_patient;   /* the client has no time limit for the response to begin */
	/* the client is another machine: use only providers that allow its address */
	bool is_for_another;
	struct ip client;
	/* Must answer the request with the file's stream. Called once, from any thread. file is
	 * NULL if no provider delivers. */
	void (*answer)(void *arg, const struct relay_file *file);
	void *arg;
};

/* Call it for each request for a manifest, with which a pull begins. Machines that were excluded as
 * too slow are then tried again, because there may be no registry to fall back to. repository: as
 * in struct relay_job. */
void relays_begin_pull(struct relays *all, const uint8_t repository[static 32]);

/* Starts a relay, and copies the job. Call it from the HTTP server's handle() callback. */
void relay_start(struct relays *all, const struct relay_job *job);

#endif
