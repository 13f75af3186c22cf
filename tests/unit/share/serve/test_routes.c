/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks a server with these routes. The folders and the lookups are stand-ins. */
#include "share/serve/routes.h"

#include <errno.h>
#include <semaphore.h>
#include <string.h>
#include <sys/mman.h>

#include "folder/folders.h"
#include "share/peers/lookup.h"
#include "share/serve/metrics.h"
#include "share/serve/proxy.h"
#include "share/serve/checkup.h"
#include "share/serve/relay.h"
#include "share/serve/silence.h"
#include "sys/clock.h"

#include "../../common/http/ask.h"

/* Hashes of a file and of a manifest that are here, of one that others have, of one that nobody
 * has, and of one for which the directory does not answer. */
#define HERE     "f2a2af23a5f9c1f1bea5b8f0a2f4e3b4c4b4d4a5e6f7a8b9c0d1e2f3a4b5c6d7"
#define MANIFEST "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define AWAY     "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define NOWHERE  "cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc"
#define LATE     "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"
#define BROKEN   "dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd"

/* ---- Stand-ins ---- */

static bool is(const uint8_t hash[32], const char *hex)
{
	struct dht_hash h;

	return dht_hash_parse(hex, &h) == 0 && memcmp(h.bytes, hash, 32) == 0;
}

int folders_open_below(struct folders *, size_t, const char *)
{
	errno = ENOENT;
	return -1;
}

void folders_status(struct folders *, struct folders_status *out)
{
	*out = (struct folders_status){.settled = true};
}

bool folders_stat_top(struct folders *, size_t, struct stat *)
{
	return false;
}

bool folders_hold(struct folders *, int, unsigned)
{
	return false;
}

bool folders_has_table(const struct folders *, const uint8_t[static 32])
{
	return false;
}

uint8_t *folders_table(const struct folders *, const uint8_t[static 32], size_t *len)
{
	*len = 0;
	return NULL;
}

bool folders_has(struct folders *, const uint8_t sha256[static 32])
{
	return is(sha256, HERE) || is(sha256, MANIFEST);
}

int folders_open(struct folders *, const uint8_t sha256[static 32], uint64_t *size, unsigned)
{
	const char *text = is(sha256, HERE)       ? "here\n"
	                   : is(sha256, MANIFEST) ? "{\"manifests\": []}"
	                                          : NULL;

	errno = ENOENT;
	if (!text)
		return -1;
	*size = strlen(text);
	int fd = memfd_create("file", 0);
	dprintf(fd, "%s", text);
	lseek(fd, 0, SEEK_SET);
	return fd;
}

int folders_open_next(struct folders *f, const uint8_t sha256[static 32], uint64_t *size,
	unsigned how, struct privacy_memo *)
{
	return folders_open(f, sha256, size, how);
}

static int asked;

/* A question for LATE, which the test answers itself. */
static struct {
	sem_t there;
	lookup_done *done;
	void *arg;
} held;

void lookup_ask(struct lookup *, const uint8_t sha256[static 32], bool is_for_guest,
	lookup_done *done, void *arg)
{
	struct lookup_answer found = {.is_for_guest = is_for_guest};

	asked++;
	if (is(sha256, LATE)) {
		held.done = done;
		held.arg = arg;
		sem_post(&held.there);
		return;
	}
	if (is(sha256, AWAY)) {
		found.count = 3;
		(void)addr_parse("192.0.2.7:8480", 0, &found.providers[0]);
		(void)addr_parse("[2001:db8::8]:80", 0, &found.providers[1]);
		(void)addr_parse("192.0.2.9:8480", 0, &found.providers[2]);
	} else {
		found.named = 2;
		found.outside = 1;
		found.failure = (struct peer_error){.kind = PEER_ERR_STATUS, .code = 403};
		(void)addr_parse("192.0.2.7:8480", 0, &found.failure.provider);
	}
	done(arg, is(sha256, BROKEN) ? DHT_ERR_TIMEOUT : 0, &found);
}

static ssize_t read_away(void *, uint64_t at, void *buffer, size_t max)
{
	memcpy(buffer, &"away\n"[at], max);
	return (ssize_t)max;
}

static void close_away(void *)
{
}

void relays_begin_pull(struct relays *, const uint8_t[static 32])
{
}

