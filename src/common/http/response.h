/* SPDX-License-Identifier: BSD-2-Clause */
/* response: turns a struct http_answer into a response of libmicrohttpd, with its headers and with
 * a body from a text, a file or a stream. Only http.c uses it. */
#ifndef DHT_HTTP_RESPONSE_H
#define DHT_HTTP_RESPONSE_H

#include <microhttpd.h>

#include "http/conns.h"
#include "http/http.h"

/* The connection that a response goes out by. It is used only while a stream is being sent. */
struct response_way {
	struct conns *conns;
	struct conn *conn;
	bool is_tls;
};

/* Returns the response, which the caller owns, or NULL if out of memory. part: the part of the file
 * to send. part and way may be NULL if there is no file. */
struct MHD_Response *response_new(
	const struct http_answer *a, const struct range *part, const struct response_way *way);

#endif
