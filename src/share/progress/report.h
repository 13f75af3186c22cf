/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * report: how far a machine is with a file or a list, for `dht progress`. Pure.
 *
 *     dht fetch ── POST /v1/progress/HASH ──▶ its dht share ◀── GET ── dht progress
 *         └── announces that dht share under REPORT_SERVED ──▶ the directory ◀──┘
 *
 * A fetch that no dht share serves has only the directory. It announces its own address under
 * REPORT_UNSERVED, with its state and percentage in place of a port. Either kind stays under
 * REPORT_BEGUN, with no port, until it ends in order: so a reboot does not hide it.
 *
 * A report is for people to read, and decides nothing. Its texts come from other machines, and may
 * have any characters.
 */
#ifndef DHT_SHARE_PROGRESS_REPORT_H
#define DHT_SHARE_PROGRESS_REPORT_H

#include <jansson.h>

#include "client/dht.h"
#include "share/peers/zone.h"

#define REPORT_ROUTE      "progress"
#define REPORT_MS         1000 /* a running fetch reports this often */
#define REPORT_SILENT_MS  5000 /* it is interrupted if it has not reported for so long */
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
	/* why it has failed, is stuck, was skipped or passes nothing on; or "" */
	char reason[REPORT_REASON_MAX];
	/* Only from a fetch that has succeeded to its dht share, which can then tell when that is
	 * no longer true. */
	uint32_t target; /* a hash of the path that it has written to; 0: not known */
	bool is_shared;  /* dht share can see the file, or the saved list */
};

enum report_key { REPORT_SERVED, REPORT_UNSERVED, REPORT_BEGUN };

/* The SHA-256 of "dht progress served ", "… unserved " or "… begun ", and the hash's 32 bytes. */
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
bool report_unpack(json_t *all, struct report *out);

/* The port of a record under REPORT_UNSERVED. report_from_port() gives `bytes` in percent, with a
 * total of 100 or 0, and returns false if the port means nothing. */
uint16_t report_to_port(const struct report *r);
bool report_from_port(uint16_t port, struct report *out);

#endif
