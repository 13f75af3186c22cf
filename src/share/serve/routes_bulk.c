/* SPDX-License-Identifier: BSD-2-Clause */
/* Serves what only other dht programs ask for: many files in one response (line/bulk.h), and coded
 * responses (coder.h). Each file is opened when its turn comes, and passes the rules of the line as
 * a single one does. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/bytes.h"
#include "folder/beneath.h"
#include "folder/privacy.h"
#include "share/line/bulk.h"
#include "share/peers/head.h"
#include "share/serve/coder.h"
#include "share/serve/kept_files.h"
#include "share/serve/metrics.h"
#include "share/serve/routes_impl.h"
#include "share/serve/throttle.h"
#include "sys/clock.h"
#include "sys/fd.h"

struct bulk {
	struct asker asker;
	struct privacy_memo memo;
	bool has_claim;
	struct metrics_counts *counts;
	struct line_claim claim;
	struct bulk_file files[BULK_FILES_MAX];
	size_t count, done;
	struct kept_use kept;
	uint64_t room; /* the response ends after so many more bytes */

	/* The file that is being sent: from `stream` if that has read(), and otherwise from fd. */
	bool is_open;
	int fd;
	struct stat opened;
	struct http_stream stream;
	uint64_t size, sent; /* `sent` includes the bytes that tell the size */
};

/* Opens the next file, with these flags for routes_open(). Returns the HTTP status. */
static unsigned open_next(struct bulk *b, bool may_wait, unsigned flags)
{
	const struct bulk_file *file = &b->files[b->done];
	const struct opened found = routes_open(&b->asker, file->sha256, flags);
	unsigned status = 0;

	b->fd = found.fd;
	b->size = found.size;
	if (b->fd >= 0 && fstat(b->fd, &b->opened) != 0)
		fd_clear(&b->fd);
	b->stream = (struct http_stream){};
	b->sent = 0;
	b->claim.step = file->step;
	if (b->has_claim)
		status = routes_read_line(&b->asker,
			(struct upload_request){file->sha256, .fd = b->fd, .is_hurried = !may_wait,
				.is_private = found.is_private},
			&b->claim, &b->stream, &b->size);
	if (status == 0)
		status = b->fd >= 0 ? 200 : found.is_private ? LINE_HTTP_PRIVATE : 404;
	b->is_open = status == 200;
	if (!b->is_open && b->fd >= 0)
		close(b->fd);
	if (b->is_open && b->done > 0) /* the first file counts when the response begins */
		b->counts->requests[METRICS_HERE]++;
	return status;
}

static void close_file(struct bulk *b)
{
	if (b->stream.close)
		b->stream.close(b->stream.arg);
	if (!b->stream.read)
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
	return n > 0 && beneath_is_unchanged(b->fd, &b->opened) ? n : -1;
}

/* The read() of a struct coder_source. A file's size is a part of its own. */
static ssize_t read_part(
	void *arg, uint8_t *buffer, size_t max, bool may_wait, struct coder_part *part)
{
	struct bulk *b = arg;

	if (b->room == 0)
		return HTTP_STREAM_END;
	if (!b->is_open && (b->done == b->count || open_next(b, may_wait, 0) != 200))
		return may_wait ? HTTP_STREAM_END : 0;
	ssize_t n = read_file(b, buffer, (size_t)MIN(max, b->room));
	if (n <= 0)
		return n;
	b->sent += (uint64_t)n;
	b->room -= (uint64_t)n;
	bool is_whole = b->sent == BULK_SIZE_LEN + b->size;
	*part = (struct coder_part){b->done, is_whole || b->sent <= BULK_SIZE_LEN};
	if (is_whole)
		close_file(b);
	return n;
}

/* It waits for a file, or for more of a file that is still arriving, only when it has nothing to
 * send. */
static ssize_t read_files(void *arg, uint64_t, void *buffer, size_t max)
{
	struct coder_part part = {.is_last = true};
	size_t len = 0;

	while (len < max && part.is_last) {
		ssize_t n = read_part(arg, (uint8_t *)buffer + len, max - len, len == 0, &part);
		if (n <= 0)
			return len > 0 ? (ssize_t)len : n;
		len += (size_t)n;
	}
	return (ssize_t)len;
}

static void close_files(void *arg)
{
	struct bulk *b = arg;

	if (b->is_open)
		close_file(b);
	kept_end(b->kept);
	privacy_memo_fini(&b->memo);
	free(b);
}

/* Reads which files a request names. If that fails, it answers the request and returns NULL. */
static struct bulk *read_request(const struct routes *routes, struct http_request *r,
	const char *hash, const char *lines, size_t len)
{
	struct bulk *b = calloc(1, sizeof(*b));

	if (!b) {
		routes_text(r, 503, "Out of memory.\n");
		return NULL;
	}
	unsigned status = bulk_read_request(lines, len, b->files + 1, &b->count);
	if (status != 200 || !routes_read_hash(hash, b->files[0].sha256)) {
		routes_text(r, status == 200 ? 400 : status,
			"Name one file in the path, and up to 511 more in lines like HASH 0.\n");
		free(b);
		return NULL;
	}
	b->count++;
	b->room = UINT64_MAX;
	b->asker = routes_asker(routes, r);
	b->asker.memo = &b->memo;
	return b;
}

