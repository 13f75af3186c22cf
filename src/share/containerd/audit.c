/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define BLOBS        "blobs/sha256/"
#define HEX_LEN      64
#define MANIFEST_MAX (1 << 20)
#define LOOK_MS      200

const struct audit_text audit_texts[AUDIT_PROBLEMS] = {
	[AUDIT_NOT_ASKED] = {"not_asked", "containerd never asks the mirror (config_path)",
		"containerd has got images, and has never asked the mirror: run dht mirror add, "
		"which also says how to set config_path in containerd's config.toml; that should "
		"name one folder alone"},
	[AUDIT_DISCARDS] = {"discards_layers",
		"containerd discards its layers (discard_unpacked_layers)",
		"containerd discards its layers, so other machines cannot get them from here: set "
		"discard_unpacked_layers = false in its config.toml, and restart it"},
};

struct blob {
	char *path;    /* NULL: the slot is free */
	bool is_small; /* it may be a manifest */
	uint64_t arrived_ms;
	uint64_t gone_ms; /* 0: it is there */
};

struct audit {
	struct timespec begun;
	atomic_bool was_asked, has_manifest, discards;
	atomic_size_t count; /* of all arrivals */
	uint64_t look_ms, discarded_ms;
	struct blob blobs[AUDIT_BLOBS];
	int events;                      /* inotify, for the folder of the blobs; or -1 */
	char folder[PATH_MAX - HEX_LEN]; /* with its final slash */
};

struct audit *audit_new(void)
{
	struct audit *a = calloc(1, sizeof(*a));

	if (!a)
		return NULL;
	audit_begin(a);
	a->events = -1;
	return a;
}

void audit_begin(struct audit *a)
{
	/* File systems take their times from this clock. */
	clock_gettime(CLOCK_REALTIME_COARSE, &a->begun);
}

static void forget(struct blob *b)
{
	free(b->path);
	b->path = NULL;
}

void audit_free(struct audit *a)
{
	for (size_t i = 0; a && i < AUDIT_BLOBS; i++)
		forget(&a->blobs[i]);
	if (a && a->events >= 0)
		close(a->events);
	free(a);
}

void audit_asked(struct audit *a)
{
	a->was_asked = true;
}

bool audit_has(const struct audit *a, enum audit_problem problem)
{
	if (problem == AUDIT_DISCARDS)
		return a->discards;
	return !a->was_asked && a->has_manifest && a->count >= AUDIT_IMAGE;
}

static const char *hex_of(const struct blob *b)
{
	return b->path + strlen(b->path) - HEX_LEN;
}

static bool is_in_store(const char *path)
{
	size_t len = strlen(path), tail = strlen(BLOBS) + HEX_LEN;
	char ingest[PATH_MAX];

	if (len < tail || strncmp(path + len - tail, BLOBS, strlen(BLOBS)) != 0)
		return false;
	snprintf(ingest, sizeof(ingest), "%.*s../../ingest", (int)(len - HEX_LEN), path);
	return stat(ingest, &(struct stat){}) == 0;
}

static bool is_new(const struct audit *a, const struct statx *st)
{
	struct statx_timestamp born = st->stx_mask & STATX_BTIME ? st->stx_btime : st->stx_mtime;

	return born.tv_sec != a->begun.tv_sec ? born.tv_sec > a->begun.tv_sec
	                                      : born.tv_nsec >= a->begun.tv_nsec;
}

