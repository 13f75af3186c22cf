/* SPDX-License-Identifier: BSD-2-Clause */
/* The endpoints for a line of machines that pass a file on: joining it, and a machine's
 * status (line/protocol.h). */
#include <stdlib.h>
#include <unistd.h>

#include "folder/folders.h"
#include "share/serve/upload.h"
#include "share/serve/routes_impl.h"

void routes_line_refuse(struct http_request *r, unsigned status)
{
	routes_text(r, status,
		status == LINE_HTTP_LATER
			? "This machine is not ready to send the file yet. Try again.\n"
		: status == LINE_HTTP_PASSED
			? "This machine is already sending the file to another machine.\n"
			: "This machine cannot send you this file. Ask another machine.\n");
}

/* Responds with this JSON text, and frees it. If text is NULL, responds with 503. */
static void answer_text(struct http_request *r, char *text)
{
	if (text)
		http_answer(r, &(struct http_answer){.status = 200,
				       .type = "application/json",
				       .body = text,
				       .length = strlen(text)});
	else
		routes_text(r, 503, "Out of memory.\n");
	free(text);
}

static void answer_join(
	struct uploads *d, struct http_request *r, const struct upload_request *file)
{
	struct line_ticket ticket;
	struct line_join join;
	size_t length;
	const char *body = http_body(r, &length);

	if (!body || !line_read_join(body, length, &join)) {
		routes_text(r, 400, "The body has to be like {\"member\": \"192.0.2.7:8480\"}.\n");
		return;
	}
	unsigned status = upload_join(d, file, &join, &ticket);
	if (status == 200)
		answer_text(r, line_write_ticket(&ticket));
	else
		routes_line_refuse(r, status);
}

void routes_line(const struct routes *routes, struct http_request *r, const char *rest)
{
	uint8_t sha256[32];
	struct upload_request file = {.sha256 = sha256, .fd = -1};
	struct line_status status;

	if (!routes->uploads || !routes_read_hash(rest, sha256)) {
		routes_text(r, 404, ROUTES_NOTHING);
		return;
	}
	if (routes->folders)
		file.fd = folders_open(routes->folders, sha256, &file.size);
	if (strcmp(http_method(r), "POST") == 0)
		answer_join(routes->uploads, r, &file);
	else if (upload_status(routes->uploads, &file, &status) == 200)
		answer_text(r, line_write_status(&status));
	else
		routes_line_refuse(r, LINE_HTTP_GONE);
	if (file.fd >= 0)
		close(file.fd);
}