void relay_start(struct relays *, const struct relay_job *job)
{
	const struct relay_file file = {
		5, job->is_manifest ? "a/manifest" : "a/blob", {read_away, close_away, NULL}};

	job->answer(job->arg, is(job->sha256, AWAY) ? &file : NULL);
}

const char *proxy_open(const struct proxy_job *, struct http_stream *stream, uint64_t *size)
{
	*stream = (struct http_stream){read_away, close_away, NULL};
	*size = 5;
	return NULL;
}

static _Atomic(uint64_t) stuck_ms;

uint64_t relays_stuck_ms(struct relays *)
{
	return stuck_ms;
}

struct relays_conf relays_conf(struct relays *)
{
	return (struct relays_conf){};
}

struct silence *relays_silence(struct relays *)
{
	static struct silence silence = {.lock = PTHREAD_MUTEX_INITIALIZER};

	return &silence;
}

int lookup_wait(struct lookup *, const struct lookup_wish *, struct lookup_answer *out)
{
	*out = (struct lookup_answer){};
	return 0;
}

void lookup_forget(struct lookup *)
{
}

void lookup_cork(struct lookup *, bool)
{
}

bool lookup_allows(struct lookup *, const struct ip *)
{
	return true;
}

void lookup_list(struct lookup *, const struct dht_hash *hash, lookup_listed *done, void *arg)
{
	struct dht_provider providers[30] = {{.port = 8000, .ttl_s = 1790}};
	struct dht_answer found = {.total = 30, .provider_count = 30, .providers = providers};

	dht_ip_parse("192.0.2.7", providers[0].ip);
	if (is(hash->bytes, BROKEN))
		done(arg, DHT_ERR_TIMEOUT, NULL);
	else if (is(hash->bytes, NOWHERE))
		done(arg, 0, &(struct dht_answer){});
	else
		done(arg, 0, &found);
}

static struct put {
	bool withdraw;
	size_t count;
	uint16_t port;
	uint32_t ttl_s;
	bool own; /* for the address that the directory sees */
} last;

void lookup_put(struct lookup *, bool withdraw, const struct dht_hash *, size_t count,
	const struct dht_put_options *options, lookup_put_done *done, void *arg)
{
	const uint8_t statuses[] = {DHT_STORED, DHT_REFUSED, DHT_NO_ANSWER};

	last = (struct put){withdraw, count, options->port, options->ttl_s, !options->ip};
	done(arg, 0, statuses, count);
}

int lookup_put_one(
	struct lookup *, bool, const struct dht_hash *, const struct dht_put_options *, bool)
{
	fail_msg("no request of these tests makes dht share announce a hash of its own");
	return 0;
}

struct addr lookup_address(const struct dht_provider *p)
{
	struct addr at = {.port = p->port};

	memcpy(at.ip.b, p->ip, sizeof(at.ip.b));
	return at;
}

/* ---- Around each test ---- */

static struct http_server *server;
static struct addr at;
static struct checkup checkup;
static struct routes routes;

static int start(void **)
{
	static int something;
	static struct metrics_counts counts;
	struct http_conf conf = {
		.listen = &at, .listen_count = 1, .handle = routes_handle, .arg = &routes};
	char reason[HTTP_REASON];

	routes.counts = &counts;
	routes.folders = (struct folders *)(void *)&something;
	routes.lookup = (struct lookup *)(void *)&something;
	routes.relays = (struct relays *)(void *)&something;
	checkup.relays = routes.relays;
	routes.checkup = &checkup;
	assert_int_equal(addr_parse("127.88.3.1:0", 0, &at), 0);
	assert_int_equal(http_start(&server, &conf, reason), 0);
	at = http_address(server, 0);
	return 0;
}

static int stop(void **)
{
	http_stop(server);
	return 0;
}

static const char *get(const char *path)
{
	char lines[500];

	snprintf(lines, sizeof(lines), "GET %s HTTP/1.1\r\n", path);
	return ask_from(&at, NULL, lines, "");
}

/* ---- /sha256/ ---- */

