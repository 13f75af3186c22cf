/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/peer_tls.h"

#include <openssl/ssl.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "share/tls/share_keys.h"

/* The server follows this order. With AES instructions the first is much the faster. */
#define CIPHERS "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256"
#define GROUPS  "X25519:P-256"

static struct {
	pthread_mutex_t lock;
	struct share_keys keys;
	const char *file;
	struct stat read; /* the file, when it was last read */
	bool asks_service;
	struct pass_client service;
} own = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- Passes ---- */

void peer_tls_use_keys(const struct share_keys *keys, const char *file)
{
	pthread_mutex_lock(&own.lock);
	own.keys = keys ? *keys : (struct share_keys){};
	own.file = file;
	pthread_mutex_unlock(&own.lock);
}

void peer_tls_use_service(bool expects_service)
{
	pthread_mutex_lock(&own.lock);
	own.asks_service = true;
	pass_client_init(&own.service, expects_service);
	pthread_mutex_unlock(&own.lock);
}

void peer_tls_admit_unmapped(void)
{
	pthread_mutex_lock(&own.lock);
	own.service.admits_unmapped = true;
	pthread_mutex_unlock(&own.lock);
}

/* A file that has become invalid leaves the keys as they are. */
static void follow_file(void)
{
	struct share_keys keys;
	struct stat now;

	if (stat(own.file, &now) != 0 ||
		(now.st_ino == own.read.st_ino && now.st_size == own.read.st_size &&
			now.st_ctim.tv_sec == own.read.st_ctim.tv_sec &&
			now.st_ctim.tv_nsec == own.read.st_ctim.tv_nsec))
		return;
	struct faults ignored = {};
	if (share_keys_read(own.file, (struct place){}, NULL, &keys, &ignored) == 0) {
		own.keys = keys;
		own.read = now;
	}
	faults_fini(&ignored);
	sodium_memzero(&keys, sizeof(keys));
}

/* ---- OpenSSL ---- */

/* What a connection offers. libcurl makes an SSL_CTX for each connection, which owns this. A second
 * ClientHello has to offer the same identity (RFC 8446, 4.1.2). */
static int pass_index;
static bool is_supported;

static void free_pass(void *, void *pass, CRYPTO_EX_DATA *, int, long, void *)
{
	OPENSSL_clear_free(pass, sizeof(struct pass));
}

static void set_up(void)
{
	pass_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_pass);
	is_supported = pass_index >= 0 && peer_tls_is_supported();
	/* In older versions of libcurl, OpenSSL writes to the socket without MSG_NOSIGNAL. */
	signal(SIGPIPE, SIG_IGN);
}

/* With this callback TLS 1.3 ties the key to SHA-256: see SSL_CTX_set_psk_client_callback(3). */
static unsigned give_pass(SSL *ssl, const char *, char *identity, unsigned identity_max,
	unsigned char *secret, unsigned secret_max)
{
	const struct pass *pass = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), pass_index);

	if (!pass || identity_max < sizeof(pass->name) || secret_max < sizeof(pass->secret))
		return 0;
	memcpy(identity, pass->name, sizeof(pass->name));
	memcpy(secret, pass->secret, sizeof(pass->secret));
	return sizeof(pass->secret);
}

/* A server may ignore the pre-shared key, and send a certificate instead. */
static int refuse_certificate(X509_STORE_CTX *store, void *)
{
	X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
	return 0;
}

static bool attach_pass(SSL_CTX *ctx)
{
	struct pass *pass = OPENSSL_zalloc(sizeof(*pass));

	if (!pass)
		return false;
	pthread_mutex_lock(&own.lock);
	if (own.keys.count > 0)
		share_keys_issue(&own.keys, false, pass);
	else
		*pass = own.service.grant.pass;
	pthread_mutex_unlock(&own.lock);
	/* A secret of zeros would be known to everybody. */
	if (pass->name[0] && SSL_CTX_set_ex_data(ctx, pass_index, pass) == 1)
		return true;
	OPENSSL_clear_free(pass, sizeof(*pass));
	return false;
}

/* libcurl calls this for each connection, after it has applied its own options. */
static CURLcode on_context(CURL *, void *ctx, void *)
{
	SSL_CTX_set_psk_client_callback(ctx, give_pass);
	SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_cert_verify_callback(ctx, refuse_certificate, NULL);
	/* This only saves time, and fails in FIPS mode, which has no X25519. */
	(void)SSL_CTX_set1_groups_list(ctx, GROUPS);
	return SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) == 1 &&
	                       SSL_CTX_set_ciphersuites(ctx, CIPHERS) == 1 && attach_pass(ctx)
	               ? CURLE_OK
	               : CURLE_SSL_CONNECT_ERROR;
}

bool peer_tls_is_supported(void)
{
	const char *library = curl_version_info(CURLVERSION_NOW)->ssl_version;

	return library && strncmp(library, "OpenSSL/", strlen("OpenSSL/")) == 0 &&
	       strtoul(library + strlen("OpenSSL/"), NULL, 10) == OpenSSL_version_num() >> 28;
}

static bool is_usable(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, set_up);
	return is_supported;
}

/* ---- Requests ---- */

enum pass_state peer_tls_state(void)
{
	pthread_mutex_lock(&own.lock);
	if (own.file)
		follow_file();
	enum pass_state state = own.keys.count > 0 ? PASS_READY
	                        : own.asks_service ? pass_client_renew(&own.service)
	                                           : PASS_PLAIN;
	pthread_mutex_unlock(&own.lock);
	return state == PASS_READY && !is_usable() ? PASS_NO_TLS : state;
}

bool peer_tls_is_guest(void)
{
	pthread_mutex_lock(&own.lock);
	bool is_guest = pass_is_for_guest(own.service.grant.pass.name);
	pthread_mutex_unlock(&own.lock);
	return is_guest;
}

bool peer_tls_prepare(CURL *curl)
{
	/* libcurl's own checks are off, because they demand a certificate. on_context() takes their
	 * place, so it is set first. */
	return is_usable() &&
	       curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, on_context) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_CAINFO, NULL) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_CAPATH, NULL) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_SSL_SESSIONID_CACHE, 0L) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) ==
	               CURLE_OK;
}
