/* SPDX-License-Identifier: BSD-2-Clause */
/* Serves files by their hash: from this machine's folders, relayed from other machines, or with a
 * redirect to them. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hex.h"
#include "base/sha256.h"
#include "client/dht.h"
#include "folder/folders.h"
#include "folder/piece_table.h"
#include "share/containerd/audit.h"
#include "share/peers/lookup.h"
#include "share/peers/head.h"
#include "share/serve/checkup.h"
#include "share/serve/kept_files.h"
#include "share/containerd/manifest.h"
#include "share/serve/metrics.h"
#include "share/serve/proxy.h"
#include "share/serve/relay.h"
#include "share/serve/throttle.h"
#include "share/peers/neighbours.h"
#include "share/serve/routes_impl.h"
#include "sys/fd.h"

#define HEX_LEN   64
#define NIX_LEN   52 /* in Nix's base32 */
#define ETAG_SIZE (sizeof("\"sha256:\"") + HEX_LEN)
#define SUM_SIZE  (sizeof("SHA-256=") + 44)
#define URL_SIZE  (sizeof("http:///sha256/?hop=1&as=manifest") + ADDR_TEXT_MAX + HEX_LEN)
#define LINK_SIZE (sizeof("<>; rel=duplicate; pri=") + 20 + URL_SIZE)

/* What a request asks for. */
struct wanted {
	struct http_request *request;
	struct asker asker;
	uint8_t hash[32];
	char etag[ETAG_SIZE];
	/* selects the format of a 404; a manifest also gets its type */
	enum form { PLAIN, BLOB, MANIFEST } form;
	struct metrics_counts *counts; /* NULL: the request is not counted */
	struct checkup *checkup;       /* counts it too; NULL: it is not from containerd */
	bool is_container;             /* a container client: the path is under /v2/ */
	uint8_t repository[32];        /* of such a client: see name_repository() */
	/* the machine named in the query parameter "for" may read the file */
	bool is_admitted;
	struct throttle *throttle; /* NULL: the response has no rate limit */
	bool is_private;           /* the response says so */
	bool has_table;            /* the response says that /v1/pieces/ has the file's table */
	bool offers_bulk;          /* the response says that /v1/files/ may be asked */
	bool offers_coding;        /* likewise for /v1/coded/ */
	struct kept_use kept;
	const char *zone; /* the label to send, or NULL */
	/* Set for a local program that could not follow a redirect (proxy.h). */
	struct lookup *proxy_lookup;
	_Atomic(uint64_t) *proxy_bytes;
};

bool routes_read_hash(const char *text, uint8_t out[static 32])
{
	char named[sizeof("sha256:") + HEX_LEN];
	size_t len = strlen(text);
	struct dht_hash hash;

	if (len != HEX_LEN && len != NIX_LEN)
		return false;
	snprintf(named, sizeof(named), "sha256:%s", text);
	if (dht_hash_parse(named, &hash) != 0 || hash.len != 32)
		return false;
	memcpy(out, hash.bytes, 32);
	return true;
}

static void count_result(const struct wanted *w, enum metrics_result result)
{
	if (w->counts)
		w->counts->requests[result]++;
	if (w->counts && w->checkup) {
		w->checkup->requests++;
		w->checkup->hits += result != METRICS_MISSED;
	}
}

/* Answers that the file is not available. All clients try their next source after a 404. After
 * other errors Nix retries for long, and some container clients give up. */
static void answer_nobody(const struct wanted *w, unsigned status, const char *line)
{
	static const char blob[] =
		"{\"errors\":[{\"code\":\"BLOB_UNKNOWN\",\"message\":\"nobody has it\"}]}\n";
	static const char manifest[] =
		"{\"errors\":[{\"code\":\"MANIFEST_UNKNOWN\",\"message\":\"nobody has it\"}]}\n";
	const char *json = w->form == BLOB ? blob : manifest;

	count_result(w, METRICS_MISSED);
	if (w->form == PLAIN && w->is_private && w->asker.is_guest)
		routes_refuse_private(w->request);
	else if (w->form == PLAIN)
		routes_text(w->request, status, line);
	else
		routes_answer(w->request, 404, "application/json", json);
}

