/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * upload: the server side of the lines of machines that pass a file on (rules.h). It runs in
 * dht share, assigns positions in a line, and sends the file to downstream machines.
 *
 *     dht fetch ─▶ agent.h ─┐                     ┌─▶ the next machine
 *                           ├─▶ a part ─▶ uploads ◀── joins, and requests for the status
 *     relay.h, elected.h ───┘    folders.h ──────▶┘
 *
 * A part is a file that is still being downloaded. It is read from where it is being written. It is
 * sent only to requests with the Dht-Line header (protocol.h), because those clients verify the
 * hash themselves. Once complete, it is kept for UPLOAD_LINGER_MS after its last use, which covers
 * the time until dht share has found and hashed it in the shared folders. No byte of it is sent
 * once it has left the shared folders, can no longer be opened there, or was changed after it was
 * complete. One exception: a list that has been deleted is sent until two seconds after its
 * download.
 *
 * A release has one line for all its files. The fetch registers an empty part under the release's
 * key. The status of that part decides which machines may read each file of the release.
 *
 * It tracks up to UPLOAD_FILES files. A head keeps the roster of a quiet line until it needs that
 * room, or a newcomer begins a new line. If all files are in use, it assigns no positions for
 * further ones, and accepts no part; complete files are still sent. All functions are thread-safe.
 */
#ifndef DHT_SHARE_UPLOAD_UPLOAD_H
#define DHT_SHARE_UPLOAD_UPLOAD_H

#include "http/http.h"
#include "share/line/protocol.h"

#define UPLOAD_FILES     256
#define UPLOAD_LINGER_MS 15000
#define UPLOAD_HOLD_MS   500 /* a request waits this long before it gets LINE_HTTP_LATER */

struct folders;
struct arrival;
struct uploads;
struct upload;

/* Logs a line. Any thread may call it. */
typedef void uploads_warn(void *arg, const char *line);

/* Borrows folders, which may be NULL if nothing is shared. warn may be NULL. Returns NULL if out of
 * memory. */
struct uploads *uploads_new(struct folders *folders, uploads_warn *warn, void *arg);

/* Logs that a limit is reached, at most once a minute. */
void uploads_full(struct uploads *all, const char *line);

/* Frees all, which may be NULL. Every upload and stream must be closed first. */
void uploads_free(struct uploads *all);

/* Frees the entries that are no longer in use. Call it about once a second. */
void uploads_tidy(struct uploads *all);

/* ---- Parts: files that are still being downloaded ---- */

/* Registers a file that is being downloaded, in the role LINE_JOINING. Takes ownership of fd, even
 * on failure. Returns NULL if a limit is reached, or the file is already being downloaded. */
struct upload *upload_open(struct uploads *all, const uint8_t sha256[static 32], int fd);

/* Marks a part as containerd's own download. It is then sent although it is outside the shared
 * folders, and even if its timestamps change. The file may be shorter than its status says: readers
 * then wait. */
void upload_trust(struct upload *u);

/* Records that this user's fetch calls the part and its arrivals public, whatever their modes. That
 * counts only for files that the user owns, unless the user is root. */
void upload_call_public(struct upload *u, uid_t user);

/* Records the path of a small file that has just arrived. u: the part of its release. */
void upload_arrived(struct upload *u, const struct arrival *one);
void upload_update(struct upload *u, const struct line_status *status);

/* Ends a download. Unless the file is complete, the machines that read it are disconnected. */
void upload_close(struct upload *u);

/*
 * ---- Requests from other machines ----
 *
 * Each function returns the HTTP status: 200, or one of those in protocol.h.
 */

struct upload_request {
	const uint8_t *sha256;
	int fd; /* the verified file in a shared folder; -1: there is none */
	uint64_t size;
	bool is_hurried;   /* upload_read() does not wait */
	bool is_for_guest; /* upload_read() sends only a public part */
	bool is_private;   /* the shared folders have the file, but all copies are private */
};

/* Returns this machine's status for the file. claim: the requester's, or NULL. From the claim, a
 * head learns how many bytes its line has received. */
unsigned upload_status(struct uploads *all, const struct upload_request *r,
	const struct line_claim *claim, struct line_status *out);

/* Gives the requester a position in the line that this machine heads. zone: this machine's. For a
 * release, r->fd is the file that join->anchor names. */
unsigned upload_join(struct uploads *all, const struct upload_request *r, const char *zone,
	const struct line_join *join, struct line_ticket *out);

/* Lists the members of the line that this machine heads, as by line_write_members(). */
unsigned upload_members(struct uploads *all, const uint8_t sha256[static 32], char **out);

/* Opens a stream of the file for a downstream machine. If it returns 200, the stream owns r->fd,
 * and the caller must use or close the stream. Returns 0 if UPLOAD_FILES files are tracked already:
 * the caller then sends the verified file as to any client. */
unsigned upload_read(struct uploads *all, const struct upload_request *r,
	const struct line_claim *claim, struct http_stream *stream, uint64_t *total);

/* Lets the kernel send the verified file of a stream from upload_read(). Returns the file's
 * descriptor, which the caller sends and closes; it also closes the stream afterwards. Takes the
 * client's socket, which is shut down if the client is overtaken. Returns -1 if the stream has to
 * be read as usual. */
int upload_by_sendfile(const struct http_stream *stream, int socket);

#endif
