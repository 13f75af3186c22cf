/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks a server that answers by proxy, from providers with faults. Lookups are a stand-in. */
#include "share/serve/proxy.h"

#include <curl/curl.h>
#include <stdatomic.h>

#include "base/hex.h"
#include "folder/piece_table.h"

#include "../../common/http/ask.h"

#define SMALL 900000 /* several blocks */
#define LARGE (PROXY_WHOLE_MAX + PIECE_MIN)

/* The forger is a liar whose table fits his bytes. The slanderer has that table, and sends nothing.
 */
enum kind { GOOD, LIAR, QUITTER, REFUSER, BUSY, FORGER, SLANDERER, KINDS };

static char data[LARGE + 1], etag[80];
static size_t size, damaged; /* the liar sends a wrong byte at that offset */
static struct piece_table table, forged;
static uint8_t hash[32];
static struct http_server *front, *providers[KINDS];
static struct lookup_answer found;
static _Atomic(uint64_t) loaded;
static atomic_uint barred_port;
static size_t forger_quits; /* behind that offset */
static atomic_int busy_answers, open_streams;

void lookup_bar(struct lookup *, const struct peer_error *e, const uint8_t *, uint32_t)
{
	barred_port = e->provider.port;
}

bool lookup_is_barred(struct lookup *, const struct addr *provider, const uint8_t[static 32])
{
	return provider->port == barred_port;
}

static ssize_t provide(void *arg, uint64_t at, void *buffer, size_t max)
{
	enum kind kind = *(enum kind *)arg;
	size_t n = max < 7000 ? max : 7000;

	if ((kind == QUITTER && at > size / 2) || (kind == FORGER && at > forger_quits))
		return -1;
	memcpy(buffer, data + at, n);
	if ((kind == LIAR || kind == FORGER) && damaged >= at && damaged < at + n)
		((char *)buffer)[damaged - at] = '!';
	return (ssize_t)n;
}

static void close_stream(void *)
{
	open_streams--;
}

static void answer_with(struct http_request *r, uint64_t total, const struct http_stream *stream)
{
	const struct http_file file = {-1, total, etag};

	http_answer(r, &(struct http_answer){.status = 200, .file = &file, .stream = stream});
}

static void send_file(struct http_request *r, enum kind *kind)
{
	open_streams++;
	answer_with(r, size, &(struct http_stream){provide, close_stream, kind});
}

static void as_provider(void *arg, struct http_request *r)
{
	const struct http_header later = {"Retry-After", "1"};
	uint8_t bytes[PIECE_TABLE_MAX];
	enum kind kind = *(enum kind *)arg;

	if (strncmp(http_path(r), "/v1/pieces/", 11) == 0)
		http_answer(r, &(struct http_answer){.status = 200,
				       .body = bytes,
				       .length = piece_table_encode(
					       kind >= FORGER ? &forged : &table, bytes)});
	else if (kind == BUSY && busy_answers-- > 0)
		http_answer(r,
			&(struct http_answer){.status = 503, .headers = &later, .header_count = 1});
	else if (kind == REFUSER || kind == SLANDERER || http_header(r, "Authorization"))
		http_answer(r, &(struct http_answer){.status = 404, .body = "no", .length = 2});
	else
		send_file(r, arg);
}

static void as_front(void *, struct http_request *r)
{
	const struct proxy_job job = {r, hash, etag, &found, .loaded = &loaded};
	struct http_stream stream;
	uint64_t total;

	if (!proxy_open(&job, &stream, &total))
		answer_with(r, total, &stream);
	else
		http_answer(r, &(struct http_answer){.status = 404});
}

static struct http_server *serve(void (*handle)(void *, struct http_request *), void *arg)
{
	struct addr at;
	struct http_conf conf = {.listen = &at, .listen_count = 1, .handle = handle, .arg = arg};
	struct http_server *server;
	char reason[HTTP_REASON];

	assert_int_equal(addr_parse("127.88.3.2:0", 0, &at), 0);
	assert_int_equal(http_start(&server, &conf, reason), 0);
	return server;
}

static int start(void **)
{
	static enum kind kinds[] = {GOOD, LIAR, QUITTER, REFUSER, BUSY, FORGER, SLANDERER};

	curl_global_init(CURL_GLOBAL_DEFAULT);
	for (size_t i = 0; i < KINDS; i++)
		providers[i] = serve(as_provider, &kinds[i]);
	front = serve(as_front, NULL);
	return 0;
}

static int stop(void **)
{
	http_stop(front);
	for (size_t i = 0; i < KINDS; i++)
		http_stop(providers[i]);
	curl_global_cleanup();
	return 0;
}

static void make_file(size_t bytes)
{
	static size_t made; /* each file has a hash of its own */
	char hex[65];

	size = bytes;
	made++;
	for (size_t i = 0; i < size; i++)
		data[i] = (char)('a' + (i + i / 101 * made) % 26);
	data[size] = '\0';
	piece_table_init(&table);
	piece_table_add(&table, data, size);
	sha256_result(&table.hash, hash);
	hex_encode(hash, sizeof(hash), hex);
	snprintf(etag, sizeof(etag), "\"sha256:%s\"", hex);
	damaged = 0;
	char right = data[0];
	data[0] = '!';
	piece_table_init(&forged);
	piece_table_add(&forged, data, size);
	data[0] = right;
	forger_quits = size;
}

