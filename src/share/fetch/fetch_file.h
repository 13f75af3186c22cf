/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fetch_file: puts the file with a given hash at a given path. `dht fetch` does this for each file.
 *
 *     dest.h opens HASH.part ─▶ download.h fills it ─▶ dest.h renames it
 *                                └─▶ agent_client.h: dht share passes it on meanwhile
 *
 * If this machine already has the file, or is downloading it, the file is copied instead (reuse.h).
 *
 * The file that will be replaced serves as the old version for a delta, if exposure.h allows that.
 * For a staged file (dest_find_staged()), the caller names the old version.
 *
 * One fetch handles any number of files, one after the other, and reuses its connections. Once
 * the directory has failed to answer, it is not asked again until `unanswered` is cleared. The
 * calling thread blocks.
 */
#ifndef DHT_SHARE_FETCH_FETCH_FILE_H
#define DHT_SHARE_FETCH_FETCH_FILE_H

#include "share/download/download.h"
#include "share/fetch/dest.h"
#include "share/fetch/exposure.h"
#include "share/progress/passing.h"
#include "share/progress/reporter.h"
#include "share/peers/neighbours.h"
#include "list/file_hash.h"

struct agent_client;
struct session;

struct fetch_progress {
	const char *name; /* the file's name */
	uint64_t bytes;   /* downloaded so far */
	uint64_t total;   /* 0: not known */
	const char *from; /* an address, or a URL's scheme and host; NULL: no transfer now */
};

/* What to fetch. Only the hash is needed. */
struct fetch_order {
	const struct dht_hash *hash; /* a SHA-256 */
	/* The file or folder to save to; NULL: the current folder. It is not used while the fetch's
	 * dest is open. */
	const char *to;
	const struct origin_url *url; /* the fallback if no neighbour has the file */
	/* The owner and mode that the file is to get. NULL: copy owner, mode and ACL from the file
	 * that is replaced. */
	const struct dest_access *access;
	/* A list or a URL is the file's source. Otherwise it is private if all its copies are. */
	bool has_mode;
	bool is_public; /* its list says so, whatever mode the copy gets */
	/* The size that a list gives for the file; 0: not known. A provider that reports another
	 * size is refused. */
	uint64_t listed_size;
	struct old_file old; /* for a staged file: the old version for a delta */
	/* Set this if the file is a list. It is called after the fetch's progress(), at each step
	 * of the download. It returns false to cancel the download, with the error code
	 * "unwanted". */
	bool (*wants_list)(void *arg, const struct fetch_progress *p);
	void *arg;
};

struct fetch {
	/* The caller sets these, and zeros the rest. */
	struct session *session; /* receives errors and messages */
	/* Called when a download begins, as bytes arrive, and about ten times a second. Called with
	 * NULL at the end and before a message is printed: it must then clear its line on the
	 * terminal. */
	void (*progress)(void *arg, const struct fetch_progress *p);
	void *arg;
	uint64_t rate;        /* the limit of --limit-rate, in bytes per second; 0: none */
	uint32_t connections; /* the most for one file, from --connections; 0: WIDTH_USUAL */

	struct fetch_order order; /* zeros, except during fetch_file() */
	struct download download; /* download.verify records where the last file came from */
	const struct neighbours *near;
	struct reporter *reporter;
	struct passing passing;
	struct agent_client *agent;  /* offers the partial file while it is downloaded; or NULL */
	struct dest dest;            /* the paths of the last file */
	bool is_judged, begins_anew; /* see must_close() */
	bool is_private; /* the last file has only private copies, and no order.has_mode */
	int watcher;     /* inotify, to see other processes write to the partial file; or -1 */
	bool is_reused;  /* the last file was copied from this machine (reuse.h) */
	/* The last file's stamp at the time it was verified. Zeros if another process may have
	 * written to the file. */
	struct stamp stamp;
	struct user_cache cache;
	struct exposure exposure;
	bool told_unannounced;
	int unanswered; /* the enum dht_error of a failed lookup, or 0 */
};

/* Starts the lookup thread. Returns 0, or the exit status of the error. Call fetch_fini() either
 * way. near is borrowed. If the dht servers cannot be resolved or reached, it still returns 0, and
 * stores the error in `unanswered`. */
int fetch_init(struct fetch *f, const struct neighbours *near);
void fetch_fini(struct fetch *f);

/* Starts the lookup thread if fetch_init() could not. Returns 0 or an enum dht_error. */
int fetch_connect(struct fetch *f);

/* Reports the download's state to `dht progress`, and tells the user if this machine fails to pass
 * the file on to other machines. fetch_file() calls it itself. t is the running transfer, or NULL.
 * `file` is the path of a file that dht share should be passing on. */
void fetch_observe(struct fetch *f, const struct transfer *t, const char *file);

/* Says in *f why a lookup has found no provider, and returns the exit status. */
int fetch_nobody_fault(
	const struct lookup_answer *a, const uint8_t sha256[static 32], struct fault *f);

/* Whether any provider has a public copy. A usual lookup hears only the first few. */
bool fetch_has_public_copy(struct fetch *f, const uint8_t sha256[static 32]);

/* Puts a file into the hash cache, if it still has the stamp that it had when it was verified. Set
 * is_new if this command has just created the file. No other process has then had time to map it
 * with mmap(), so it may be cached although its timestamps are very recent. */
void fetch_remember(struct fetch *f, int folder, const char *path, const struct stamp *stamp,
	const uint8_t sha256[static 32], bool is_new);

/* Fetches one file, unless it is already there with the right hash. f->dest stays open until the
 * caller's dest_close(). Returns 0, or the exit status of the error, which is stored in the
 * session. */
int fetch_file(struct fetch *f, const struct fetch_order *order);

#endif
