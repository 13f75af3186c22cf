/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * audit: tells from containerd's content store whether it works with the mirror.
 *
 * dht share cannot read containerd's settings, but it sees their effects:
 * - An image arrives, from its manifest on, and containerd has never asked the mirror: config_path.
 * - A layer goes, and its manifest stays: discard_unpacked_layers. A deleted image loses both.
 *
 * It remembers the last AUDIT_BLOBS blobs that have arrived. One thread calls audit_arrived() and
 * audit_look(); any may call the rest.
 */
#ifndef DHT_SHARE_CONTAINERD_AUDIT_H
#define DHT_SHARE_CONTAINERD_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#define AUDIT_BLOBS   128
#define AUDIT_IMAGE   3      /* so many blobs are an image: a manifest, its config and a layer */
#define AUDIT_GONE_MS 1000   /* time for containerd to delete the rest of an image */
#define AUDIT_KEPT_MS 600000 /* a layer that stays so long is not discarded */

enum audit_problem { AUDIT_NOT_ASKED, AUDIT_DISCARDS, AUDIT_PROBLEMS };

struct audit_text {
	const char *code;    /* for programs */
	const char *brief;   /* for the status line */
	const char *message; /* with what to do */
};

extern const struct audit_text audit_texts[AUDIT_PROBLEMS];

struct audit;

/* Blobs whose download began before now do not count. Returns NULL if out of memory. */
struct audit *audit_new(void);
void audit_free(struct audit *a);

/* The same for a mirror that begins to listen only now. */
void audit_begin(struct audit *a);

/* containerd has sent a request. */
void audit_asked(struct audit *a);

/* A shared file has been hashed. Files outside a content store are ignored. */
void audit_arrived(struct audit *a, const char *path, uint64_t now_ms);

/* Looks for the blobs that have arrived. Call it every few seconds, or more often. */
void audit_look(struct audit *a, uint64_t now_ms);

bool audit_has(const struct audit *a, enum audit_problem problem);

#endif