static void offer(enum kind first, enum kind second)
{
	found = (struct lookup_answer){.count = 2,
		.providers = {http_address(providers[first], 0),
			http_address(providers[second], 0)},
		.sizes = {size, size}};
	loaded = 0;
	barred_port = 0;
}

/* A provider that the proxy has left goes on reading the file for a moment. */
static const char *ask(const char *lines)
{
	const struct addr at = http_address(front, 0);
	const char *body = ask_from(&at, NULL, lines, "");

	WAIT_UNTIL(open_streams == 0);
	return body;
}

#define GET "GET / HTTP/1.1\r\nAuthorization: secret\r\n"

static void only_what_is_wanted_is_loaded(void **)
{
	make_file(SMALL);
	offer(GOOD, GOOD);
	assert_string_equal(ask("HEAD / HTTP/1.1\r\n"), "");
	has("Content-Length: 900000\r\n");
	ask(GET "Range: bytes=900000-\r\n");
	has("HTTP/1.1 416 ");
	assert_int_equal(loaded, 0);
	assert_string_equal(ask(GET "Range: bytes=-10\r\n"), data + size - 10);
	assert_memory_equal(ask(GET "Range: bytes=0-4\r\n"), "abcde", 6);
	assert_int_equal(loaded, 15);
	assert_string_equal(ask(GET), data);
	assert_int_equal(loaded, 15 + size);
}

static void the_next_provider_resumes(void **)
{
	make_file(SMALL);
	offer(QUITTER, GOOD);
	assert_string_equal(ask(GET), data);
	assert_int_equal(loaded, size);
	offer(REFUSER, GOOD);
	assert_string_equal(ask(GET "Range: bytes=7-\r\n"), data + 7);
	offer(QUITTER, REFUSER);
	assert_in_range(strlen(ask(GET)), 0, size - 1);
}

static void a_busy_provider_is_awaited(void **)
{
	make_file(SMALL);
	offer(BUSY, REFUSER);
	busy_answers = 3;
	assert_string_equal(ask(GET), data);
}

static void wrong_bytes_never_make_a_whole_file(void **)
{
	make_file(SMALL);
	offer(LIAR, GOOD);
	assert_string_equal(ask(GET "Range: bytes=0-\r\n"), data);
	offer(LIAR, REFUSER);
	assert_string_equal(ask(GET), "");
	offer(LIAR, GOOD);
	found.sizes[0] = 0;
	assert_string_equal(ask(GET), data);
	found.sizes[1] = UINT64_MAX;
	ask(GET);
	has("HTTP/1.1 404 ");
}

/* The file ends where a piece does. */
static void no_wrong_piece_is_sent(void **)
{
	make_file(LARGE);
	damaged = 3 * PIECE_MIN + 5;
	offer(LIAR, REFUSER);
	found.has_table[0] = true;
	assert_int_equal(strlen(ask(GET)), 3 * PIECE_MIN);
	offer(LIAR, GOOD);
	found.has_table[0] = true;
	assert_string_equal(ask(GET "Range: bytes=3000000-\r\n"), data + 3000000);
	assert_in_range(loaded, 3 * PIECE_MIN, 5 * PIECE_MIN);
}

static void without_a_table_nobody_resumes_behind_wrong_bytes(void **)
{
	make_file(LARGE);
	offer(LIAR, GOOD);
	assert_in_range(strlen(ask(GET)), 1, LARGE - 1);
	ask(GET "Range: bytes=4000000-\r\n");
	has("HTTP/1.1 404 ");
	assert_string_equal(ask(GET), data);
}

static void offer_tables(enum kind first, enum kind second)
{
	offer(first, second);
	found.has_table[0] = found.has_table[1] = true;
}

static void nobody_resumes_behind_pieces_of_a_false_table(void **)
{
	for (int quits = 0; quits < 2; quits++) {
		make_file(LARGE);
		forger_quits = quits ? 3 * PIECE_MIN : size;
		offer_tables(FORGER, REFUSER);
		assert_int_equal(ask(GET)[0], '!');
		offer_tables(GOOD, GOOD);
		assert_string_equal(ask(GET "Range: bytes=1000000-\r\n"), "");
		ask(GET "Range: bytes=1000000-\r\n");
		has("HTTP/1.1 404 ");
		assert_string_equal(ask(GET), data);
	}
}

static void a_false_table_is_replaced_and_bars_only_its_author(void **)
{
	make_file(LARGE);
	offer_tables(SLANDERER, GOOD);
	assert_string_equal(ask(GET), data);
	assert_int_equal(barred_port, found.providers[0].port);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_what_is_wanted_is_loaded),
		cmocka_unit_test(the_next_provider_resumes),
		cmocka_unit_test(a_busy_provider_is_awaited),
		cmocka_unit_test(wrong_bytes_never_make_a_whole_file),
		cmocka_unit_test(no_wrong_piece_is_sent),
		cmocka_unit_test(without_a_table_nobody_resumes_behind_wrong_bytes),
		cmocka_unit_test(nobody_resumes_behind_pieces_of_a_false_table),
		cmocka_unit_test(a_false_table_is_replaced_and_bars_only_its_author),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
