/* SPDX-License-Identifier: BSD-2-Clause */
#include "http/response.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define STREAM_BLOCK ((size_t)256 * 1024)

static bool add_header(struct MHD_Response *response, const char *name, const char *value)
{
	return MHD_add_response_header(response, name, value) == MHD_YES;
}

/* Sets Content-Type. Also forbids browsers to guess another type, or to embed the response in a
 * page of another site. */
static bool add_type(struct MHD_Response *response, const char *type)
{
	return add_header(response, "Content-Type", type) &&
	       add_header(response, "X-Content-Type-Options", "nosniff") &&
	       add_header(response, "Cross-Origin-Resource-Policy", "same-origin");
}

/* Adds ETag, Accept-Ranges and, for a range, Content-Range. */
static bool add_file_headers(
	struct MHD_Response *response, const struct http_file *file, const struct range *part)
{
	char range[80];

	if (part->status == 206)
		snprintf(range, sizeof(range), "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64,
			part->first, part->first + part->length - 1, file->size);
	else
		snprintf(range, sizeof(range), "bytes */%" PRIu64, file->size);
	return add_header(response, "ETag", file->etag) &&
	       add_header(response, "Accept-Ranges", "bytes") &&
	       ((part->status != 206 && part->status != 416) ||
		       add_header(response, "Content-Range", range));
}

/* A 304 has no body, but its Content-Length must be that of the file (RFC 9110, 8.6). */
static uint64_t length_of(const struct http_file *file, const struct range *part)
{
	return part->status == 304 ? file->size : part->length;
}

/* A file that is read in large blocks. Under TLS there is no sendfile(), and libmicrohttpd's own
 * blocks have 4 KiB, which takes three times the CPU time. */
struct reading {
	int fd;
	uint64_t first; /* the file offset at which the body begins */
};

static ssize_t read_file(void *arg, uint64_t at, char *buffer, size_t max)
{
	const struct reading *r = arg;
	ssize_t n = pread(r->fd, buffer, max, (off_t)(r->first + at));

	return n > 0 ? n : (ssize_t)MHD_CONTENT_READER_END_WITH_ERROR;
}

static void close_file(void *arg)
{
	struct reading *r = arg;

	close(r->fd);
	free(r);
}

static struct MHD_Response *reading_response(int fd, const struct range *part)
{
	struct reading *r = malloc(sizeof(*r));
	size_t block = part->length < STREAM_BLOCK ? (size_t)part->length : STREAM_BLOCK;
	struct MHD_Response *response = NULL;

	if (r) {
		*r = (struct reading){fd, part->first};
		response = MHD_create_response_from_callback(
			part->length, block, read_file, r, close_file);
	}
	if (!response)
		free(r);
	return response;
}

static struct MHD_Response *file_response(
	const struct http_file *file, const struct range *part, bool is_tls)
{
	struct MHD_Response *response = NULL;

	if (is_tls && part->status < 300 && part->length > 0)
		response = reading_response(file->fd, part);
	else if (part->status == 200 || part->status == 206 || part->status == 304)
		response = MHD_create_response_from_fd_at_offset64(
			length_of(file, part), file->fd, part->first);
	if (response)
		return response;
	close(file->fd);
	return part->status >= 300
	               ? MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT)
	               : NULL;
}

/* A body that is produced while it is sent. */
struct streaming {
	struct http_stream stream;
	uint64_t first; /* the file offset at which the body begins */
	struct conns *conns;
	struct conn *conn;
};

static ssize_t read_stream(void *arg, uint64_t at, char *buffer, size_t max)
{
	struct streaming *s = arg;
	ssize_t n;

	conns_set_busy(s->conns, s->conn);
	do
		n = s->stream.read(s->stream.arg, s->first + at, buffer, max);
	while (n == 0 && !conns_has_left(s->conn));
	conns_set_sending(s->conns, s->conn, -1, conns_now_ms());
	if (n == HTTP_STREAM_END)
		return (ssize_t)MHD_CONTENT_READER_END_OF_STREAM;
	return n > 0 ? n : (ssize_t)MHD_CONTENT_READER_END_WITH_ERROR;
}

static void close_stream(void *arg)
{
	struct streaming *s = arg;

	s->stream.close(s->stream.arg);
	free(s);
}

static struct MHD_Response *stream_response(
	const struct http_answer *a, const struct range *part, const struct response_way *way)
{
	const struct http_stream *stream = a->stream;
	struct streaming *s = malloc(sizeof(*s));
	struct MHD_Response *response = NULL;

	if (s) {
		*s = (struct streaming){*stream, part->first, way->conns, way->conn};
		response = MHD_create_response_from_callback(
			a->file ? length_of(a->file, part) : MHD_SIZE_UNKNOWN, STREAM_BLOCK,
			read_stream, s, close_stream);
	}
	if (response)
		return response;
	stream->close(stream->arg);
	free(s);
	return NULL;
}

static struct MHD_Response *body_response(
	const struct http_answer *a, const struct range *part, const struct response_way *way)
{
	if (a->stream && (!a->file || a->file->fd < 0))
		return stream_response(a, part, way);
	if (a->file)
		return file_response(a->file, part, way->is_tls);
	return MHD_create_response_from_buffer(
		a->length, (void *)(uintptr_t)a->body, MHD_RESPMEM_MUST_COPY);
}

struct MHD_Response *response_new(
	const struct http_answer *a, const struct range *part, const struct response_way *way)
{
	struct MHD_Response *response = body_response(a, part, way);
	bool ok = response && (!a->type || add_type(response, a->type)) &&
	          (!a->file || add_file_headers(response, a->file, part));

	for (size_t i = 0; ok && i < a->header_count; i++)
		ok = add_header(response, a->headers[i].name, a->headers[i].value);
	if (ok || !response)
		return response;
	MHD_destroy_response(response);
	return NULL;
}
