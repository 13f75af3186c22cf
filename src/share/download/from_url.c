/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads from the file's origin URL. One elected machine does so, and the others get the file
 * from it through a line (line/rules.h). */
#include <errno.h>
#include <stdio.h>

#include "share/download/download_impl.h"

#define TRIES    3   /* give up after so many tries in a row with less than STEP_MIN bytes */
#define PAUSE_MS 500 /* retry delay after the first such try; it then grows */
#define STEP_MIN 4096

static bool accept_head(void *arg, const struct addr *winner)
{
	return member_join(arg, winner, true);
}

/* Runs the election for downloading from the URL. Returns false if another machine has won, and
 * this one has joined its line. */
static bool is_elected(struct download *d)
{
	struct membership *m = &d->line;
	struct election *e = &m->election;

	member_open(d, 0);
	e->lookup = d->lookup;
	e->sha256 = d->verify.sha256;
	e->purpose = "fetch";
	e->self = m->addresses.count > 0 ? m->addresses.at[0] : (struct addr){0};
	e->accept = accept_head;
	e->arg = d;
	if (!election_run(e))
		return false;
	member_become(d, LINE_HEAD);
	if (!election_proclaim(e))
		return false;
	/* Set the role again: election_proclaim() may have changed it by trying to join another
	 * winner. */
	member_become(d, LINE_HEAD);
	return true;
}

static bool on_step(void *arg, const struct transfer *t)
{
	struct download *d = arg;

	election_renew(&d->line.election);
	return download_step(d, t);
}

/* Handles a complete file with the wrong hash: discards it. The URL is tried again, unless all the
 * bytes came from there. */
static enum download_end start_over(struct download *d, const char *name)
{
	struct verify *a = &d->verify;
	bool sure = a->part_count == 1 && addr_equal(&a->parts[0].from, &d->source);
	enum line_role role = d->line.status.role;

	snprintf(d->failure, sizeof(d->failure), "%s sent %s", name,
		sure ? "a file with another hash"
		     : "bytes that do not match the partial file on the disk");
	member_become(d, LINE_JOINING);
	if (verify_rewind(a, 0) != 0) {
		d->error = errno;
		return DOWNLOAD_BROKEN;
	}
	if (sure)
		return DOWNLOAD_UNDELIVERED;
	d->note(d->arg, d->failure);
	member_become(d, role);
	return DOWNLOAD_GOES_ON;
}

/* Whether the error is temporary, so that a retry may succeed. */
static bool may_pass(const struct transfer *t)
{
	return t->failure.kind != PEER_ERR_NONE &&
	       (t->failure.kind != PEER_ERR_STATUS || t->failure.code >= 500 ||
		       t->failure.code == 408 || t->failure.code == 429);
}

enum download_end from_url(struct download *d, bool alone)
{
	enum download_end end = DOWNLOAD_GOES_ON;
	enum transfer_end how;

	if (!alone && !d->line.is_off && !is_elected(d))
		return DOWNLOAD_GOES_ON;
	for (unsigned idle = 0; end == DOWNLOAD_GOES_ON;) {
		struct transfer t = {
			.url = d->url, .from.ip = ip_dummy(), .step = on_step, .arg = d};
		uint64_t size = d->verify.size;

		end = download_transfer(d, &t, &how);
		if (end != DOWNLOAD_GOES_ON)
			break;
		if (how == TRANSFER_WHOLE) {
			end = start_over(d, t.name);
			continue;
		}
		memcpy(d->failure, t.text, sizeof(d->failure));
		idle = d->verify.size >= size + STEP_MIN ? 0 : idle + 1;
		if (t.refusal == verify_no_room)
			end = DOWNLOAD_NO_ROOM;
		else if (idle == TRIES || !may_pass(&t))
			end = DOWNLOAD_UNDELIVERED;
		else
			end = download_pause(d, PAUSE_MS * idle);
	}
	return end;
}
