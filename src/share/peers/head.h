/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * head: parses the HTTP response headers of a provider. Pure.
 *
 * libcurl parses the status and the length, and passes on each header line as it arrived. A
 * provider is not trusted, so a line may have any bytes and any length. The zone label is kept only
 * if it is valid.
 */
#ifndef DHT_SHARE_PEERS_HEAD_H
#define DHT_SHARE_PEERS_HEAD_H

#include <stddef.h>
#include <stdint.h>

#include "share/peers/zone.h"

/* With this header a provider confirms that the machine named in the request's query parameter
 * "for" may read the file. */
#define HEAD_ADMITS "Dht-Admits"
/* With this header in the response to HEAD, a provider offers the file's table of pieces. */
#define HEAD_PIECES "Dht-Pieces"
/* With this header a provider offers to send many files in one response. */
#define HEAD_FILES "Dht-Files"
/* With this header a provider reports its upload limit, in bytes per second for all its clients
 * together. */
#define HEAD_LIMIT "Dht-Rate-Limit"
/* With this header a provider offers coded responses, which are compressed or are deltas
 * (coding/format.h). Its value is 1. */
#define HEAD_CODING "Dht-Coding"
/* This header marks a coded response. Its value is how many microseconds the sender had to wait for
 * the file. */
#define HEAD_CODED "Dht-Coded"
/* A request with this header is for the next part of a file, and does not count in the metrics. */
#define HEAD_CONTINUES "Dht-Continues"
/* In a coded request: the bytes per second that the link has carried. */
#define HEAD_LINK "Dht-Link"
/* With this header a request asks only for a public copy, as a dht share does for a guest. */
#define HEAD_GUEST "Dht-Guest"
/* With this header a provider says that its copy is private: in a 403, and in reply to HEAD. */
#define HEAD_PRIVATE "Dht-Private"

#define HEAD_VALIDATOR_MAX 128

/* Initialize it with zeros. */
struct head {
	bool proves;         /* an ETag header is "sha256:HASH" */
	bool encoded;        /* it has a Content-Encoding */
	bool retry_after;    /* it has a Retry-After */
	bool admits;         /* it has a HEAD_ADMITS */
	bool has_table;      /* it has a HEAD_PIECES */
	bool has_files;      /* it has a HEAD_FILES */
	bool is_limited;     /* it has a HEAD_LIMIT */
	bool has_coding;     /* it has a HEAD_CODING */
	bool is_private;     /* it has a HEAD_PRIVATE */
	bool is_coded;       /* it has a HEAD_CODED */
	uint64_t waited_us;  /* the value of that header */
	bool has_range;      /* it has a Content-Range with bytes */
	uint64_t first;      /* the offset of that range's first byte */
	uint64_t total;      /* the file's size in the Content-Range; 0: it has none */
	char zone[ZONE_MAX]; /* the label in a ZONE_HEADER, or "" */
	/* For If-Range: a strong ETag, or else Last-Modified, or "". It is printable ASCII. */
	char validator[HEAD_VALIDATOR_MAX];
};

/* Parses one header line, with or without CRLF. A status line resets h, as after 100 Continue.
 * sha256: the requested file. */
void head_add(struct head *h, const uint8_t sha256[static 32], const char *line, size_t len);

#endif
