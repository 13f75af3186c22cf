/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "share/peers/request.h"

#include <inttypes.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/hex.h"
#include "share/peers/distance.h"
#include "share/peers/peer_tls.h"
#include "sys/clock.h"

#define CONNECT_MS    3000L
#define SLOW_PATIENCE 3   /* on a slow link, whose queue may hold seconds of data */
#define LIMITED_RATE  200 /* bytes per second from a provider that shares its limit among many */
#define URL_MAX       (ADDR_TEXT_MAX + IP_TEXT_MAX + 160)

#ifndef SO_BUF_LOCK /* headers before Linux 5.15; setsockopt() then fails */
#define SO_BUF_LOCK      (-1)
#define SOCK_RCVBUF_LOCK 0
#endif

#define SET(r, option, value) (curl_easy_setopt((r)->curl, option, value) == CURLE_OK)

const char peer_request_too_large[] = "reports a larger file size than the list has";

/* ---- The distance ---- */

static int on_socket(void *arg, curl_socket_t fd, curlsocktype)
{
	struct peer_request *r = arg;

	r->new_fd = fd + 1;
	return CURL_SOCKOPT_OK;
}

/* Notes the round trip of a new connection, once its handshake is over. */
static void measure_distance(struct peer_request *r)
{
	struct tcp_info info = {.tcpi_min_rtt = UINT32_MAX};
	socklen_t len = sizeof(info);

	if (r->new_fd == 0 || getsockopt(r->new_fd - 1, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
		info.tcpi_min_rtt == UINT32_MAX)
		return;
	distance_note(&r->ask.to.ip, info.tcpi_min_rtt / 1000);
	r->new_fd = 0;
}

/* libcurl's own timeout could not grow during the request. */
static uint64_t due_ms_of(const struct peer_request *r)
{
	if (r->ask.timeout_ms == 0)
		return CLOCK_NEVER;
	return r->begun_ms + r->ask.timeout_ms + distance_allowance_ms(&r->ask.to.ip);
}

/* ---- The response ---- */

long peer_request_status(const struct peer_request *r)
{
	long status = 0;

	curl_easy_getinfo(r->curl, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

uint64_t peer_request_length(const struct peer_request *r)
{
	curl_off_t length = -1;

	curl_easy_getinfo(r->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
	return length < 0 ? UINT64_MAX : (uint64_t)length;
}

uint64_t peer_request_trip_ms(const struct peer_request *r)
{
	curl_off_t sent_us = 0, answered_us = 0;

	curl_easy_getinfo(r->curl, CURLINFO_PRETRANSFER_TIME_T, &sent_us);
	curl_easy_getinfo(r->curl, CURLINFO_STARTTRANSFER_TIME_T, &answered_us);
	return answered_us > sent_us ? (uint64_t)(answered_us - sent_us) / 1000 : 0;
}

static bool wants_file(const struct peer_request *r)
{
	return (!r->ask.hop || r->ask.size > 0) && !r->ask.route && !r->ask.is_head;
}

static bool is_ranged(const struct peer_ask *ask)
{
	return ask->first > 0 || ask->end > 0;
}

/* Sets r->total. Returns NULL if the body can be used. A server may ignore a range, but that is
 * worth reading only for the rest of a file, or for its start. */
static const char *find_flaw(struct peer_request *r, bool is_part)
{
	const struct peer_ask *ask = &r->ask;
	uint64_t length = peer_request_length(r);
	bool is_other_range = is_part ? !r->head.has_range || r->head.first != ask->first
	                              : ask->first > 0 && ask->end > 0;

	if (r->needs_admission && !r->head.admits)
		return "did not confirm that the requesting machine may read the file";
	if (is_other_range)
		return "sent a different byte range than requested";
	if (r->head.encoded)
		return "sent the file compressed, which is not supported";
	if (length == UINT64_MAX)
		return ask->may_lack_length ? NULL : "sent no Content-Length";
	r->total = !is_part ? length : ask->end > 0 ? r->head.total : ask->first + length;
	if (ask->size_max != 0 && r->total > ask->size_max)
		return peer_request_too_large;
	if (ask->size != 0 && r->total != ask->size)
		return "reports a different file size than expected";
	return NULL;
}

static bool accept_file(struct peer_request *r)
{
	long status = peer_request_status(r);
	bool is_part = status == 206 && is_ranged(&r->ask);

	if (status != 200 && !is_part)
		return false;
	r->flaw = find_flaw(r, is_part);
	r->at = is_part ? r->ask.first : 0;
	return r->is_accepted = !r->flaw;
}

/* Gives the caller those of the bytes that are in its range. */
static enum peer_take take_range(struct peer_request *r, const char *data, size_t len)
{
	const struct peer_ask *ask = &r->ask;
	uint64_t from = r->at > ask->first ? r->at : ask->first, to = r->at + len;
	bool is_beyond = ask->end > 0 && to > ask->end;
	enum peer_take took = PEER_TAKEN;

	to = is_beyond ? ask->end : to;
	if (to > from)
		took = ask->take(ask->arg, data + (from - r->at), (size_t)(to - from));
	if (took != PEER_TAKEN)
		return took;
	r->at += len;
	return is_beyond ? PEER_STOP : PEER_TAKEN;
}

static enum peer_take take_body(const struct peer_ask *ask, const char *data, size_t len)
{
	if (!ask->body)
		return ask->take(ask->arg, data, len);
	if (len > ask->body_size - *ask->body_len)
		return PEER_STOP;
	memcpy((char *)ask->body + *ask->body_len, data, len);
	*ask->body_len += len;
	return PEER_TAKEN;
}

static int limit_left_ms(const struct peer_pool *pool)
{
	return pool->limit && pool->limit->rate ? clock_left_ms(ratelimit_due_ms(pool->limit)) : 0;
}

static size_t on_body(char *data, size_t, size_t len, void *arg)
{
	struct peer_request *r = arg;
	enum peer_take took = PEER_NO_ROOM;

	if (wants_file(r) && !r->is_accepted && !accept_file(r))
		return 0;
	if (!r->is_resting && limit_left_ms(r->pool) == 0)
		took = r->is_accepted ? take_range(r, data, len) : take_body(&r->ask, data, len);
	r->is_paused = took == PEER_NO_ROOM;
	if (r->is_paused)
		return CURL_WRITEFUNC_PAUSE;
	r->got_bytes += len;
	r->pool->got_bytes += len;
	if (r->pool->transferred)
		*r->pool->transferred += len;
	if (r->pool->limit && r->pool->limit->rate)
		ratelimit_pay(r->pool->limit, len, clock_ms());
	return took == PEER_TAKEN ? len : 0;
}

static size_t on_header(char *line, size_t, size_t len, void *arg)
{
	struct peer_request *r = arg;

	measure_distance(r);
	if (r->is_uploading)
		r->waited_ms = 0;
	r->is_uploading = false;
	head_add(&r->head, r->sha256, line, len);
	return len;
}

static struct peer_error classify_result(const struct peer_request *r)
{
	const struct addr *to = &r->ask.to;
	long error = 0;

	switch (r->result) {
	case CURLE_OK: return (struct peer_error){*to, PEER_ERR_UNPROVED, 0};
	case CURLE_OPERATION_TIMEDOUT: return (struct peer_error){*to, PEER_ERR_SILENT, 0};
	case CURLE_COULDNT_CONNECT:
		curl_easy_getinfo(r->curl, CURLINFO_OS_ERRNO, &error);
		return (struct peer_error){*to, PEER_ERR_UNREACHABLE, (int)error};
	case CURLE_SSL_CONNECT_ERROR:
	case CURLE_PEER_FAILED_VERIFICATION:
		return (struct peer_error){*to, PEER_ERR_REFUSED, PEER_NO_HANDSHAKE};
	case CURLE_GOT_NOTHING:
	case CURLE_SEND_ERROR:
	case CURLE_RECV_ERROR: return (struct peer_error){*to, PEER_ERR_REFUSED, 0};
	default: return (struct peer_error){*to, PEER_ERR_GARBLED, 0};
	}
}

struct peer_error peer_request_error(const struct peer_request *r)
{
	const struct addr *to = &r->ask.to;
	long status = peer_request_status(r);

	if (r->flaw)
		return (struct peer_error){*to, PEER_ERR_NONE, 0};
	if (r->is_accepted)
		return (struct peer_error){*to, PEER_ERR_STOPPED, 0};
	if (r->pass > PASS_READY && status == 0)
		return (struct peer_error){*to, PEER_ERR_NO_PASS, (int)r->pass};
	if (status == 403 && r->head.is_private)
		return (struct peer_error){*to, PEER_ERR_PRIVATE, (int)r->pass};
	if ((status == 429 || status == 503) && r->head.retry_after)
		return (struct peer_error){*to, PEER_ERR_FULL, 0};
	if (status == 429 || status == 503)
		return (struct peer_error){*to, PEER_ERR_REFUSED, (int)status};
	if (status != 0 && status != 200 && !(status == 206 && is_ranged(&r->ask)))
		return (struct peer_error){*to, PEER_ERR_STATUS, (int)status};
	return classify_result(r);
}

/* ---- Starting and ending ---- */

static bool allow_only(struct peer_request *r, bool is_tls)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return SET(r, CURLOPT_PROTOCOLS_STR, is_tls ? "https" : "http");
#else
	return SET(r, CURLOPT_PROTOCOLS, (long)(is_tls ? CURLPROTO_HTTPS : CURLPROTO_HTTP));
#endif
}

static curl_socket_t open_no_socket(void *, curlsocktype, struct curl_sockaddr *)
{
	return CURL_SOCKET_BAD;
}

/* libcurl cannot share connections among threads, and a child must not use its parent's. */
static CURLSH *shared_connections(void)
{
	static thread_local CURLSH *share;
	static thread_local pid_t owner;

	if (owner != getpid() && (share = curl_share_init()))
		curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
	owner = getpid();
	return share;
}

static bool aim_at_machine(struct peer_request *r, const struct peer_ask *ask)
{
	char at[ADDR_TEXT_MAX], hash[65], client[IP_TEXT_MAX] = "", url[URL_MAX];

	r->pass = peer_tls_state();
	bool is_tls = r->pass != PASS_PLAIN;
	long connect_ms = CONNECT_MS * (long)r->patience + distance_allowance_ms(&ask->to.ip);
	addr_format(&ask->to, at);
	hex_encode(r->sha256, 32, hash);
	if (ask->client)
		ip_format(ask->client, client);
	int len = snprintf(url, sizeof(url), "%s://%s", is_tls ? "https" : "http", at);
	if (!ask->sha256)
		snprintf(url + len, sizeof(url) - (size_t)len, "/v1/%s", ask->route);
	else if (ask->route)
		snprintf(url + len, sizeof(url) - (size_t)len, "/v1/%s/%s", ask->route, hash);
	else
		snprintf(url + len, sizeof(url) - (size_t)len, "/sha256/%s?hop=1%s%s", hash,
			ask->client ? "&for=" : "", client);
	if (r->pass > PASS_READY && !SET(r, CURLOPT_OPENSOCKETFUNCTION, open_no_socket))
		return false;
	return allow_only(r, is_tls) && (!is_tls || peer_tls_prepare(r->curl)) &&
	       SET(r, CURLOPT_URL, url) && SET(r, CURLOPT_PROXY, "") &&
	       SET(r, CURLOPT_SOCKOPTFUNCTION, on_socket) && SET(r, CURLOPT_SOCKOPTDATA, r) &&
	       (ask->timeout_ms != 0 || SET(r, CURLOPT_CONNECTTIMEOUT_MS, connect_ms));
}

static bool add_header(struct peer_request *r, const char *line)
{
	struct curl_slist *longer = curl_slist_append(r->headers, line);

	r->headers = longer ? longer : r->headers;
	return longer != NULL;
}

static bool set_headers(struct peer_request *r, const struct peer_ask *ask)
{
	const struct origin_hop *hop = ask->hop;
	const struct curl_slist *given = hop && !hop->has_left ? hop->origin->headers : NULL;
	char link[48];

	snprintf(link, sizeof(link), HEAD_LINK ": %" PRIu64, ask->link);
	if (ask->link != 0 && !add_header(r, link))
		return false;
	for (; given; given = given->next)
		if (!add_header(r, given->data))
			return false;
	return (!ask->header || add_header(r, ask->header)) &&
	       SET(r, CURLOPT_HTTPHEADER, r->headers);
}

static bool set_range(struct peer_request *r)
{
	char range[48];
	int len = snprintf(range, sizeof(range), "%" PRIu64 "-", r->ask.first);

	if (r->ask.end > 0)
		snprintf(range + len, sizeof(range) - (size_t)len, "%" PRIu64, r->ask.end - 1);
	return SET(r, CURLOPT_RANGE, range);
}

static bool prepare(
	struct peer_request *r, const struct peer_pool *pool, const struct peer_ask *ask)
{
	size_t buffer = ask->is_bulky ? PEER_BUFFER : CURL_MAX_WRITE_SIZE;

	if (pool->limit)
		buffer = ratelimit_chunk(pool->limit, buffer);
	if (ask->hop ? !origin_hop_aim(ask->hop, r->curl) : !aim_at_machine(r, ask))
		return false;
	/* Without a pass it must not get a connection that was made with one. */
	if (pool->shares_connections && !ask->hop && r->pass <= PASS_READY &&
		!SET(r, CURLOPT_SHARE, shared_connections()))
		return false;
	/* With Expect, a large body would wait for a round trip. */
	if (ask->post_len > 0 &&
		(!add_header(r, "Expect:") || !SET(r, CURLOPT_POSTFIELDSIZE, (long)ask->post_len)))
		return false;
	if (ask->continues && !add_header(r, HEAD_CONTINUES ": yes"))
		return false;
	if (pool->is_for_guest && !ask->hop && !add_header(r, HEAD_GUEST ": yes"))
		return false;
	if (!set_headers(r, ask) || (is_ranged(ask) && !set_range(r)))
		return false;
	if (ask->post && !SET(r, CURLOPT_COPYPOSTFIELDS, ask->post))
		return false;
	if (ask->is_head && !SET(r, CURLOPT_NOBODY, 1L))
		return false;
	return SET(r, CURLOPT_PRIVATE, r) && SET(r, CURLOPT_USERAGENT, "dht/" PACKAGE_VERSION) &&
	       SET(r, CURLOPT_HEADERFUNCTION, on_header) && SET(r, CURLOPT_HEADERDATA, r) &&
	       SET(r, CURLOPT_WRITEFUNCTION, on_body) && SET(r, CURLOPT_WRITEDATA, r) &&
	       SET(r, CURLOPT_NOSIGNAL, 1L) && SET(r, CURLOPT_BUFFERSIZE, (long)buffer) &&
	       SET(r, CURLOPT_FORBID_REUSE, (long)ask->closes);
}

void peer_request_start(struct peer_request *r, struct peer_pool *pool, const struct peer_ask *ask)
{
	*r = (struct peer_request){.ask = *ask,
		.result = CURLE_OUT_OF_MEMORY,
		.curl = curl_easy_init(),
		.needs_admission = ask->client != NULL,
		.is_uploading = ask->upload_ms > 0,
		.begun_ms = clock_ms(),
		.patience = pool->link && pace_is_known(pool->link, clock_ms()) ? SLOW_PATIENCE
	                                                                        : 1};
	if (ask->sha256)
		memcpy(r->sha256, ask->sha256, sizeof(r->sha256));
	if (!r->curl || !peer_pool_open(pool) || !prepare(r, pool, ask) ||
		curl_multi_add_handle(pool->multi, r->curl) != CURLM_OK)
		return;
	r->pool = pool;
	link_append(&pool->running, &r->link);
	pool->count++;
}

static void leave_pool(struct peer_pool *pool, struct peer_request *r)
{
	curl_multi_remove_handle(pool->multi, r->curl);
	link_remove(&r->link);
	pool->count--;
	r->pool = NULL;
}

static void end_request(struct peer_pool *pool, struct peer_request *r, CURLcode result)
{
	r->result = result;
	/* The response may have had no body. Headers alone do not count against a timeout. */
	if (wants_file(r) && !r->is_accepted && !r->flaw && result != CURLE_OPERATION_TIMEDOUT)
		(void)accept_file(r);
	leave_pool(pool, r);
}

void peer_request_fini(struct peer_request *r)
{
	if (r->pool)
		leave_pool(r->pool, r);
	curl_easy_cleanup(r->curl);
	curl_slist_free_all(r->headers);
	*r = (struct peer_request){.pass = r->pass};
}

/* ---- The pool ---- */

bool peer_pool_open(struct peer_pool *pool)
{
	if (pool->multi)
		return true;
	link_init(&pool->running);
	if (!(pool->multi = curl_multi_init()))
		return false;
	/* HTTP/2 would put all ranges on one connection. */
	curl_multi_setopt(pool->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
	if (pool->connections > 0)
		curl_multi_setopt(pool->multi, CURLMOPT_MAXCONNECTS, pool->connections);
	return true;
}

/* libcurl names the socket of a running request only in this way. */
uint64_t peer_pool_trip_ms(const struct peer_pool *pool)
{
	fd_set sets[3] = {};
	struct tcp_info info = {};
	socklen_t len = sizeof(info);
	int fd = -1;

	curl_multi_fdset(pool->multi, &sets[0], &sets[1], &sets[2], &fd);
	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return info.tcpi_rcv_rtt / 1000;
}

/* Returns the socket of a request that is being read, or -1. */
static int find_socket(const struct peer_request *r)
{
	fd_set sets[3] = {};
	long port = 0;
	int fd = -1;

	curl_easy_getinfo(r->curl, CURLINFO_LOCAL_PORT, &port);
	curl_multi_fdset(r->pool->multi, &sets[0], &sets[1], &sets[2], &fd);
	for (; fd >= 0; fd--) {
		struct sockaddr_in6 own = {}; /* IPv4 has its port in the same place */
		socklen_t len = sizeof(own);
		if (FD_ISSET(fd, &sets[0]) && getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
			ntohs(own.sin6_port) == port)
			break;
	}
	return fd;
}

void peer_request_lock_buffer(struct peer_request *r, bool is_locked)
{
	int locks = is_locked ? SOCK_RCVBUF_LOCK : 0;

	if (!peer_request_is_running(r))
		return;
	if (is_locked)
		r->locked_fd = find_socket(r) + 1;
	(void)setsockopt(r->locked_fd - 1, SOL_SOCKET, SO_BUF_LOCK, &locks, sizeof(locks));
}

void peer_pool_fini(struct peer_pool *pool)
{
	if (pool->multi)
		curl_multi_cleanup(pool->multi);
	pool->multi = NULL;
}

static struct peer_request *request_at(struct link *l)
{
	return container_of(l, struct peer_request, link);
}

uint64_t peer_pool_due_ms(const struct peer_pool *pool)
{
	uint64_t due_ms = CLOCK_NEVER;

	for (struct link *l = pool->running.next; l != &pool->running; l = l->next)
		due_ms = MIN(due_ms, due_ms_of(request_at(l)));
	return due_ms;
}

/* Returns how long the pool may wait for the network. */
static int shorten_wait(struct peer_pool *pool, int wait_ms)
{
	uint64_t due_ms = peer_pool_due_ms(pool);

	if (due_ms != CLOCK_NEVER)
		wait_ms = MIN(wait_ms, clock_left_ms(due_ms));
	for (struct link *l = pool->running.next; l != &pool->running; l = l->next)
		if (request_at(l)->is_paused && !request_at(l)->is_resting)
			return limit_left_ms(pool) < wait_ms ? limit_left_ms(pool) : wait_ms;
	return wait_ms;
}

static void await_network(struct peer_pool *pool, int wait_ms)
{
	uint64_t begun_ms = clock_ms();
	bool is_limited = limit_left_ms(pool) > 0;

	curl_multi_poll(pool->multi, NULL, 0, wait_ms, NULL);
	/* It may have been longer, if this process was stopped. */
	uint64_t took_ms = clock_ms() - begun_ms;
	took_ms = took_ms < (uint64_t)wait_ms ? took_ms : (uint64_t)wait_ms;
	pool->waited_ms += is_limited ? 0 : took_ms;
	for (struct link *l = pool->running.next; l != &pool->running; l = l->next)
		request_at(l)->waited_ms += request_at(l)->is_paused ? 0 : took_ms;
}

/* The oldest requests go on first, so that they end first. */
static void resume(struct peer_pool *pool)
{
	for (struct link *l = pool->running.next, *next; l != &pool->running; l = next) {
		struct peer_request *r = request_at(l);
		next = l->next;
		if (!r->is_paused || r->is_resting || limit_left_ms(pool) > 0)
			continue;
		r->is_paused = false;
		if (curl_easy_pause(r->curl, CURLPAUSE_CONT) != CURLE_OK)
			end_request(pool, r, CURLE_WRITE_ERROR);
	}
}

/* A new period begins as soon as the minimum has arrived. */
static bool is_slow(const struct peer_pool *pool, struct peer_request *r)
{
	bool is_excused = r->head.is_limited && !r->ask.doubts_limit;
	uint64_t rate = is_excused ? LIMITED_RATE : r->ask.least_rate;
	uint64_t period_ms = (uint64_t)PEER_SLOW_MS * r->patience;
	uint64_t got = r->got_bytes * pool->count * 1000 / period_ms;

	if (r->ask.least_rate == 0)
		return false;
	if (r->is_uploading)
		return r->waited_ms >= period_ms + r->ask.upload_ms;
	if (got < rate && r->waited_ms < period_ms)
		return false;
	r->got_bytes = r->waited_ms = 0;
	return got < rate && (!pool->link || pace_gives_up(pool->link, got, clock_ms()));
}

/* Under TLS, libcurl 7 reads one record of 16 KiB in each call. Each run has a fixed cost for the
 * caller, so this goes on while more is there and no request has ended. */
static bool receive(struct peer_pool *pool)
{
	uint64_t first = pool->got_bytes, before;
	size_t most = pool->run_bytes ? pool->run_bytes : PEER_BUFFER / 2;
	int running;

	do {
		before = pool->got_bytes;
		if (curl_multi_perform(pool->multi, &running) != CURLM_OK)
			return false;
	} while (pool->got_bytes > before && pool->got_bytes - first < most &&
		 (size_t)running == pool->count);
	return true;
}

void peer_pool_run(struct peer_pool *pool, int wait_ms)
{
	const struct CURLMsg *message;
	int count;

	if (!pool->multi)
		return;
	if ((wait_ms = shorten_wait(pool, wait_ms)) > 0)
		await_network(pool, wait_ms);
	resume(pool);
	bool has_failed = !receive(pool);
	while ((message = curl_multi_info_read(pool->multi, &count))) {
		struct peer_request *r = NULL;
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &r);
		end_request(pool, r, message->data.result);
	}
	for (struct link *l = pool->running.next, *next; l != &pool->running; l = next) {
		struct peer_request *r = request_at(l);
		next = l->next;
		measure_distance(r);
		if (has_failed)
			end_request(pool, r, CURLE_OUT_OF_MEMORY);
		else if (clock_ms() >= due_ms_of(r) || is_slow(pool, r))
			end_request(pool, r, CURLE_OPERATION_TIMEDOUT);
	}
}