/* Formats the value of a Digest header (RFC 3230), with which aria2 verifies its download. */
static void format_sum(const uint8_t hash[static 32], char text[static SUM_SIZE])
{
	size_t len = (size_t)snprintf(text, SUM_SIZE, "SHA-256=");

	sodium_bin2base64(text + len, SUM_SIZE - len, hash, 32, sodium_base64_VARIANT_ORIGINAL);
}

/* Responds with a file. Its bytes come from fd, or from `stream` if fd is -1. */
static void answer_file(const struct wanted *w, int fd, uint64_t size, const char *type,
	const struct http_stream *stream)
{
	char sum[SUM_SIZE], digest[ETAG_SIZE], rate[24];
	struct http_file file = {fd, size, w->etag};
	struct http_stream paced, kept;
	struct http_header headers[10] = {{"Digest", sum}, {"Cache-Control", "no-transform"}};
	size_t count = 2;

	if (w->is_container)
		headers[count++] = (struct http_header){"Docker-Content-Digest", digest};
	else if (w->is_admitted)
		headers[count++] = (struct http_header){HEAD_ADMITS, "yes"};
	if (w->offers_bulk)
		headers[count++] = (struct http_header){HEAD_FILES, "yes"};
	if (w->offers_coding)
		headers[count++] = (struct http_header){HEAD_CODING, "1"};
	if (w->has_table)
		headers[count++] = (struct http_header){HEAD_PIECES, "yes"};
	if (w->is_private)
		headers[count++] = (struct http_header){HEAD_PRIVATE, "yes"};
	if (w->zone && *w->zone)
		headers[count++] = (struct http_header){ZONE_HEADER, w->zone};
	count_result(
		w, stream && (w->is_container || w->proxy_lookup) ? METRICS_RELAYED : METRICS_HERE);
	if (w->throttle && throttle_wrap(w->throttle, fd, stream, &paced)) {
		snprintf(rate, sizeof(rate), "%" PRIu64, throttle_rate(w->throttle));
		headers[count++] = (struct http_header){HEAD_LIMIT, rate};
		file.fd = -1;
		stream = &paced;
	}
	if (w->kept.file) {
		kept = kept_wrap(w->kept, stream);
		stream = kept.close ? &kept : NULL;
	}
	snprintf(digest, sizeof(digest), "%.*s", (int)strlen(w->etag) - 2, w->etag + 1);
	format_sum(w->hash, sum);
	http_answer(w->request, &(struct http_answer){.status = 200,
					.type = type,
					.headers = headers,
					.header_count = count,
					.file = &file,
					.stream = stream});
}

/* The answer() callback of a relay_job. */
static void answer_relayed(void *arg, const struct relay_file *file)
{
	struct wanted *w = arg;

	if (file)
		answer_file(w, -1, file->size, file->type, &file->stream);
	else
		answer_nobody(w, 404, "");
	free(w);
}

static void format_url(
	const struct wanted *w, const struct addr *provider, char url[static URL_SIZE])
{
	char hex[HEX_LEN + 1], at[ADDR_TEXT_MAX];

	hex_encode(w->hash, 32, hex);
	addr_format(provider, at);
	snprintf(url, URL_SIZE, "http://%s/sha256/%s?hop=1%s", at, hex,
		w->form == MANIFEST ? "&as=manifest" : "");
}

/* Redirects to the first provider. The others go into Link headers, from which aria2 downloads in
 * parallel. */
static void redirect(const struct wanted *w, const struct lookup_answer *found)
{
	char url[URL_SIZE], sum[SUM_SIZE], links[LOOKUP_PROVIDERS][LINK_SIZE];
	struct http_header headers[LOOKUP_PROVIDERS + 2] = {
		{"Location", url}, {"Digest", sum}, {"Cache-Control", "no-store"}};
	size_t count = 3;

	count_result(w, METRICS_REDIRECTED);
	for (size_t i = 1; i < found->count; i++) {
		format_url(w, &found->providers[i], url);
		snprintf(links[i], LINK_SIZE, "<%s>; rel=duplicate; pri=%zu", url, i + 1);
		headers[count++] = (struct http_header){"Link", links[i]};
	}
	format_url(w, &found->providers[0], url);
	format_sum(w->hash, sum);
	http_answer(w->request,
		&(struct http_answer){.status = 307, .headers = headers, .header_count = count});
}