static void a_file_from_here(void **)
{
	assert_string_equal(get("/sha256/" HERE), "here\n");
	has("HTTP/1.1 200 OK\r\n");
	has("ETag: \"sha256:" HERE "\"\r\n");
	has("Content-Length: 5\r\n");
	has("Content-Type: application/octet-stream\r\n");
	has("Cache-Control: no-transform\r\n");
	has("Digest: SHA-256=8qKvI6X5wfG+pbjwovTjtMS01KXm96i5wNHi86S1xtc=\r\n");
	assert_string_equal(get("/sha256/F2A2AF23A5F9C1F1BEA5B8F0A2F4E3B4"
				"C4B4D4A5E6F7A8B9C0D1E2F3A4B5C6D7"),
		"here\n");
	assert_string_equal(
		get("/sha256/1my6nnjg7qniq2wsixz6lpab9i5lwgsa5w5qlnzg3hgrllisz8pj"), "here\n");
	assert_string_equal(get("//sha256-8qKvI6X5wfG+pbjwovTjtMS01KXm96i5wNHi86S1xtc="), "here\n");
}

static void the_spellings_of_nixpkgs(void **)
{
#define BASE64 "8qKvI6X5wfG+pbjwovTjtMS01KXm96i5wNHi86S1xtc="
	static const char *const paths[] = {"/sha256/sha256-" BASE64, "/sha256/" BASE64,
		"/sha256/sha256:" HERE, "//sha256:" HERE, "//sha256/" HERE, "///sha256-" BASE64,
		"//sha256/sha256-" BASE64,
		"//sha256:1my6nnjg7qniq2wsixz6lpab9i5lwgsa5w5qlnzg3hgrllisz8pj"};

	for (size_t i = 0; i < countof(paths); i++)
		assert_string_equal(get(paths[i]), "here\n");
	/* Base64 may begin with a slash. */
	get("/sha256//6KvI6X5wfG+pbjwovTjtMS01KXm96i5wNHi86S1xtc=?hop=1");
	has("This machine does not share this file.");
	ask_from(&at, NULL, "POST //sha256:" HERE " HTTP/1.1\r\n", "");
	has("HTTP/1.1 405 ");
}

static void a_file_from_elsewhere(void **)
{
	assert_string_equal(get("/sha256/" AWAY), "");
	has("HTTP/1.1 307 ");
	has("Location: http://192.0.2.7:8480/sha256/" AWAY "?hop=1\r\n");
	has("Link: <http://[2001:db8::8]:80/sha256/" AWAY "?hop=1>; rel=duplicate; pri=2\r\n");
	has("Link: <http://192.0.2.9:8480/sha256/" AWAY "?hop=1>; rel=duplicate; pri=3\r\n");
	has("Digest: SHA-256=u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7s=\r\n");
	has("Cache-Control: no-store\r\n");
	has("Content-Length: 0\r\n");

	asked = 0;
	get("/sha256/" AWAY "?hop=1");
	has("HTTP/1.1 404 ");
	assert_int_equal(asked, 0);
	assert_string_equal(get("/sha256/" HERE "?hop=1"), "here\n");
}

static void with_a_share_key_local_programs_are_not_redirected(void **)
{
	routes.must_relay = true;
	assert_string_equal(get("/sha256/" AWAY), "away\n");
	has("Digest: SHA-256=u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7u7s=\r\n");
	has_not("192.0.2.");
	assert_int_equal(routes.counts->requests[METRICS_RELAYED], 1);
	assert_non_null(strstr(get("/sha256/" NOWHERE), "announced this file: 2."));
	routes.must_relay = false;
}

static void a_file_from_nowhere(void **)
{
	assert_non_null(strstr(get("/sha256/" NOWHERE), "announced this file: 2."));
	has("192.0.2.7:8480 answered 403.\n");
	has("HTTP/1.1 404 ");
	assert_string_equal(get("/sha256/" BROKEN),
		"The lookup at the dht servers failed: no answer in time.\n");
	has("HTTP/1.1 404 ");
}

