/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/peer_tls.h"
#include "unit/unit.h"

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <unistd.h>

#include "share/tls/share_keys.h"

static unsigned refusals;

long __real_SSL_CTX_ctrl(SSL_CTX *ctx, int command, long number, void *text);
long __wrap_SSL_CTX_ctrl(SSL_CTX *ctx, int command, long number, void *text);

/* In FIPS mode, OpenSSL does not know X25519. */
long __wrap_SSL_CTX_ctrl(SSL_CTX *ctx, int command, long number, void *text)
{
	bool refuses = command == SSL_CTRL_SET_GROUPS_LIST;

	refusals += refuses;
	return __real_SSL_CTX_ctrl(ctx, command, number, refuses ? (char[]){"unknown"} : text);
}

static void a_handshake_begins_without_the_preferred_groups(void **)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(0x7f080202)}};
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), server = -1, running = 1;
	struct share_keys keys = {.count = 1, .key = {{.bytes = {1}}}};
	CURLM *multi = curl_multi_init();
	CURL *curl = curl_easy_init();
	uint8_t record_type = 0;
	char url[64];

	assert_int_equal(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(
		getsockname(listener, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}), 0);
	snprintf(url, sizeof(url), "https://127.8.2.2:%u/", ntohs(at.sin_port));
	pass_name_key(&keys.key[0]);
	peer_tls_use_keys(&keys, NULL);
	assert_true(peer_tls_prepare(curl));
	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_PROXY, "");
	curl_multi_add_handle(multi, curl);
	while (running && recv(server, &record_type, 1, MSG_DONTWAIT) != 1) {
		curl_multi_poll(multi, NULL, 0, 1, NULL);
		curl_multi_perform(multi, &running);
		if (server < 0)
			server = accept(listener, NULL, NULL);
	}
	assert_int_equal(refusals, 1);
	assert_int_equal(record_type, SSL3_RT_HANDSHAKE);
	curl_multi_remove_handle(multi, curl);
	curl_easy_cleanup(curl);
	curl_multi_cleanup(multi);
	close(server);
	close(listener);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_handshake_begins_without_the_preferred_groups),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