static void answer_by_proxy(const struct wanted *w, const struct lookup_answer *found)
{
	const struct proxy_job job = {w->request, w->hash, w->etag, found, w->proxy_lookup,
		w->proxy_bytes, w->asker.is_guest};
	struct http_stream stream;
	uint64_t size;
	const char *why_not = proxy_open(&job, &stream, &size);

	if (why_not)
		answer_nobody(w, 404, why_not);
	else
		answer_file(w, -1, size, "application/octet-stream", &stream);
}

/* The lookup's callback: leads the client to the providers, or explains why there are none.
 */
static void answer_found(void *arg, int error, const struct lookup_answer *found)
{
	struct wanted *w = arg;
	char line[160 + PEER_ERROR_TEXT_MAX] = "Nobody has announced this file.\n";
	char failure[PEER_ERROR_TEXT_MAX] = "";

	w->is_private = found->count > 0 ? found->is_private
	                                 : w->is_private || found->failure.kind == PEER_ERR_PRIVATE;
	if (found->count > 0 && w->proxy_lookup) {
		answer_by_proxy(w, found);
	} else if (found->count > 0) {
		redirect(w, found);
	} else if (error != 0) {
		snprintf(line, sizeof(line), "The lookup at the dht servers failed: %s.\n",
			dht_strerror(error));
		answer_nobody(w, 404, line);
	} else {
		if (found->failure.kind != PEER_ERR_NONE)
			peer_error_format(&found->failure, failure);
		if (found->named > 0)
			snprintf(line, sizeof(line),
				"Machines that announced this file: %u. None of them proved that "
				"it has the file; %u are outside the networks of "
				"share.neighbours.\n%s%s",
				found->named, found->outside, failure, *failure ? ".\n" : "");
		answer_nobody(w, 404, line);
	}
	free(w);
}

/* 201 for containerd 2.1; 0 for another client. */
static unsigned long containerd_version(const char *agent)
{
	static const char name[] = "containerd/";
	char *end;

	if (!agent || strncmp(agent, name, strlen(name)) != 0)
		return 0;
	agent += strlen(name);
	unsigned long major = strtoul(agent + (*agent == 'v'), &end, 10);
	return *end == '.' ? 100 * major + strtoul(end + 1, NULL, 10) : 0;
}

/* Hashes the registry, and the path up to /blobs/ or /manifests/. */
static void name_repository(struct http_request *r, uint8_t out[static 32])
{
	const char *registry = http_query(r, "ns"), *path = http_path(r);
	const char *end = memrchr(path, '/', (size_t)(strrchr(path, '/') - path));
	struct sha256_ctx hash;

	sha256_init(&hash);
	sha256_update(&hash, strlen(registry), (const uint8_t *)registry);
	sha256_update(&hash, (size_t)(end - path), (const uint8_t *)path);
	sha256_result(&hash, out);
}

/* Gets the file from other machines, and takes ownership of w. A container client is never
 * redirected: it would send the registry's password to any provider that asks for one. */
static void ask_others(const struct routes *routes, struct wanted *w)
{
	struct addr client = http_client(w->request), local = http_local(w->request);
	struct relay_job job = {.request = w->request,
		.etag = w->etag,
		.is_manifest = w->form == MANIFEST,
		.is_for_guest = w->asker.is_guest,
		.answer = answer_relayed,
		.arg = w};

	memcpy(job.sha256, w->hash, sizeof(job.sha256));
	memcpy(job.repository, w->repository, sizeof(job.repository));
	const char *range = http_header(w->request, "Range");
	if (range && strncmp(range, "bytes=", strlen("bytes=")) == 0)
		job.first = strtoull(range + strlen("bytes="), NULL, 10);
	unsigned long version = containerd_version(http_header(w->request, "User-Agent"));
	job.is_patient = version > 0 && version < 203;
	/* After a 206 it may ask for each chunk apart, and each relay loads the whole file. */
	if (w->is_container && version >= 201)
		http_ignore_range(w->request);
	/* A provider sees only this machine's address. So a request from another machine is marked
	 * as such; otherwise it would bypass the provider's allowed networks (share.to). Requests
	 * from local containers are not marked: they would reach the provider from this machine's
	 * address anyway. */
	job.client = client.ip;
	job.is_for_another = w->is_container && !routes_is_own(&client, &local) &&
	                     !neighbours_is_guest(&client.ip);
	/* Another machine is still redirected: it must prove to the provider that it has the key.
	 */
	if (!w->is_container && routes->must_relay && routes_is_own(&client, &local)) {
		w->throttle = NULL;
		w->zone = NULL;
		w->proxy_lookup = routes->lookup;
		w->proxy_bytes = &routes->counts->relayed_bytes;
	}
	if (w->is_container)
		relay_start(routes->relays, &job);
	else
		lookup_ask(routes->lookup, job.sha256, w->asker.is_guest, answer_found, w);
}

