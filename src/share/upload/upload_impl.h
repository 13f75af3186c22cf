/* SPDX-License-Identifier: BSD-2-Clause */
/* upload_impl: what upload.c and upload_join.c share. The caller of each function holds the lock.
 */
#ifndef DHT_SHARE_UPLOAD_UPLOAD_IMPL_H
#define DHT_SHARE_UPLOAD_UPLOAD_IMPL_H

#include <pthread.h>
#include <sys/stat.h>

#include "base/link.h"
#include "share/upload/upload.h"

struct uploads {
	struct folders *folders;
	uploads_warn *warn;
	void *arg;
	_Atomic(uint64_t) quiet_ms; /* no warning is logged before this time */
	pthread_mutex_t lock;       /* guards everything; never held while a file is read */
	pthread_cond_t changed;     /* any status */
	struct link files;
	size_t count;
};

/* The state of one file: its download, its readers, and the line that this machine heads for
 * it. A release is such a file too, whose readers take their bytes from other files. */
struct upload {
	struct link link;
	struct uploads *uploads;
	uint8_t sha256[32];
	pthread_cond_t changed;
	struct link readers;
	unsigned users;             /* waiting threads that hold a pointer to this */
	uint64_t used_ms;           /* time of the last request or read */
	struct line_roster *roster; /* the line's members; NULL: this machine is not its head */
	bool is_small;              /* that line is for a single small file */
	bool had_other_line;        /* it was the head or a member of an earlier line */
	bool has_lapsed;            /* it has become quiet, and no member has been heard since */

	int fd;          /* the file being downloaded; -1: there is none */
	bool is_open;    /* a download is writing it */
	uid_t public_by; /* see upload_call_public(); or LOCAL_USER_NONE */
	bool is_trusted;
	uint64_t closed_ms;
	unsigned round; /* incremented to disconnect the current readers */
	struct line_status status;
	uint64_t told_ms;          /* when the download last reported */
	struct arrivals *arrivals; /* of a release: its latest files; or NULL */
	bool is_release;
	struct line_turn turn;
	struct stat complete; /* the file's stat when the role became LINE_WHOLE */
};

/* Returns NULL if the file is not tracked. */
struct upload *upload_find(const struct uploads *all, const uint8_t sha256[static 32]);

/* Returns NULL if UPLOAD_FILES is reached, or if out of memory. */
struct upload *upload_find_or_add(struct uploads *all, const uint8_t sha256[static 32]);

/* Frees the roster, if there is one. */
void upload_end_line(struct upload *u);

/* Waits for a change of the file's status. Returns false on a timeout at end_ms. */
bool upload_await_change(struct upload *u, uint64_t end_ms);

/* Whether the file has had no request for a while. Its line may have ended, or may go on further
 * downstream. */
bool upload_is_quiet(const struct upload *u, uint64_t now);

/* Records when the readers that the kernel serves have last taken bytes. */
void upload_note_progress(struct upload *u, uint64_t now);

/* Whether the file is being sent to a machine outside the line with the id `line`. If line is 0,
 * any machine counts. A member also counts between two of its requests. */
bool upload_is_busy(const struct upload *u, uint64_t line, uint64_t now);

/* Whether u is a release, or a file, as a request says. The first request decides that, and the
 * first after its line has become quiet. */
bool upload_is_kind(struct upload *u, bool is_release);

#endif
