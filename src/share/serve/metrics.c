/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "share/serve/metrics.h"

#include <stdlib.h>
#include <string.h>

#include "folder/folders.h"
#include "http/exposition.h"
#include "share/containerd/audit.h"
#include "share/serve/overview.h"
#include "share/serve/checkup.h"
#include "share/serve/routes_impl.h"
#include "share/tls/encryption.h"

#define CONNECTIONS 16

static void write_gauge(struct exposition *e, const char *name, const char *help, uint64_t n)
{
	exposition_family(e, EXPOSITION_GAUGE, name, help);
	exposition_number(e, NULL, NULL, n);
}

static void write_files(struct exposition *e, const struct folders_status *s)
{
	static const char *const reasons[FOLDERS_REASONS] = {[FOLDERS_UNREADABLE] = "unreadable",
		[FOLDERS_WRITTEN] = "being_written",
		[FOLDERS_LINK] = "symbolic_link",
		[FOLDERS_SPECIAL] = "special_file",
		[FOLDERS_HUNG] = "hung_mount"};

	write_gauge(e, "dht_share_files", "Files in the shared folders.", s->files);
	write_gauge(
		e, "dht_share_files_bytes", "Size of the files in the shared folders.", s->bytes);
	write_gauge(e, "dht_share_hashed_files", "Files that have been hashed and can be served.",
		s->hashed);
	write_gauge(e, "dht_share_hashes", "Distinct hashes among the shared files.", s->hashes);
	write_gauge(e, "dht_share_announced_hashes",
		"Hashes of shared files whose announcement the dht servers have stored.",
		s->announced);
	exposition_family(e, EXPOSITION_GAUGE, "dht_share_left_out_files",
		"Files that are not shared, by reason.");
	for (int i = FOLDERS_UNREADABLE; i < FOLDERS_REASONS; i++)
		if (reasons[i])
			exposition_number(e, "reason", reasons[i], s->left_out[i]);
	write_gauge(e, "dht_share_hung_mounts",
		"Mounted file systems in the shared folders that do not respond.", s->hung_mounts);
}

static void write_traffic(struct exposition *e, struct metrics *m)
{
	static const char *const results[] = {"here", "redirected", "relayed", "missed"};

	exposition_family(e, EXPOSITION_COUNTER, "dht_share_requests",
		"GET requests for a file, by result. All but \"missed\" are hits.");
	for (int i = 0; i < METRICS_RESULTS; i++)
		exposition_number(e, "result", results[i], m->counts.requests[i]);
	exposition_family(e, EXPOSITION_COUNTER, "dht_share_sent_bytes",
		"Bytes sent to HTTP clients, including headers.");
	exposition_number(e, NULL, NULL, m->sent(m->arg));
	exposition_family(e, EXPOSITION_COUNTER, "dht_share_received_bytes",
		"Bytes downloaded for container clients (relay), and by dht fetch for large or "
		"slowly arriving files in a shared folder (fetch).");
	exposition_number(e, "by", "relay", m->counts.relayed_bytes);
	exposition_number(e, "by", "fetch", m->counts.fetched_bytes);
	exposition_family(e, EXPOSITION_COUNTER, "dht_share_transferred_bytes",
		"Bytes on the network for the received bytes, after compression and deltas.");
	exposition_number(e, "by", "relay", m->counts.relayed_bytes);
	exposition_number(e, "by", "fetch", m->counts.transferred_bytes);
}

static void write_containerd(struct exposition *e, const struct audit *audit)
{
	exposition_family(e, EXPOSITION_GAUGE, "dht_share_containerd_problem",
		"1 if containerd never asks the mirror (not_asked), or deletes its layers after "
		"unpacking them (discards_layers).");
	for (int i = 0; i < AUDIT_PROBLEMS; i++)
		exposition_number(
			e, "problem", audit_texts[i].code, audit_has(audit, (enum audit_problem)i));
}

