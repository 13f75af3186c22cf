/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * audit: watches containerd's content store to find out whether containerd is set up correctly for
 * the mirror.
 *
 * dht share cannot read containerd's settings, but it sees their effects:
 *
 * - A whole image arrives, but containerd has never asked the mirror. Then config_path is wrong.
 * - A layer is deleted, but its manifest stays. Then discard_unpacked_layers is on, because
 *   deleting an image would remove both.
 *
 * It remembers the last AUDIT_BLOBS blobs that have arrived. One thread calls audit_arrived() and
 * audit_look(); any may call the rest.
 */
#ifndef DHT_SHARE_CONTAINERD_AUDIT_H
#define DHT_SHARE_CONTAINERD_AUDIT_H

#include <stdint.h>

#define AUDIT_BLOBS   128
#define AUDIT_IMAGE   3      /* blobs in the smallest image: a manifest, config and layer */
#define AUDIT_GONE_MS 1000   /* time for containerd to delete the rest of an image */
#define AUDIT_KEPT_MS 600000 /* a layer that stays this long counts as kept */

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

/* Ignores the blobs whose download began before now, as audit_new() does. Call it if the mirror
 * starts to listen later than that. */
void audit_begin(struct audit *a);

/* containerd has sent a request. */
void audit_asked(struct audit *a);

/* A shared file has been hashed. Files outside a content store are ignored. */
void audit_arrived(struct audit *a, const char *path, uint64_t now_ms);

/* Checks whether the blobs that have arrived still exist. Call it every few seconds, or more
 * often. */
void audit_look(struct audit *a, uint64_t now_ms);

bool audit_has(const struct audit *a, enum audit_problem problem);

#endif
