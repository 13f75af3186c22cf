/* SPDX-License-Identifier: BSD-2-Clause */
/* What the machines of a line say to each other. What is read is written again, and must fit. */
#include <assert.h>
#include <stdlib.h>

#include "fuzz.h"
#include "share/line/protocol.h"
#include "share/progress/report.h"

static void assert_fits(char *text)
{
	assert(text && strlen(text) < LINE_TEXT_MAX);
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *text = size > 0 ? (const char *)data : "";
	char *header = strndup(text, size), written[LINE_CLAIM_MAX];
	struct line_claim claim, again;
	struct line_ticket ticket;
	struct line_status status;
	struct line_join join;
	struct report report;

	assert(header);
	if (line_read_claim(header, &claim)) {
		line_write_claim(&claim, written);
		assert(line_read_claim(written, &again) && again.place.line == claim.place.line &&
			again.place.number == claim.place.number && again.if_idle == claim.if_idle);
	}
	free(header);
	if (line_read_join(text, size, &join))
		assert_fits(line_write_join(&join));
	if (line_read_status(text, size, &status))
		assert_fits(line_write_status(&status));
	if (line_read_ticket(text, size, &ticket)) {
		assert(ticket.count <= LINE_BEFORE && ticket.place.line != 0);
		assert_fits(line_write_ticket(&ticket));
	}
	if (report_read(text, size, &report)) {
		json_t *value = report_json(&report);
		assert_fits(json_dumps(value, JSON_COMPACT));
		assert(report_from_port(report_to_port(&report), &(struct report){0}) ||
			report.state == REPORT_NONE);
		json_decref(value);
	}
	return 0;
}
