/* SPDX-License-Identifier: BSD-2-Clause */
/* response: turns a struct http_answer into a response of libmicrohttpd, with its headers and with
 * a body from a text, a file or a stream. Only http.c uses it. */
#ifndef DHT_HTTP_RESPONSE_H
#define DHT_HTTP_RESPONSE_H

#include <microhttpd.h>

#include "http/conns.h"
#include "http/http.h"

/* Returns the response, which the caller owns, or NULL if out of memory. part: the part of the file
 * to send, if there is a file. conns and conn: the connection, which is used only while a stream is
 * being sent. */
struct MHD_Response *response_new(const struct http_answer *a, const struct range *part,
	struct conns *conns, struct conn *conn);

#endif
