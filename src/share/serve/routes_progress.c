/* SPDX-License-Identifier: BSD-2-Clause */
/* The endpoints that let an operator see a rollout: this machine's progress (line/report.h), and a
 * test of whether a member of a line can be reached. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "folder/folders.h"
#include "share/line/client.h"
#include "share/serve/reports.h"
#include "share/serve/routes_impl.h"
#include "share/serve/upload.h"
#include "share/tls/encryption.h"
#include "sys/clock.h"
#include "sys/local_user.h"

#define HASHING_MS 60000 /* a file that was fetched is shared within this time, or is gone */
#define POLL_MS    100

/* Responds with this JSON value, and releases it. */
static void answer_value(struct http_request *r, json_t *value)
{
	char *text = value ? json_dumps(value, JSON_COMPACT) : NULL;

	if (text)
		http_answer(r, &(struct http_answer){.status = 200,
				       .type = "application/json",
				       .body = text,
				       .length = strlen(text)});
	else
		routes_text(r, 503, "Out of memory.\n");
	free(text);
	json_decref(value);
}

/* Replaces the report if this machine has the file, or its relay downloads it. */
static void look_at_file(const struct routes *routes, const uint8_t *sha256, struct report *out)
{
	struct upload_request file = {.sha256 = sha256, .fd = -1};
	struct line_status status;

	if (routes->folders)
		file.fd = folders_open(routes->folders, sha256, &file.size);
	if (upload_status(routes->uploads, &file, NULL, &status) == 200 &&
		(status.role == LINE_WHOLE ? out->state != REPORT_COMPLETE
					   : out->state == REPORT_NONE))
		*out = (struct report){
			status.role == LINE_WHOLE ? REPORT_COMPLETE : REPORT_FETCHING,
			.bytes = status.size, .total = status.total, .rate = status.rate};
	if (file.fd >= 0)
		close(file.fd);
}

static void answer_report(
	const struct routes *routes, struct http_request *r, const uint8_t *sha256)
{
	const struct addr local = http_local(r);
	struct report report;
	uint64_t age_ms = reports_get(routes->reports, sha256, &report, clock_ms());

	if (report.state == REPORT_COMPLETE && !report.is_list && age_ms > HASHING_MS)
		report = (struct report){.state = REPORT_NONE};
	/* To have a list is not to have its files, so the report for a list stands. */
	if (!report.is_list && !report_is_running(&report))
		look_at_file(routes, sha256, &report);
	report.zone[0] = '\0';
	if ((routes->zone && *routes->zone) || !ip_is_unspecified(&local.ip))
		zone_name(routes->zone, &local.ip, report.zone);
	answer_value(r, report_json(&report));
}

/* A report stands for the machine. So its user must be trusted, or be in charge of a shared folder:
 * as its owner, or in a group that may write there. */
static bool may_report(const struct routes *routes, uid_t uid)
{
	bool may = encryption_trusts(routes->encryption, uid);
	struct stat st;

	for (size_t i = 0; !may && routes->folders && folders_stat_top(routes->folders, i, &st);
		i++)
		may = st.st_uid == uid ||
		      (st.st_mode & S_IWGRP && local_user_is_in(uid, st.st_gid));
	return may;
}

static void take_report(const struct routes *routes, struct http_request *r, const uint8_t *sha256)
{
	struct report report;
	size_t length;
	const char *body = http_body(r, &length);

	if (!may_report(routes, routes_user(r))) {
		routes_text(r, 403,
			"Only the users in charge of this machine may report its progress.\n");
	} else if (!body || !report_read(body, length, &report)) {
		routes_text(r, 400, "The body has to be like {\"state\": \"fetching\"}.\n");
	} else {
		reports_put(routes->reports, sha256, &report, clock_ms());
		answer_value(r, json_object());
	}
}

void routes_progress(const struct routes *routes, struct http_request *r, const char *rest)
{
	uint8_t sha256[32];

	if (!routes->reports || !routes->uploads || !routes_read_hash(rest, sha256))
		routes_text(r, 404, ROUTES_NOTHING);
	else if (strcmp(http_method(r), "POST") == 0)
		take_report(routes, r, sha256);
	else
		answer_report(routes, r, sha256);
}

/* Connects only to the client's own IP address, so that nobody can use it to scan others. It blocks
 * the thread of this connection for up to LINE_REACH_MS. */
void routes_reach(const struct routes *routes, struct http_request *r, const char *rest)
{
	struct line_client call = {.timeout_ms = LINE_REACH_MS};
	const struct addr client = http_client(r);
	struct line_join join;
	uint8_t sha256[32];
	size_t length;
	const char *body = http_body(r, &length);

	if (!routes->uploads || !routes_read_hash(rest, sha256)) {
		routes_text(r, 404, ROUTES_NOTHING);
	} else if (!body || !line_read_join(body, length, &join) || join.member.port == 0) {
		routes_text(r, 400, "The body has to be like {\"member\": \"192.0.2.7:8480\"}.\n");
	} else if (!ip_equal(&join.member.ip, &client.ip)) {
		routes_text(r, 403, "A machine may only have its own address tested.\n");
	} else {
		line_client_start(&call, &join.member, sha256, NULL, NULL);
		while (line_client_is_running(&call))
			line_client_advance(&call, POLL_MS);
		line_client_fini(&call);
		answer_value(r, json_pack("{s:b}", "reached", call.status != 0));
	}
}
