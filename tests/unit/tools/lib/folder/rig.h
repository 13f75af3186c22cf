/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rig: a struct folders with a directory of its own, and the files that test programs share.
 *
 * Its time is virtual (clock.c), and passes only while it has nothing to do. Real time counts only
 * for HANG_MS, against hangs.
 */
#ifndef DHT_TESTS_UNIT_FOLDER_RIG_H
#define DHT_TESTS_UNIT_FOLDER_RIG_H

#include "unit/unit.h"

#include <poll.h>
#include <time.h>

#include "unit/scratch.h"
#include "directory.h"
#include "folder/folders_impl.h"

#define STEP_MS 50
/* inotify tells of a change at once; without it, it is found after ten minutes. */
#define SOON_MS 20000

/* Lets virtual time pass at once. Returns what it is then. */
uint64_t rig_skip(uint64_t ms);

struct rig {
	struct dht dht;
	struct folders *folders;
	struct folders_status status;
	size_t hashed, troubles, notes;
	char trouble[256]; /* the last one: "PATH: TEXT" */
	char note[256];
};

static inline void rig_event(void *rig, const struct folders_event *e)
{
	struct rig *r = rig;

	r->hashed += e->kind == FOLDERS_HASHED;
	r->notes += e->kind == FOLDERS_NOTE;
	if (e->kind == FOLDERS_NOTE)
		snprintf(r->note, sizeof(r->note), "%s: %s", e->path ? e->path : "", e->text);
	if (e->kind != FOLDERS_TROUBLE)
		return;
	r->troubles++;
	snprintf(r->trouble, sizeof(r->trouble), "%s: %s", e->path, e->text);
}

static inline void rig_begin_all(
	struct rig *r, const char *const *paths, size_t count, const char *cache_file)
{
	const struct folders_conf conf = {
		.paths = paths,
		.path_count = count,
		.cache_file = cache_file,
		.dht = &r->dht,
		.event = rig_event,
		.arg = r,
		.threads = 1, /* at the test's priority */
	};

	*r = (struct rig){};
	directory_open(&r->dht);
	assert_int_equal(folders_new(&r->folders, &conf), 0);
}

static inline void rig_begin(struct rig *r, const char *path, const char *cache_file)
{
	rig_begin_all(r, &path, 1, cache_file);
}

static inline void rig_end(struct rig *r)
{
	folders_free(r->folders);
	directory_close(&r->dht);
}

/* Processes once. Then lets time pass, or waits for the hasher. A fresh file waits for time. */
static inline void rig_process(struct rig *r)
{
	struct pollfd fd = {.fd = folders_fd(r->folders), .events = POLLIN};

	assert_int_equal(folders_process(r->folders), 0);
	folders_status(r->folders, &r->status);
	if (r->status.settled || r->status.asking || !link_alone(&r->folders->fresh))
		rig_skip(STEP_MS);
	else
		assert_true(poll(&fd, 1, 10) >= 0);
}

/* Real time. */
/* Processes for so much virtual time. */
static inline void rig_run(struct rig *r, uint64_t ms)
{
	uint64_t end_ms = rig_skip(0) + ms, give_up_ms = test_real_ms() + HANG_MS;

	while (rig_skip(0) < end_ms && test_real_ms() < give_up_ms)
		rig_process(r);
	assert_true(rig_skip(0) >= end_ms);
}

/* When a wait that begins now is over. */
struct rig_limit {
	uint64_t virtual_ms, real_ms;
};

static inline struct rig_limit rig_limit(void)
{
	return (struct rig_limit){rig_skip(0) + SOON_MS, test_real_ms() + HANG_MS};
}

static inline bool rig_within(struct rig_limit limit)
{
	return rig_skip(0) < limit.virtual_ms && test_real_ms() < limit.real_ms;
}

static inline void rig_complete(struct rig *r)
{
	struct rig_limit limit = rig_limit();

	do
		rig_process(r);
	while (!r->status.complete && rig_within(limit));
	assert_true(r->status.complete);
}

/* Opens the file with this text. Events about its name may still be on their way. */
static inline int rig_open(struct rig *r, const char *text)
{
	struct rig_limit limit = rig_limit();
	uint8_t sha256[32];
	int fd;

	sha256_of(text, sha256);
	while ((fd = folders_open(r->folders, sha256, NULL, FOLDERS_ANY)) < 0 && rig_within(limit))
		rig_process(r);
	assert_true(fd >= 0);
	return fd;
}

/* Waits until the directory has this text, or no longer has it. That must be soon. Returns how much
 * virtual time it took. */
static inline uint64_t rig_wait(struct rig *r, const char *text, bool there)
{
	struct rig_limit limit = rig_limit();
	uint64_t start_ms = rig_skip(0);

	while (directory_has(&r->dht, text) != there && rig_within(limit))
		rig_process(r);
	assert_int_equal(directory_has(&r->dht, text), there);
	return rig_skip(0) - start_ms;
}

#endif
