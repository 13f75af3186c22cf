/* SPDX-License-Identifier: BSD-2-Clause */
/* Serves many files in one response (line/bulk.h). Each is opened when its turn comes, and passes
 * the rules of the line as a single one does. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "folder/folders.h"
#include "share/line/bulk.h"
#include "share/peers/head.h"
#include "share/serve/metrics.h"
#include "share/serve/routes_impl.h"
#include "share/serve/throttle.h"
#include "share/serve/upload.h"

struct bulk {
	struct folders *folders;
	struct uploads *uploads; /* NULL: the request has no claim */
	struct metrics_counts *counts;
	struct line_claim claim;
	struct bulk_file files[BULK_FILES_MAX];
	size_t count, done;

	/* The file that is being sent: from `stream` in a line, and otherwise from fd. */
	bool is_open;
	int fd;
	struct http_stream stream;
	uint64_t size, sent; /* `sent` includes the bytes that tell the size */
};

/* Returns the HTTP status. */
static unsigned open_next(struct bulk *b, bool may_wait)
{
	const struct bulk_file *file = &b->files[b->done];
	unsigned status = 0;

	b->fd = folders_open(b->folders, file->sha256, &b->size);
	b->stream = (struct http_stream){0};
	b->sent = 0;
	b->claim.step = file->step;
	if (b->uploads)
		status = upload_read(b->uploads,
			&(struct upload_request){
				file->sha256, .fd = b->fd, .is_hurried = !may_wait},
			&b->claim, &b->stream, &b->size);
	if (status == 0)
		status = b->fd >= 0 ? 200 : 404;
	b->is_open = status == 200;
	if (!b->is_open && b->fd >= 0)
		close(b->fd);
	if (b->is_open)
		b->counts->requests[METRICS_HERE]++;
	return status;
}

static void close_file(struct bulk *b)
{
	if (b->stream.close)
		b->stream.close(b->stream.arg);
	else
		close(b->fd);
	b->is_open = false;
	b->done++;
}

/* Reads the next bytes of the open file, as struct http_stream does. */
static ssize_t read_file(struct bulk *b, uint8_t *buffer, size_t max)
{
	if (b->sent < BULK_SIZE_LEN) {
		uint8_t size[BULK_SIZE_LEN];
		size_t len = BULK_SIZE_LEN - b->sent < max ? (size_t)(BULK_SIZE_LEN - b->sent)
		                                           : max;
		store_be64(size, b->size);
		memcpy(buffer, size + b->sent, len);
		return (ssize_t)len;
	}
	uint64_t at = b->sent - BULK_SIZE_LEN;
	max = b->size - at < max ? (size_t)(b->size - at) : max;
	if (b->stream.read)
		return b->stream.read(b->stream.arg, at, buffer, max);
	ssize_t n = pread(b->fd, buffer, max, (off_t)at);
	return n > 0 ? n : -1;
}

/* It waits for a file, or for more of a file that is still arriving, only when it has nothing to
 * send. */
static ssize_t read_files(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct bulk *b = arg;
	size_t len = 0;

	(void)at;
	while (len < max) {
		if (!b->is_open && (b->done == b->count || open_next(b, len == 0) != 200))
			return len > 0 ? (ssize_t)len : HTTP_STREAM_END;
		ssize_t n = read_file(b, (uint8_t *)buffer + len, max - len);
		if (n <= 0)
			return len > 0 ? (ssize_t)len : n;
		len += (size_t)n;
		b->sent += (uint64_t)n;
		if (b->sent == BULK_SIZE_LEN + b->size)
			close_file(b);
		else if (b->sent > BULK_SIZE_LEN)
			break;
	}
	return (ssize_t)len;
}

static void close_files(void *arg)
{
	struct bulk *b = arg;

	if (b->is_open)
		close_file(b);
	free(b);
}

static void answer_files(const struct routes *routes, struct http_request *r, struct bulk *b)
{
	struct http_stream stream = {read_files, close_files, b}, paced;
	struct throttle *throttle = routes_throttle(routes, r);
	bool is_paced = throttle && throttle_wrap(throttle, -1, &stream, &paced);
	char rate[24];
	const struct http_header headers[] = {{HEAD_FILES, "yes"}, {HEAD_LIMIT, rate}};

	snprintf(rate, sizeof(rate), "%" PRIu64, throttle_rate(throttle));
	http_answer(r, &(struct http_answer){.status = 200,
			       .type = "application/octet-stream",
			       .headers = headers,
			       .header_count = is_paced ? 2 : 1,
			       .stream = is_paced ? &paced : &stream});
}

void routes_bulk(const struct routes *routes, struct http_request *r, const char *rest)
{
	const char *header = http_header(r, LINE_HEADER);
	struct bulk *b = calloc(1, sizeof(*b));
	size_t len;
	const char *body = http_body(r, &len);

	if (!b) {
		routes_text(r, 503, "Out of memory.\n");
		return;
	}
	unsigned status = bulk_read_request(body, len, b->files + 1, &b->count);
	if (status != 200 || !routes_read_hash(rest, b->files[0].sha256)) {
		routes_text(r, status == 200 ? 400 : status,
			"Name one file in the path, and up to 511 more in lines like HASH 0.\n");
		free(b);
		return;
	}
	b->count++;
	b->folders = routes->folders;
	b->counts = routes->counts;
	b->uploads = header && line_read_claim(header, &b->claim) ? routes->uploads : NULL;
	b->files[0].step = b->claim.step;
	if ((status = open_next(b, true)) == 200) {
		answer_files(routes, r, b);
		return;
	}
	if (!b->uploads)
		b->counts->requests[METRICS_MISSED]++;
	routes_line_refuse(r, status);
	free(b);
}