static void odd_paths(void **)
{
	static const char *const none[] = {"/", "/sha256", "/sha1/" HERE, "/etc/passwd",
		"//etc/passwd", "//sha256-", "//sha256-" HERE "0",
		"//sha512-8qKvI6X5wfG+pbjwovTjtMS01KXm96i5wNHi86S1xtc=", "/../../etc/passwd",
		"/v1/", "/v1/announcement", "/SHA256/" HERE, "/v2"};
	static const char *const bad[] = {"/sha256/", "/sha256/../../../etc/passwd",
		"/sha256/%2e%2e%2fetc%2fpasswd", "/sha256/" HERE "0", "/sha256/" HERE "/",
		"/sha256/" HERE "/../x", "/sha256/x@sha256:" HERE, "/sha256/%00" HERE,
		"/sha256/./" HERE, "/sha256/zz" HERE, "/sha256/<script>alert(1)</script>"};

	for (size_t i = 0; i < countof(none); i++) {
		get(none[i]);
		has("HTTP/1.1 404 ");
	}
	for (size_t i = 0; i < countof(bad); i++) {
		get(bad[i]);
		has("HTTP/1.1 400 ");
		has_not("script");
	}
	assert_string_equal(get("/sha%32%356/%66"
				"2a2af23a5f9c1f1bea5b8f0a2f4e3b4"
				"c4b4d4a5e6f7a8b9c0d1e2f3a4b5c6d7"),
		"here\n");
}

static void methods(void **)
{
	assert_string_equal(ask_from(&at, NULL, "HEAD /sha256/" HERE " HTTP/1.1\r\n", ""), "");
	has("Content-Length: 5\r\n");
	ask_from(&at, NULL, "POST /sha256/" HERE " HTTP/1.1\r\n", "x");
	has("HTTP/1.1 405 ");
	has("Allow: GET, HEAD\r\n");
	ask_from(&at, NULL, "DELETE /v1/announce HTTP/1.1\r\n", "");
	has("HTTP/1.1 405 ");
	has("Allow: POST\r\n");
	ask_from(&at, NULL, "GE /sha256/" HERE " HTTP/1.1\r\n", "");
	has("HTTP/1.1 405 ");
}

/* ---- /v2/ ---- */

static void containers(void **)
{
	assert_string_equal(get("/v2/"), "{}");
	has("HTTP/1.1 200 OK\r\n");
	assert_string_equal(get("/v2/a/b/blobs/sha256:" HERE "?ns=docker.io"), "here\n");
	has("Content-Type: application/octet-stream\r\n");
	get("/v2/a/manifests/sha256:" MANIFEST "?ns=docker.io");
	has("Content-Type: application/vnd.oci.image.index.v1+json\r\n");
	get("/sha256/" MANIFEST "?hop=1&as=manifest");
	has("Content-Type: application/vnd.oci.image.index.v1+json\r\n");
}

static void containers_are_never_redirected(void **)
{
	assert_string_equal(get("/v2/a/blobs/sha256:" AWAY "?ns=docker.io"), "away\n");
	has("HTTP/1.1 200 OK\r\n");
	has("Content-Type: a/blob\r\n");
	has("Docker-Content-Digest: sha256:" AWAY "\r\n");
	has("ETag: \"sha256:" AWAY "\"\r\n");
	assert_string_equal(get("/v2/a/manifests/sha256:" AWAY "?ns=docker.io"), "away\n");
	has("Content-Type: a/manifest\r\n");
	get("/v2/a/blobs/sha256:" AWAY "?ns=docker.io&hop=1");
	has("HTTP/1.1 404 ");
}

/* Clients go on to the registry after a 404, and some only after that. */
static void containers_get_404(void **)
{
	static const char *const none[] = {"/v2/a/manifests/latest?ns=docker.io",
		"/v2/a/manifests/sha256:" HERE, "/v2/a/blobs/sha256:" HERE "?x=1",
		"/v2/a/blobs/sha512:" HERE "?ns=x", "/v2/blobs/sha256:" HERE "?ns=x",
		"/v2/a/tags/list?ns=x", "/v2/_catalog", "/v2/a/manifests/sha256:" NOWHERE "?ns=x",
		"/v2/a/manifests/sha256:" BROKEN "?ns=x"};

	for (size_t i = 0; i < countof(none); i++) {
		assert_string_equal(get(none[i]), "{\"errors\":[{\"code\":\"MANIFEST_UNKNOWN\","
						  "\"message\":\"nobody has it\"}]}\n");
		has("HTTP/1.1 404 ");
		has("Content-Type: application/json\r\n");
	}
	get("/v2/a/blobs/sha256:" NOWHERE "?ns=x");
	has("HTTP/1.1 404 ");
	has("BLOB_UNKNOWN");
}

/* ---- /v1/ ---- */

