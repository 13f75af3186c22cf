/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/peer_error.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static const char *const words[] = {
	[PEER_ERR_NONE] = "was not asked",
	[PEER_ERR_SILENT] = "did not answer in time",
	[PEER_ERR_UNREACHABLE] = "cannot be reached",
	[PEER_ERR_GARBLED] = "answered something that is not HTTP",
	[PEER_ERR_STATUS] = "answered",
	[PEER_ERR_UNPROVED] = "answered without an ETag with the file's hash",
	[PEER_ERR_STOPPED] = "stopped in the middle of the file",
	[PEER_ERR_LIED] = "sent wrong bytes",
	[PEER_ERR_REFUSED] = "closed the connection without an answer",
	[PEER_ERR_FULL] = "has too many connections",
};

const char *peer_error_format(const struct peer_error *t, char out[static PEER_ERROR_TEXT_MAX])
{
	char at[ADDR_TEXT_MAX], error[80];

	addr_format(&t->provider, at);
	if (t->code == 0)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s %s", at, words[t->kind]);
	else if (t->kind == PEER_ERR_UNREACHABLE)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s %s (%s)", at, words[t->kind],
			strerror_r(t->code, error, sizeof(error)));
	else
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s answered %d", at, t->code);
	return out;
}

const char *peer_error_hint(const struct peer_error *t)
{
	switch (t->kind) {
	case PEER_ERR_SILENT: return "is that machine up, and does its firewall let this one in?";
	case PEER_ERR_UNREACHABLE:
		return t->code == ECONNREFUSED ? "is dht share running there?"
		                               : "is that machine up?";
	case PEER_ERR_REFUSED:
		return t->code ? NULL
		               : "check that its --to or share.to includes this machine. Its log "
		                 "has the reason";
	case PEER_ERR_FULL:
		return "raise share.connections or share.client_connections on that machine";
	default: return NULL;
	}
}
