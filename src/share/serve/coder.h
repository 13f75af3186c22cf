/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * coder: the body of a coded response (coding/format.h), as a stream.
 *
 *     a source ─▶ the coder's thread ─▶ a socket pair ─▶ the connection's thread
 *
 * The coder's thread has a low priority, so it yields to the other threads of dht share. It does
 * not yield to a service in another scheduling group (sys/thread.h). A separate thread is needed
 * because the connection's thread could not raise its priority again for later plain responses.
 *
 * The response tells the receiver how long the coding took. That time includes waits for a CPU, so
 * the receiver switches to plain requests if this machine is too busy.
 */
#ifndef DHT_SHARE_SERVE_CODER_H
#define DHT_SHARE_SERVE_CODER_H

#include <pthread.h>

#include "http/http.h"
#include "share/coding/format.h"

#define CODERS_MAX  32 /* each takes up to 6 MB */
#define CODERS_EACH 8  /* per client address; a fetch with high latency uses CHOICE_LANES */

/* The clients for which this machine is coding. Initialize the lock, and zero the rest. */
struct coders {
	pthread_mutex_t lock;
	struct ip clients[CODERS_MAX];
	size_t count;
};

/* What is known of the bytes of one read. */
struct coder_part {
	size_t file;  /* its index in the request */
	bool is_last; /* these are the file's last bytes, so a chunk has to end here */
};

struct coder_source {
	/* Copies up to max bytes, all from one file, fills in *part, and returns how many. It
	 * returns 0 if there are none yet, HTTP_STREAM_END at the end of the response, and -1 if it
	 * has failed. Unless may_wait is set, it does not wait for the next file. */
	ssize_t (*read)(
		void *arg, uint8_t *buffer, size_t max, bool may_wait, struct coder_part *part);
	void (*close)(void *arg);
	void *arg;
};

/* Makes a stream, which closes the source. rate: this machine's limit in bytes per second, or 0.
 * Returns false, and closes nothing, if too many coders are running or a resource is lacking. */
bool coder_start(struct coders *all, const struct ip *client, const struct coding_request *request,
	const struct coder_source *source, uint64_t rate, struct http_stream *out);

#endif