/* Serves a request with a Dht-Line header, from the next machine of a line, and takes ownership of
 * fd. Returns false, and leaves fd open, if it is to be handled as an ordinary request. */
static bool answer_member(const struct wanted *w, int fd)
{
	const char *header = http_header(w->request, LINE_HEADER);
	struct http_stream stream;
	struct line_claim claim;
	uint64_t total;

	if (w->form != PLAIN || !header || !line_read_claim(header, &claim))
		return false;
	unsigned status = routes_read_line(&w->asker,
		(struct upload_request){w->hash, .fd = fd, .is_private = w->is_private}, &claim,
		&stream, &total);
	if (status == 200) {
		answer_file(w,
			fd < 0 || w->throttle
				? -1
				: upload_by_sendfile(&stream, http_socket(w->request)),
			total, "application/octet-stream", &stream);
	} else if (status != 0) {
		routes_line_refuse(w->request, status);
		kept_end(w->kept);
		fd_close(fd);
	}
	return status != 0;
}

struct throttle *routes_throttle(const struct routes *routes, const struct http_request *r)
{
	const struct addr client = http_client(r), local = http_local(r);

	/* What stays on this machine crosses no network. */
	if (throttle_rate(routes->throttle) == 0 || ip_equal(&client.ip, &local.ip))
		return NULL;
	return routes->throttle;
}

/* Only a fetch asks with hop=1 for one part after the other. */
static void keep_file(const struct routes *routes, struct wanted *w, int fd, uint64_t size)
{
	const struct range part = http_part(w->request, w->etag, size);
	bool has_more = part.status == 206 && part.first + part.length < size;

	if (has_more || http_header(w->request, HEAD_CONTINUES))
		w->kept = kept_begin(routes->kept,
			&(struct kept_key){w->hash, w->asker.ip, w->asker.is_guest}, fd, has_more);
}

static void answer_wanted(const struct routes *routes, struct wanted *w)
{
	const char *hop = http_query(w->request, "hop");
	char hex[HEX_LEN + 1];
	struct wanted *kept;
	bool is_head = strcmp(http_method(w->request), "HEAD") == 0;
	bool continues = http_header(w->request, HEAD_CONTINUES);

	w->asker = routes_asker(routes, w->request);
	const struct opened file = routes_open(&w->asker, w->hash,
		(is_head && routes->has_key ? ROUTES_JUDGE : 0) |
			(continues ? ROUTES_CONTINUES : 0));
	const int fd = file.fd;
	const uint64_t size = file.size;
	w->is_private = file.is_private;
	hex_encode(w->hash, 32, hex);
	snprintf(w->etag, sizeof(w->etag), "\"sha256:%s\"", hex);
	if (!is_head && !continues)
		w->counts = routes->counts;
	w->throttle = routes_throttle(routes, w->request);
	w->has_table = fd >= 0 && size >= PIECES_FILE_MIN && !w->is_container && is_head &&
	               folders_has_table(routes->folders, w->hash);
	w->offers_bulk = !w->is_container && hop;
	w->offers_coding = w->offers_bulk && routes->coders;
	w->zone = is_head ? routes->zone : NULL;
	if (fd >= 0 && w->offers_bulk)
		keep_file(routes, w, fd, size);
	if (answer_member(w, fd))
		return;
	if (fd >= 0) {
		answer_file(w, fd, size,
			w->form == MANIFEST ? manifest_type(fd, size) : "application/octet-stream",
			NULL);
	} else if (hop && strcmp(hop, "1") == 0) {
		answer_nobody(w, 404, "This machine does not share this file.\n");
	} else if (!(kept = malloc(sizeof(*kept)))) {
		answer_nobody(w, 503, "Out of memory.\n");
	} else {
		*kept = *w;
		ask_others(routes, kept);
	}
}

