/* SPDX-License-Identifier: BSD-2-Clause */
/* What the machines of a line say to each other. What is read is written again, and must fit. */
#include <assert.h>
#include <stdlib.h>

#include "fuzz.h"
#include "share/line/bulk.h"
#include "share/line/protocol.h"
#include "share/progress/report.h"

static void assert_fits(char *text)
{
	assert(text && strlen(text) < LINE_TEXT_MAX);
	free(text);
}

static void try_bulk_request(const char *text, size_t size)
{
	static struct bulk_file files[BULK_FILES_MAX - 1], again[BULK_FILES_MAX - 1];
	char line[BULK_LINE_MAX];
	size_t count, one;

	if (bulk_read_request(text, size, files, &count) != 200)
		return;
	for (const struct bulk_file *f = files; f < files + count; f++) {
		size_t len = bulk_write_line(f->sha256, f->step, line);
		assert(bulk_read_request(line, len, again, &one) == 200 && one == 1);
		assert(again->step == f->step && memcmp(again->sha256, f->sha256, 32) == 0);
	}
}

/* Reads a response that arrives in parts of `part` bytes. Returns how many files are whole. */
static size_t read_bulk_response(const uint8_t *data, size_t size, size_t part)
{
	uint8_t file[300];
	const struct bulk_reader fresh = {.data = file, .size_max = sizeof(file)};
	struct bulk_reader r = fresh;
	size_t count = 0;

	for (const uint8_t *at = data, *end = data + size; at < end;) {
		size_t len = (size_t)(end - at) < part ? (size_t)(end - at) : part;
		enum bulk_state state = bulk_read_file(&r, &at, &len);
		if (state == BULK_TOO_LARGE)
			break;
		assert(state == BULK_WHOLE ? memcmp(file, at - r.len, r.len) == 0 : len == 0);
		count += state == BULK_WHOLE;
		r = state == BULK_WHOLE ? fresh : r;
	}
	return count;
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
	try_bulk_request(text, size);
	assert(read_bulk_response((const uint8_t *)text, size, 3) ==
		read_bulk_response((const uint8_t *)text, size, size));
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
		assert(report_from_port(report_to_port(&report), &(struct report){}) ||
			report.state == REPORT_NONE);
		json_decref(value);
	}
	return 0;
}