static void providers(void **)
{
	assert_string_equal(get("/v1/providers/" AWAY "?max=1"),
		"{\"hash\":\"" AWAY "\",\"total\":30,\"providers\":"
		"[{\"ip\":\"192.0.2.7\",\"address\":\"192.0.2.7\",\"port\":8000,\"ttlSeconds\":"
		"1790}]}");
	has("Content-Type: application/json\r\n");
	assert_string_equal(get("/v1/providers/" NOWHERE),
		"{\"hash\":\"" NOWHERE "\",\"total\":0,\"providers\":[]}");
	get("/v1/providers/" BROKEN);
	has("HTTP/1.1 503 ");
	has("{\"error\":{\"code\":\"noAnswer\",");
	static const char *const bad[] = {"/v1/providers/", "/v1/providers/x",
		"/v1/providers/" AWAY "?max=0", "/v1/providers/" AWAY "?max=-1",
		"/v1/providers/" AWAY "?max=1001", "/v1/providers/" AWAY "?max=5x"};
	for (size_t i = 0; i < countof(bad); i++) {
		get(bad[i]);
		has("HTTP/1.1 400 ");
		has("{\"error\":{\"code\":\"malformed\",");
	}
}

#define JSON "Content-Type: application/json\r\n"
#define PUT  "POST /v1/announce HTTP/1.1\r\n" JSON

static void announce(void **)
{
	assert_string_equal(ask_from(&at, NULL, PUT,
				    "{\"hashes\":[\"" HERE "\",\"sha256:" AWAY
				    "\",\"00\"],\"port\":80,\"ttlSeconds\":9}"),
		"{\"results\":[\"stored\",\"refused\",\"noAnswer\"]}");
	assert_false(last.withdraw);
	assert_int_equal(last.count, 3);
	assert_int_equal(last.port, 80);
	assert_int_equal(last.ttl_s, 9);
	assert_true(last.own);
	assert_string_equal(ask_from(&at, NULL, "POST /v1/withdraw HTTP/1.1\r\n" JSON,
				    "{\"hashes\":[\"" HERE "\"],\"port\":80}"),
		"{\"results\":[\"withdrawn\"]}");
	assert_true(last.withdraw);
}

static void announce_nothing(void **)
{
	static const char *const bad[] = {"", "x", "[]", "{}", "{\"hashes\":[],\"port\":80}",
		"{\"hashes\":[\"" HERE "\"]}", "{\"hashes\":\"" HERE "\",\"port\":80}",
		"{\"hashes\":[\"x\"],\"port\":80}", "{\"hashes\":[5],\"port\":80}",
		"{\"hashes\":[\"" HERE "\"],\"port\":0}",
		"{\"hashes\":[\"" HERE "\"],\"port\":65536}",
		"{\"hashes\":[\"" HERE "\"],\"port\":80,\"ttlSeconds\":-1}",
		"{\"hashes\":[\"" HERE "\"],\"port\":80,\"ttlSeconds\":4294967296}",
		"{\"hashes\":[\"" HERE "\"],\"port\":80}}"};

	last.count = 0;
	for (size_t i = 0; i < countof(bad); i++) {
		ask_from(&at, NULL, PUT, bad[i]);
		has("HTTP/1.1 400 ");
	}
	assert_int_equal(last.count, 0);
}

static void a_body_is_honoured_or_its_fault_is_named(void **)
{
#define WITH(members) "{\"hashes\":[\"" HERE "\"],\"port\":80," members "}"
	static const char *const cases[][3] = {
		{WITH("\"comment\":1"), " 200 ", "stored"},
		{WITH("\"ttl\":60"), " 400 ", "\\\"ttl\\\": did you mean \\\"ttlSeconds"},
		{WITH("\"TTL\xc3\xa4\":60"), " 400 ", "ttlSeconds"},
		{WITH("\"address\":\"192.0.2.7\""), " 400 ", "did you mean \\\"ip"},
		{WITH("\"ip\":\"192.0.2.7\""), " 403 ", "that the request comes from"},
		{WITH("\"ip\":7"), " 400 ", "an IP address"},
		{WITH("\"ttlSeconds\":\"1m\""), " 400 ", "ttlSeconds\\\" has to be a whole"},
		{WITH("\"port\":81"), " 400 ", "a field twice"},
		{"{\"hashes\":[\"00\",\"x\"],\"port\":80}", " 400 ", "hashes[1] is not a hash"},
		{"{\"hashes\":[\"00\"]}", " 400 ", "port\\\" has to be"},
		{"{\n\xff", " 400 ", "not valid JSON, at line 2"},
		{WITH("\"ip\":\"127.0.0.1\""), " 200 ", "stored"},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		ask_from(&at, NULL, PUT, cases[i][0]);
		has(cases[i][1]);
		has(cases[i][2]);
	}
	assert_false(last.own);
}

