/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/trouble.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static const char *const words[] = {
	[TROUBLE_NONE] = "was not asked",
	[TROUBLE_SILENT] = "did not answer in time",
	[TROUBLE_UNREACHABLE] = "cannot be reached",
	[TROUBLE_GARBLED] = "answered something that is not HTTP",
	[TROUBLE_STATUS] = "answered",
	[TROUBLE_UNPROVED] = "answered without an ETag with the file's hash",
	[TROUBLE_STOPPED] = "stopped in the middle of the file",
	[TROUBLE_LIED] = "sent wrong bytes",
	[TROUBLE_REFUSED] = "closed the connection without an answer",
	[TROUBLE_FULL] = "has too many connections",
};

const char *trouble_format(const struct trouble *t, char out[static TROUBLE_TEXT_MAX])
{
	char at[ADDR_TEXT_MAX], error[80];

	addr_format(&t->provider, at);
	if (t->code == 0)
		snprintf(out, TROUBLE_TEXT_MAX, "%s %s", at, words[t->kind]);
	else if (t->kind == TROUBLE_UNREACHABLE)
		snprintf(out, TROUBLE_TEXT_MAX, "%s %s (%s)", at, words[t->kind],
			strerror_r(t->code, error, sizeof(error)));
	else
		snprintf(out, TROUBLE_TEXT_MAX, "%s answered %d", at, t->code);
	return out;
}

const char *trouble_hint(const struct trouble *t)
{
	switch (t->kind) {
	case TROUBLE_SILENT: return "is that machine up, and does its firewall let this one in?";
	case TROUBLE_UNREACHABLE:
		return t->code == ECONNREFUSED ? "is dht share running there?"
		                               : "is that machine up?";
	case TROUBLE_REFUSED:
		return t->code ? NULL
		               : "check that its --to or share.to includes this machine. Its log "
		                 "has the reason";
	case TROUBLE_FULL:
		return "raise share.connections or share.client_connections on that machine";
	default: return NULL;
	}
}