void routes_sha256(const struct routes *routes, struct http_request *r, const char *rest)
{
	struct wanted w = {.request = r};
	const char *as = http_query(r, "as"), *behalf = http_query(r, "for");
	struct addr client = {}, local = http_local(r);

	if (!routes_read_hash(rest, w.hash)) {
		routes_text(r, 400, "This is not a SHA-256. Give 64 hexadecimal digits.\n");
		return;
	}
	w.is_admitted = behalf && ip_parse(behalf, &client.ip) == 0 &&
	                routes_admit(routes, &client, &local);
	if (behalf && !w.is_admitted) {
		routes_text(r, 403, "The address in for= is in no network of share.to.\n");
		return;
	}
	if (as && strcmp(as, "manifest") == 0)
		w.form = MANIFEST;
	answer_wanted(routes, &w);
}

/* Splits NAME/blobs/sha256:HASH or NAME/manifests/sha256:HASH. */
static bool read_v2(const char *rest, struct wanted *w)
{
	static const char *const kinds[] = {[BLOB] = "/blobs/sha256:", "/manifests/sha256:"};

	for (int form = BLOB; form <= MANIFEST; form++) {
		const char *at = strstr(rest, kinds[form]);
		if (at && at > rest && routes_read_hash(at + strlen(kinds[form]), w->hash)) {
			w->form = (enum form)form;
			return true;
		}
	}
	return false;
}

/* Another machine's containerd may ask too, and may have another version. */
static void note_containerd(struct checkup *checkup, struct http_request *r)
{
	const struct addr client = http_client(r), local = http_local(r);
	unsigned long major = containerd_version(http_header(r, "User-Agent")) / 100;

	if (major != 0 && routes_is_own(&client, &local))
		checkup->containerd_major = (unsigned)major;
	if (checkup->audit)
		audit_asked(checkup->audit);
}

/* Handles the container registry API. A request for a tag gets 404, because only the registry knows
 * what the tag points to. So does a request without the query parameter "ns": such clients expect a
 * whole image from one source, which dht share cannot promise. */
void routes_v2(const struct routes *routes, struct http_request *r, const char *rest)
{
	struct wanted w = {.request = r, .form = MANIFEST, .is_container = true};

	w.checkup = http_query(r, "ns") ? routes->checkup : NULL;
	if (w.checkup)
		note_containerd(w.checkup, r);
	if (!*rest) {
		routes_answer(r, 200, "application/json", "{}");
	} else if (http_query(r, "ns") && read_v2(rest, &w)) {
		name_repository(r, w.repository);
		if (w.form == MANIFEST)
			relays_begin_pull(routes->relays, w.repository);
		answer_wanted(routes, &w);
	} else {
		answer_nobody(&w, 404, "");
	}
}

/* The endpoint for a file's table of pieces (folder/piece_table.h). */
void routes_pieces(const struct routes *routes, struct http_request *r, const char *rest)
{
	uint8_t sha256[32];
	size_t len = 0;
	const struct asker asker = routes_asker(routes, r);
	/* A table outlives its file, but only a machine with the file may speak for it. */
	const struct opened file = routes_read_hash(rest, sha256) ? routes_open(&asker, sha256, 0)
	                                                          : (struct opened){.fd = -1};
	uint8_t *table = file.fd >= 0 ? folders_table(routes->folders, sha256, &len) : NULL;

	if (table)
		http_answer(r, &(struct http_answer){.status = 200,
				       .type = "application/octet-stream",
				       .body = table,
				       .length = len});
	else if (file.is_private)
		routes_refuse_private(r);
	else
		routes_text(r, 404, "This machine has no table of pieces for this file.\n");
	free(table);
	fd_close(file.fd);
}
