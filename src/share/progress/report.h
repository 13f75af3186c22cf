/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * report: how far a machine is with a file or a list, for `dht progress`. Pure.
 *
 *     dht fetch ── POST /v1/progress/HASH ──▶ its dht share ◀── GET ── dht progress
 *         └── announces that dht share under REPORT_SERVED ──▶ the directory ◀──┘
 *
 * A fetch on a machine without a suitable dht share can report only through the directory. It
 * announces its own address under the key REPORT_UNSERVED, with its state and percentage encoded in
 * the port number.
 *
 * Both kinds of fetch also announce a record without a port under REPORT_BEGUN, and withdraw it
 * when they succeed or fail. So a fetch that was cut off by a reboot is still visible.
 *
 * The texts of a report are only for people to read: no decision depends on them. They come from
 * other machines, and may have any characters.
 */
#ifndef DHT_SHARE_PROGRESS_REPORT_H
#define DHT_SHARE_PROGRESS_REPORT_H

#include <jansson.h>

#include "client/dht.h"
#include "share/peers/zone.h"

#define REPORT_ROUTE      "progress"
#define REPORT_MS         1000 /* a running fetch reports this often */
#define REPORT_SILENT_MS  5000 /* a fetch that is silent this long counts as interrupted */
#define REPORT_TTL_S      3600 /* how long the last report is kept */
#define REPORT_SOURCE_MAX 128
#define REPORT_REASON_MAX 500

/* In the order in which dht progress shows them. */
enum report_state {
	REPORT_FAILED,
	REPORT_INTERRUPTED, /* the fetch no longer reports */
	REPORT_UNREACHABLE, /* its dht share does not answer */
	REPORT_STUCK,       /* it has a source, but gets no bytes */
	REPORT_WAITING,     /* for a machine to have the file, or for a server */
	REPORT_FETCHING,
	REPORT_COMPLETE,
	REPORT_NONE, /* the machine neither has it nor fetches it */
	REPORT_STATES,
};

struct report {
	enum report_state state;
	bool is_list;
	uint64_t bytes, total; /* total: 0 if it is not known */
	uint64_t rate;         /* bytes per second */
	char zone[ZONE_MAX];
	char source[REPORT_SOURCE_MAX]; /* an address, or a URL's scheme and host; or "" */
	/* Why the fetch has failed, is stuck, was skipped in its line, or passes nothing on; or
	 * "". */
	char reason[REPORT_REASON_MAX];
	/* It waits or has failed for another cause than providers that it cannot reach, such as a
	 * full disk or a private file. */
	bool is_hindered;
	/* These two are set only in the report that a successful fetch sends to its own dht share.
	 * They let dht share notice when the files have been replaced or removed. */
	uint32_t target; /* a hash of the path that it has written to; 0: not known */
	bool is_shared;  /* dht share can see the file, or the saved list */
};

enum report_key { REPORT_SERVED, REPORT_UNSERVED, REPORT_BEGUN };

/* Returns the key under which such records are announced in the directory. It is the SHA-256 of a
 * text followed by the 32 bytes of the hash. The text is "dht progress served ", "dht progress
 * unserved " or "dht progress begun ". */
struct dht_hash report_key(const uint8_t sha256[static 32], enum report_key kind);

const char *report_state_name(enum report_state state);

/* Whether the fetch is still at work. */
bool report_is_running(const struct report *r);

/* From 0 to 100, or -1 if the size is not known. Only a complete machine has 100. */
int report_percent(const struct report *r);

/* Returns a new object, or NULL if out of memory. What is not known is left out. */
json_t *report_json(const struct report *r);

/* Accepts any bytes, and ignores unknown fields. Returns false if the text is no report. */
bool report_read(const char *text, size_t len, struct report *out);
[[nodiscard]] bool report_unpack(json_t *all, struct report *out);

/* These convert between a report and the port number of a record under REPORT_UNSERVED.
 * report_from_port() sets `bytes` to the percentage and `total` to 100, or both to 0 if the
 * percentage is unknown. It returns false if the port is not a valid encoding. */
uint16_t report_to_port(const struct report *r);
bool report_from_port(uint16_t port, struct report *out);

#endif