/* The JSON library reads 2048 levels, all on the stack of the connection's thread. */
static void deeply_nested(void **)
{
	static char body[60001];

	memset(body, '[', sizeof(body) - 1);
	ask_from(&at, NULL, PUT, body);
	has("HTTP/1.1 400 ");
	for (size_t i = 0; i < sizeof(body) - 1; i += 5)
		memcpy(body + i, "{\"\":[", 5);
	ask_from(&at, NULL, PUT, body);
	has("HTTP/1.1 400 ");
}

/* What a web page of another site can make a browser send. */
static void other_sites(void **)
{
	static const char put[] = "{\"hashes\":[\"" HERE "\"],\"port\":80}";
	struct addr port = at;

	last.count = 0;
	ask_from(&port, NULL, PUT "Origin: http://example.org\r\n", put);
	has("HTTP/1.1 403 ");
	ask_from(&port, NULL, PUT "Origin: null\r\n", put);
	has("HTTP/1.1 403 ");
	ask_from(&port, NULL, "POST /v1/announce HTTP/1.1\r\nContent-Type: text/plain\r\n", put);
	has("HTTP/1.1 415 ");
	ask_from(&port, NULL, PUT "Host: example.org\r\n", put);
	has_not("HTTP/1.1 200 ");
	assert_int_equal(last.count, 0);

	int fd = ask_connect(&port, NULL);
	dprintf(fd, "GET /sha256/" HERE " HTTP/1.1\r\nHost: example.org:8480\r\n"
		    "Connection: close\r\n\r\n");
	ask_read(fd);
	has("HTTP/1.1 403 ");
	ask_from(
		&port, NULL, "GET /sha256/" HERE " HTTP/1.1\r\nOrigin: http://example.org\r\n", "");
	has("HTTP/1.1 403 ");
	get("/sha256/" HERE);
	has_not("Access-Control-");
}

/* A lookup ends when the server has stopped, and all of the request has gone. */
static void an_answer_after_the_end(void **)
{
	int fd = ask_connect(&at, NULL);

	sem_init(&held.there, 0, 0);
	dprintf(fd, "GET /sha256/" LATE " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
	sem_wait(&held.there);
	http_stop(server);
	server = NULL;
	held.done(held.arg, DHT_ERR_CANCELLED, &(struct lookup_answer){});
	assert_int_equal(ask_read(fd), 0);
	sem_destroy(&held.there);
}

static void health(void **)
{
	checkup.beat_ms = clock_ms();
	assert_string_equal(get("/v1/health"), "ok\n");
	stuck_ms = CHECKUP_STUCK_MS;
	assert_string_equal(get("/v1/health"), "A relay is stuck.\n");
	has("HTTP/1.1 503 ");
	checkup.beat_ms -= CHECKUP_STUCK_MS;
	assert_string_equal(get("/v1/health"), "The main thread is stuck.\n");
	has("HTTP/1.1 503 ");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_file_from_here),
		cmocka_unit_test(a_file_from_elsewhere),
		cmocka_unit_test(with_a_share_key_local_programs_are_not_redirected),
		cmocka_unit_test(a_file_from_nowhere),
		cmocka_unit_test(odd_paths),
		cmocka_unit_test(methods),
		cmocka_unit_test(health),
		cmocka_unit_test(containers),
		cmocka_unit_test(containers_get_404),
		cmocka_unit_test(containers_are_never_redirected),
		cmocka_unit_test(providers),
		cmocka_unit_test(announce),
		cmocka_unit_test(announce_nothing),
		cmocka_unit_test(a_body_is_honoured_or_its_fault_is_named),
		cmocka_unit_test(the_spellings_of_nixpkgs),
		cmocka_unit_test(deeply_nested),
		cmocka_unit_test(other_sites),
		cmocka_unit_test(an_answer_after_the_end),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
