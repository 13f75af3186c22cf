/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/peer_error.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "share/local/pass_client.h"

static const char *const words[] = {
	[PEER_ERR_NONE] = "was not asked",
	[PEER_ERR_SILENT] = "did not answer in time",
	[PEER_ERR_UNREACHABLE] = "cannot be reached",
	[PEER_ERR_GARBLED] = "answered something that is not HTTP",
	[PEER_ERR_STATUS] = "answered",
	[PEER_ERR_UNPROVED] = "answered without an ETag with the file's hash",
	[PEER_ERR_PRIVATE] = "answered 403: the file is private",
	[PEER_ERR_STOPPED] = "stopped in the middle of the file",
	[PEER_ERR_LIED] = "sent wrong bytes",
	[PEER_ERR_NO_PASS] = "was not asked, for lack of a pass",
	[PEER_ERR_REFUSED] = "closed the connection without an answer",
	[PEER_ERR_FULL] = "has too many connections",
};

static const struct {
	const char *words, *hint;
} lacks[] = {
	[PASS_NO_SERVICE] =
		{"was not asked: this machine has a share key, but dht share is not running",
			"start or reload dht-share.service, or give the key with --key-file"},
	[PASS_NO_ANSWER] = {"was not asked: this machine's dht share gives no pass",
		"restart dht-share.service, or give the key with --key-file"},
	[PASS_FALSE_SERVICE] = {"was not asked: an untrusted user has the socket of this machine's "
				"dht share",
		"find the program with ss -xlp | grep dht-share/1/pass. In a user namespace the "
		"real service looks so too: give the key with --key-file there"},
	[PASS_REFUSED] = {"was not asked: this machine's dht share gives this user no pass",
		"an administrator can add the user to share.users"},
	[PASS_NO_TLS] = {"was not asked: this libcurl cannot use a share key",
		"install a libcurl that was built with the same OpenSSL as dht-share"},
};

const char *peer_error_format(const struct peer_error *e, char out[static PEER_ERROR_TEXT_MAX])
{
	char at[ADDR_TEXT_MAX], error[80];

	addr_format(&e->provider, at);
	if (e->code == 0 || e->kind == PEER_ERR_SILENT || e->kind == PEER_ERR_PRIVATE)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s %s", at, words[e->kind]);
	else if (e->kind == PEER_ERR_NO_PASS)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s %s", at, lacks[e->code].words);
	else if (e->code == PEER_NO_HANDSHAKE)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s failed the TLS handshake", at);
	else if (e->code == PEER_UPGRADE_REQUIRED && e->kind == PEER_ERR_STATUS)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s answered %d: it requires a share key", at,
			e->code);
	else if (e->kind == PEER_ERR_UNREACHABLE)
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s %s (%s)", at, words[e->kind],
			strerror_r(e->code, error, sizeof(error)));
	else
		snprintf(out, PEER_ERROR_TEXT_MAX, "%s answered %d", at, e->code);
	return out;
}

const char *peer_error_hint(const struct peer_error *e)
{
	switch (e->kind) {
	case PEER_ERR_SILENT:
	case PEER_ERR_UNREACHABLE:
		/* A firewall that rejects can pose as a closed port, or as a missing route. */
		if (e->kind == PEER_ERR_UNREACHABLE && e->code == ECONNREFUSED)
			return "is dht share running there, and does the firewall let this machine "
			       "in?";
		return "is that machine up, and does its firewall let this one in?";
	case PEER_ERR_STATUS:
		return e->code == PEER_UPGRADE_REQUIRED
		               ? "set share.key_file for this machine's dht "
		                 "share, or give the key with --key-file"
		               : NULL;
	case PEER_ERR_PRIVATE:
		return e->code == PASS_PLAIN ? "this machine does not use the share key yet: give "
		                               "it the key, and set share.encryption to \"use\""
		                             : PEER_PRIVATE_CURE;
	case PEER_ERR_NO_PASS: return lacks[e->code].hint;
	case PEER_ERR_REFUSED:
		if (e->code == PEER_NO_HANDSHAKE)
			return "check that both machines have the same share key and the right "
			       "time, and that its share.to includes this machine. Its log has the "
			       "reason";
		return e->code ? NULL
		               : "check that its --to or share.to includes this machine. Its log "
		                 "has the reason";
	case PEER_ERR_FULL:
		return "raise share.connections or share.client_connections on that machine";
	default: return NULL;
	}
}