/* A blob that has gone again counts as new. */
static void remember(struct audit *a, const char *path, uint64_t now_ms)
{
	struct statx st;
	bool is_there = statx(AT_FDCWD, path, 0, STATX_BTIME | STATX_MTIME | STATX_SIZE, &st) == 0;

	if (is_there && !is_new(a, &st))
		return;
	for (size_t i = 0; i < AUDIT_BLOBS; i++)
		if (a->blobs[i].path && strcmp(a->blobs[i].path, path) == 0)
			return;
	struct blob *b = &a->blobs[a->count++ % AUDIT_BLOBS];
	forget(b);
	*b = (struct blob){strdup(path), is_there && st.stx_size <= MANIFEST_MAX, now_ms, 0};
	if (b->is_small && !a->was_asked && !a->has_manifest) {
		json_t *document = json_load_file(path, 0, NULL);
		a->has_manifest = json_object_get(document, "layers") != NULL;
		json_decref(document);
	}
}

/* On a busy machine containerd discards a layer before that is hashed. So the folder is watched as
 * well, as soon as it is known. */
void audit_arrived(struct audit *a, const char *path, uint64_t now_ms)
{
	if (!is_in_store(path))
		return;
	if (a->events < 0 && (a->events = inotify_init1(IN_NONBLOCK | IN_CLOEXEC)) >= 0) {
		snprintf(a->folder, sizeof(a->folder), "%.*s", (int)(strlen(path) - HEX_LEN), path);
		(void)inotify_add_watch(a->events, a->folder, IN_MOVED_TO);
	}
	if (stat(path, &(struct stat){}) == 0)
		remember(a, path, now_ms);
}

static void read_events(struct audit *a, uint64_t now_ms)
{
	alignas(struct inotify_event) char events[4096];
	char path[PATH_MAX];
	ssize_t n;

	while (a->events >= 0 && (n = read(a->events, events, sizeof(events))) > 0)
		for (const char *at = events; at < events + n;) {
			const struct inotify_event *e = (const void *)at;
			at += sizeof(*e) + e->len;
			if (e->len == 0 || strlen(e->name) != HEX_LEN)
				continue;
			snprintf(path, sizeof(path), "%s%.*s", a->folder, HEX_LEN, e->name);
			remember(a, path, now_ms);
		}
}

static bool lists_layer(const struct blob *manifest, const struct blob *layer)
{
	json_t *document = json_load_file(manifest->path, 0, NULL), *one;
	bool lists = false;
	size_t i;

	json_array_foreach(json_object_get(document, "layers"), i, one)
	{
		const char *digest = json_string_value(json_object_get(one, "digest"));
		lists |= digest && strstr(digest, hex_of(layer));
	}
	json_decref(document);
	return lists;
}

/* Whether the blob is a layer of a manifest that has arrived, and is still there. */
static bool is_layer(const struct audit *a, const struct blob *b)
{
	for (const struct blob *blob = a->blobs; blob < a->blobs + AUDIT_BLOBS; blob++)
		if (blob->path && blob->is_small && blob->gone_ms == 0 && lists_layer(blob, b))
			return true;
	return false;
}

void audit_look(struct audit *a, uint64_t now_ms)
{
	read_events(a, now_ms);
	if (now_ms < a->look_ms)
		return;
	a->look_ms = now_ms + LOOK_MS;
	for (struct blob *b = a->blobs; b < a->blobs + AUDIT_BLOBS; b++) {
		if (!b->path)
			continue;
		if (stat(b->path, &(struct stat){}) == 0 || errno != ENOENT)
			b->gone_ms = 0;
		else if (b->gone_ms == 0)
			b->gone_ms = now_ms;
		if (b->gone_ms != 0 && now_ms >= b->gone_ms + AUDIT_GONE_MS) {
			if (is_layer(a, b)) {
				a->discards = true;
				a->discarded_ms = now_ms;
			}
			forget(b);
		} else if (b->gone_ms == 0 && now_ms >= b->arrived_ms + AUDIT_KEPT_MS) {
			if (a->discards && b->arrived_ms > a->discarded_ms && is_layer(a, b))
				a->discards = false;
			/* A manifest arrives before its layers, and is needed to judge them. */
			if (!b->is_small || now_ms >= b->arrived_ms + (uint64_t)2 * AUDIT_KEPT_MS)
				forget(b);
		}
	}
}