/* Like read_request(), but also opens the first file. */
static struct bulk *open_files(const struct routes *routes, struct http_request *r,
	const char *hash, const char *lines, size_t len)
{
	const char *header = http_header(r, LINE_HEADER);
	struct bulk *b = read_request(routes, r, hash, lines, len);

	if (!b)
		return NULL;
	b->counts = routes->counts;
	b->has_claim = header && line_read_claim(header, &b->claim);
	b->files[0].step = b->claim.step;
	unsigned status = open_next(b, true, http_header(r, HEAD_CONTINUES) ? ROUTES_CONTINUES : 0);
	if (status == 200)
		return b;
	if (!b->has_claim)
		b->counts->requests[METRICS_MISSED]++;
	routes_line_refuse(r, status);
	close_files(b);
	return NULL;
}

/* coded: the value of HEAD_CODED, or NULL. */
static void answer_stream(const struct routes *routes, struct http_request *r,
	const struct http_stream *stream, const char *coded)
{
	struct throttle *throttle = routes_throttle(routes, r);
	struct http_header headers[4] = {{HEAD_FILES, "yes"}};
	struct http_stream paced;
	size_t count = 1;
	char rate[24];

	if (!http_header(r, HEAD_CONTINUES))
		routes->counts->requests[METRICS_HERE]++;
	if (routes->coders)
		headers[count++] = (struct http_header){HEAD_CODING, "1"};
	if (coded)
		headers[count++] = (struct http_header){HEAD_CODED, coded};
	if (throttle && throttle_wrap(throttle, -1, stream, &paced)) {
		snprintf(rate, sizeof(rate), "%" PRIu64, throttle_rate(throttle));
		headers[count++] = (struct http_header){HEAD_LIMIT, rate};
		stream = &paced;
	}
	http_answer(r, &(struct http_answer){.status = 200,
			       .type = "application/octet-stream",
			       .headers = headers,
			       .header_count = count,
			       .stream = stream});
}

void routes_bulk(const struct routes *routes, struct http_request *r, const char *rest)
{
	size_t len;
	const char *body = http_body(r, &len);
	struct bulk *b = open_files(routes, r, rest, body, len);

	if (b)
		answer_stream(routes, r, &(struct http_stream){read_files, close_files, b}, NULL);
}

void routes_privacy(const struct routes *routes, struct http_request *r, const char *rest)
{
	char letters[BULK_FILES_MAX + 1] = "";
	size_t len;
	const char *body = http_body(r, &len);
	struct bulk *b = read_request(routes, r, rest, body, len);
	bool is_about_list = strcmp(http_method(r), "POST") != 0;

	if (!b)
		return;
	if (is_about_list)
		letters[0] = routes_judge_list(&b->asker, b->files[0].sha256);
	for (size_t i = 0; !is_about_list && i < b->count; i++)
		letters[i] = routes_judge(&b->asker, b->files[i].sha256);
	routes_text(r, 200, letters);
	close_files(b);
}

/* Sends only this range of the open file, and not its size. Returns false if the file is shorter.
 */
static bool keep_to_range(struct bulk *b, uint64_t first, uint64_t end)
{
	if (end > b->size)
		return false;
	b->sent = BULK_SIZE_LEN + first;
	b->size = end;
	return true;
}

/* On a slow link the coder reads so seldom that the line would take its client for idle. So for a
 * verified file the line watches the socket, as it does with sendfile(). */
static void watch_socket(struct bulk *b, const struct http_request *r)
{
	if (b->stream.read && b->fd >= 0 && upload_by_sendfile(&b->stream, http_socket(r)) >= 0)
		b->stream.read = NULL;
}

static void answer_coded(
	const struct routes *routes, struct http_request *r, const char *hash, bool is_range)
{
	uint64_t begun_us = clock_monotonic_us();
	uint64_t rate = throttle_rate(routes_throttle(routes, r));
	const struct ip client = http_client(r).ip;
	struct coding_request request;
	struct http_stream stream;
	char waited_us[24];
	size_t len;
	const char *body = http_body(r, &len);

	if (!routes->coders) {
		routes_text(r, 404, "This machine has share.compress = false.\n");
		return;
	}
	if (!coding_read_request(body, len, is_range, &request)) {
		routes_text(r, 400, "This is not a coded request. See PROTOCOL.md.\n");
		return;
	}
	const char *link = http_header(r, HEAD_LINK);
	request.link = link ? strtoull(link, NULL, 10) : 0;
	struct bulk *b = open_files(routes, r, hash, request.lines, request.lines_len);
	if (!b)
		return;
	snprintf(waited_us, sizeof(waited_us), "%" PRIu64, clock_monotonic_us() - begun_us);
	b->room = CODING_WINDOW + BULK_FILES_MAX * BULK_SIZE_LEN;
	if (is_range && b->fd >= 0)
		b->kept = kept_begin(routes->kept,
			&(struct kept_key){b->files[0].sha256, client, b->asker.is_guest}, b->fd,
			request.end < b->size);
	if (is_range && rate == 0)
		watch_socket(b, r);
	if (is_range && !keep_to_range(b, request.first, request.end)) {
		close_files(b);
		routes_text(r, 416, "The range ends beyond the file.\n");
	} else if (!coder_start(routes->coders, &client, &request,
			   &(struct coder_source){read_part, close_files, b}, rate, &stream)) {
		close_files(b);
		routes_text(r, 503,
			"Too many responses are being coded. Ask again, or for plain bytes.\n");
	} else {
		answer_stream(routes, r, &stream, waited_us);
	}
}

void routes_coded_files(const struct routes *routes, struct http_request *r, const char *rest)
{
	answer_coded(routes, r, rest, false);
}

void routes_coded_range(const struct routes *routes, struct http_request *r, const char *rest)
{
	answer_coded(routes, r, rest, true);
}
