/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fetcher: the state that lasts for the whole fetch of a list: the connections, the remaining time
 * of --wait, the hash cache, and the progress line.
 *
 * Functions that return an int return 0, or the exit status of the error in `fault`, unless they
 * say otherwise.
 */
#ifndef DHT_SHARE_FETCH_FETCHER_H
#define DHT_SHARE_FETCH_FETCHER_H

#include "share/fetch/progress.h"
#include "share/fetch/wait.h"

struct fetcher_conf {
	const struct neighbours *near;
	uint64_t wait_ms;          /* the time budget of --wait, for all files; 0: no --wait */
	uint64_t rate;             /* bytes per second; 0: no limit */
	uint32_t connections;      /* the most for one file; 0: WIDTH_USUAL */
	bool verifies;             /* do not believe the hash cache */
	_Atomic(bool) *is_stalled; /* for reporter_flag_stalls(); may be NULL */
};

struct fetcher {
	struct fetcher_conf conf;
	struct console *console;
	struct fault *fault; /* the session's error; if it stays set, the whole fetch ends */
	struct fetch fetch;
	struct fetch_wait await;

	/* The caller keeps these up to date, for the progress line and for dht progress. */
	const char *loading;   /* the listed file that fetch_file() is downloading, or NULL */
	uint64_t bytes, total; /* bytes downloaded, and to download in all (0: not known) */
	uint64_t size;         /* the sum of all distinct files; 0: not known */

	struct progress_bar bar;
	struct progress reading;
	const char *read_name; /* the file that is being read */
};

/* Borrows `list`, which is the list's hash. Call fetcher_fini() either way. */
int fetcher_init(struct fetcher *f, struct session *s, const struct fetcher_conf *conf,
	const uint8_t list[static 32]);
void fetcher_fini(struct fetcher *f);

/* Clears the progress line. */
void fetcher_wipe(struct fetcher *f);
[[gnu::format(printf, 2, 3)]] void fetcher_note(struct fetcher *f, const char *format, ...);

/* Tells `dht progress` how far the list is. more: bytes of the file that is being downloaded. from:
 * where bytes come from now, or NULL. */
void fetcher_report(struct fetcher *f, uint64_t more, const char *from);

/* Returns a callback that shows a progress bar while this local file is read. */
struct file_reading fetcher_reading(struct fetcher *f, const char *path);

/* Hashes an open file, or takes its hash from the cache. stamp may be NULL. Returns 0 or an errno.
 */
int fetcher_hash(struct fetcher *f, const char *path, int fd, const struct stat *st,
	uint8_t sha256[static 32], struct stamp *stamp);

/* Saves the hashes so far. Only then can this fetch or another one find them in the cache. */
void fetcher_save_hashes(struct fetcher *f);

/* Waits until no other fetch holds the folder's lock. With --wait, it waits no longer than the
 * remaining time. It then takes the lock, if `takes` is set and this user may write to the
 * folder. */
int fetcher_lock(struct fetcher *f, struct dest_folder *d, bool takes);

/* These set the error: an errno from writing to the folder, or a lack of memory. */
int fetcher_folder_fault(struct fetcher *f, const struct dest_folder *d, int error);
int fetcher_memory_fault(struct fetcher *f);

#endif
