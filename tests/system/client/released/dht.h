/* SPDX-License-Identifier: BSD-2-Clause */
/* The declarations of dht.h in version 0.2.0, for test_released_library.py. Never change them. */
#ifndef DHT_RELEASED_H
#define DHT_RELEASED_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
#define DHT_HASH_MAX     64
#define DHT_PORT         8470
#define DHT_ADDRESS_TEXT 54
enum dht_error {
	DHT_ERR_ARGUMENT = -1,
	DHT_ERR_MEMORY = -2,
	DHT_ERR_SYSTEM = -3,
	DHT_ERR_RESOLVE = -4,
	DHT_ERR_UNREACHABLE = -5,
	DHT_ERR_TIMEOUT = -6,
	DHT_ERR_REFUSED = -7,
	DHT_ERR_AUTH_NEEDED = -8,
	DHT_ERR_AUTH_FAILED = -9,
	DHT_ERR_RATE_LIMITED = -10,
	DHT_ERR_SHUTTING_DOWN = -11,
	DHT_ERR_PROTOCOL = -12,
	DHT_ERR_PARTIAL = -13,
	DHT_ERR_CANCELLED = -14,
	DHT_ERR_FULL = -15,
};
const char *dht_strerror(int error);
const char *dht_version(void);
struct dht;
struct dht_hash {
	uint8_t len;
	uint8_t bytes[DHT_HASH_MAX];
};
struct dht_provider {
	uint8_t ip[16];
	uint16_t port;
	uint32_t ttl_s;
};
int dht_hash_parse(const char *text, struct dht_hash *out);
int dht_hash_parse_all(const char *text, struct dht_hash *out, size_t n);
void dht_hash_format(const struct dht_hash *h, char *text);
int dht_hash_fd(int fd, struct dht_hash *out);
void dht_provider_format(const struct dht_provider *p, char *text);
int dht_ip_parse(const char *text, uint8_t ip[16]);
struct dht_options {
	const char *servers;
	uint32_t timeout_ms;
	uint32_t tries;
	uint32_t window;
	bool base_only;
	uint32_t max_datagram;
	const char *key_name;
	const uint8_t *key;
};
int dht_open(struct dht **out, const struct dht_options *options);
void dht_close(struct dht *d);
void dht_set_learning(struct dht *d, bool learning);
int dht_look_up_again(struct dht *d, uint32_t silent_ms);
struct dht_trip {
	char server[DHT_ADDRESS_TEXT];
	uint32_t round_trip_us;
	uint32_t tries;
};
void dht_last_trip(const struct dht *d, struct dht_trip *out);
struct dht_answer {
	int error;
	uint32_t total;
	size_t provider_count;
	struct dht_provider *providers;
};
typedef void dht_progress(void *arg, size_t done, size_t total);
void dht_set_progress(struct dht *d, dht_progress *progress, void *arg);
int dht_get(struct dht *d, const struct dht_hash *hashes, size_t n, struct dht_answer **out);
void dht_answers_free(struct dht_answer *answers, size_t n);
struct dht_put_options {
	const uint8_t *ip;
	uint16_t port;
	uint32_t ttl_s;
};
enum dht_status {
	DHT_STORED = 0,
	DHT_BELOW_QUORUM = 1,
	DHT_REFUSED = 2,
	DHT_FULL = 3,
	DHT_NOT_IN_TIME = 4,
	DHT_NO_ANSWER = 255,
};
int dht_put(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses, uint32_t *granted_ttl_s);
int dht_drop(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses);
bool dht_own_ip(const struct dht *d, uint8_t ip[16]);
int dht_want(struct dht *d, const struct dht_hash *hashes, size_t n, uint32_t wait_ms,
	size_t *which, struct dht_provider *provider);
struct dht_server_info {
	uint8_t protocol_version;
	uint16_t members;
	uint32_t uptime_s;
	char name[256];
};
int dht_ping(struct dht *d, struct dht_server_info *info);
int dht_servers(struct dht *d, struct dht_provider **out, size_t *n);
int dht_exit(struct dht *d, const char *password, uint32_t wait_ms);
int dht_fd(const struct dht *d);
int dht_timeout_ms(const struct dht *d);
int dht_process(struct dht *d);
struct dht_request;
typedef void dht_done(void *arg, const struct dht_hash *hash, int error, uint8_t status,
	const struct dht_answer *answer);
struct dht_request *dht_start_get(
	struct dht *d, const struct dht_hash *hash, dht_done *done, void *arg);
struct dht_request *dht_start_put(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg);
struct dht_request *dht_start_drop(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg);
uint32_t dht_granted_ttl_s(const struct dht *d);
enum dht_event_kind {
	DHT_APPEARED = 1,
	DHT_WITHDRAWN = 2,
	DHT_EXPIRED = 3,
	DHT_WATCH_ENDED = 4,
};
typedef void dht_event(void *arg, const struct dht_hash *hash, enum dht_event_kind kind, int error,
	const struct dht_provider *provider);
struct dht_request *dht_start_watch(
	struct dht *d, const struct dht_hash *hash, dht_event *event, void *arg);
void dht_cancel(struct dht *d, struct dht_request *r);
#ifdef __cplusplus
}
#endif
#endif