static void write_access(struct exposition *e, struct metrics *m)
{
	static const char *const bys[ENCRYPTION_BYS] = {"plain", "first_key", "other_key"};
	static const char *const reasons[HTTP_REFUSALS] = {[HTTP_NOT_ALLOWED] = "network",
		[HTTP_FULL] = "full",
		[HTTP_CLIENT_FULL] = "client_full",
		[HTTP_PLAIN] = "plain",
		[HTTP_NO_IDENTITY] = "no_pass",
		[HTTP_UNKNOWN_KEY] = "unknown_key",
		[HTTP_EXPIRED] = "expired",
		[HTTP_WRONG_SECRET] = "wrong_secret",
		[HTTP_UNPROVED] = "unproved",
		[HTTP_OTHER_USER] = "user"};
	const struct encryption_status s = encryption_status(m->encryption);

	exposition_family(e, EXPOSITION_GAUGE, "dht_share_encryption",
		"1 for the mode of share.encryption that is in use, or for \"off\" without a key.");
	exposition_number(e, "mode", "off", s.key_count == 0);
	for (unsigned i = 0; i < ENCRYPTION_MODES; i++)
		exposition_number(
			e, "mode", encryption_mode_names[i], s.key_count > 0 && s.mode == i);
	exposition_family(e, EXPOSITION_GAUGE, "dht_share_key",
		"The share keys: 1 for the one that is used, 0 for those that are only accepted.");
	for (size_t i = 0; i < s.key_count; i++)
		exposition_number(e, "id", s.ids[i], i == 0);
	exposition_family(e, EXPOSITION_COUNTER, "dht_share_peer_requests",
		"Requests in plain HTTP that are not from loopback, and those by TLS with the "
		"first or another share key.");
	for (int i = 0; i < ENCRYPTION_BYS; i++)
		exposition_number(e, "by", bys[i], s.requests[i]);
	exposition_family(e, EXPOSITION_COUNTER, "dht_share_refused_connections",
		"Connections that were refused, by reason.");
	for (int i = 0; i < HTTP_REFUSALS; i++)
		exposition_number(e, "reason", reasons[i], m->counts.refusals[i]);
}

static void answer_metrics(struct metrics *m, struct http_request *r)
{
	enum exposition_form form = exposition_form_of(http_header(r, "Accept"));
	struct folders_status status = {};
	struct exposition e;
	char *text = NULL;
	size_t length;

	folders_status(m->folders, &status);
	if (exposition_open(&e, form) == 0) {
		exposition_family(&e, EXPOSITION_INFO, "dht_share_build", "Version of dht share.");
		exposition_number(&e, "version", PACKAGE_VERSION, 1);
		write_gauge(&e, "dht_share_waiting_for_address",
			"1 while this machine has no address at which the networks of share.to "
			"can reach it.",
			m->needs_address);
		write_files(&e, &status);
		write_traffic(&e, m);
		write_containerd(&e, m->checkup->audit);
		write_access(&e, m);
		overview_write_metrics(m->channels, &e);
		text = exposition_close(&e, &length);
	}
	if (text)
		routes_answer(r, 200, exposition_types[form], text);
	else
		routes_answer(r, 503, "text/plain", "Out of memory.\n");
	free(text);
}

static void handle_scrape(void *arg, struct http_request *r)
{
	const char *method = http_method(r);
	struct metrics *m = arg;

	if (http_is_foreign(r))
		routes_answer(r, 403, "text/plain", HTTP_FOREIGN);
	else if (checkup_answer(m->checkup, r))
		return;
	else if (strcmp(http_path(r), "/metrics") != 0 ||
		 (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0))
		routes_answer(r, 404, "text/plain", "This address serves only GET /metrics.\n");
	else
		answer_metrics(m, r);
}

int metrics_start(struct http_server **out, struct metrics *m, const struct http_conf *where,
	char reason[static HTTP_REASON])
{
	return http_start(out,
		&(struct http_conf){.listen = where->listen,
			.listen_count = where->listen_count,
			.replaces = where->replaces,
			.replaces_count = where->replaces_count,
			.may_come_later = true,
			.handle = handle_scrape,
			.arg = m,
			.connections = CONNECTIONS},
		reason);
}
