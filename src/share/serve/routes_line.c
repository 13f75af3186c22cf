/* SPDX-License-Identifier: BSD-2-Clause */
/* The endpoints for a line of machines that pass a file on: joining it, and a machine's
 * status (line/protocol.h). */

#include "folder/folders.h"
#include "share/serve/relay.h"
#include "share/upload/upload.h"
#include "share/serve/routes_impl.h"
#include "share/serve/throttle.h"
#include "sys/fd.h"

void routes_line_refuse(struct http_request *r, unsigned status)
{
	if (status == LINE_HTTP_PRIVATE) {
		routes_refuse_private(r);
		return;
	}
	routes_text(r, status,
		status == LINE_HTTP_LATER
			? "This machine is not ready to send the file yet. Try again.\n"
		: status == LINE_HTTP_PASSED
			? "This machine is already sending the file to another machine.\n"
			: "This machine cannot send you this file. Ask another machine.\n");
}

/* This machine's zone, as seen at the address that the request came to. */
static void own_zone(const struct routes *routes, struct http_request *r, char out[static ZONE_MAX])
{
	struct addr local = http_local(r);

	zone_name(routes->zone, &local.ip, out);
}

static void answer_join(
	const struct routes *routes, struct http_request *r, struct upload_request *file)
{
	struct line_ticket ticket;
	struct line_join join;
	char zone[ZONE_MAX];
	size_t length;
	const char *body = http_body(r, &length);

	if (!body || !line_read_join(body, length, &join)) {
		routes_text(r, 400, "The body has to be like {\"member\": \"192.0.2.7:8480\"}.\n");
		return;
	}
	own_zone(routes, r, zone);
	file->fd = folders_open(routes->folders, join.is_release ? join.anchor : file->sha256,
		&file->size, FOLDERS_ANY);
	unsigned status = upload_join(routes->uploads, file, zone, &join, &ticket);
	if (status == 200)
		routes_answer_json(r, line_write_ticket(&ticket));
	else
		routes_line_refuse(r, status);
}

static bool is_queued(const struct routes *routes, const uint8_t sha256[static 32])
{
	const struct relays_conf conf = relays_conf(routes->relays);

	return conf.first_ms > 0 && ingest_is_queued(&conf.stores, sha256);
}

static void answer_status(
	const struct routes *routes, struct http_request *r, struct upload_request *file)
{
	const char *header = http_header(r, LINE_HEADER);
	struct line_status status;
	struct line_claim claim;

	file->fd = folders_open(routes->folders, file->sha256, &file->size, FOLDERS_ANY);
	if (upload_status(routes->uploads, file,
		    header && line_read_claim(header, &claim) ? &claim : NULL, &status) != 200) {
		routes_line_refuse(r, !header && is_queued(routes, file->sha256) ? LINE_HTTP_LATER
										 : LINE_HTTP_GONE);
		return;
	}
	own_zone(routes, r, status.zone);
	status.rate_limit = line_lower_limit(status.rate_limit, throttle_rate(routes->throttle));
	routes_answer_json(r, line_write_status(&status));
}

void routes_line(const struct routes *routes, struct http_request *r, const char *rest)
{
	uint8_t sha256[32];
	struct upload_request file = {.sha256 = sha256, .fd = -1};
	char *members;

	if (!routes_read_hash(rest, sha256)) {
		routes_text(r, 404, ROUTES_NOTHING);
		return;
	}
	if (strcmp(http_method(r), "POST") == 0)
		answer_join(routes, r, &file);
	else if (!http_query(r, "members"))
		answer_status(routes, r, &file);
	else if (upload_members(routes->uploads, sha256, &members) == 200)
		routes_answer_json(r, members);
	else
		routes_text(r, 404, "This machine is not the head of a line for this file.\n");
	fd_close(file.fd);
}
