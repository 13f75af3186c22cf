/* SPDX-License-Identifier: BSD-2-Clause */
/* The server's side of TLS 1.3 with a pre-shared key (RFC 8446, 2.2 and 4.2.11), or with a
 * certificate, by GnuTLS. */
#include <gnutls/gnutls.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/http_impl.h"

/* Only the mode psk_dhe_ke, for forward secrecy. An external key is tied to SHA-256, so only the
 * ciphers with that hash are of use. */
#define PRIORITIES                                                                                 \
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:-CIPHER-ALL:+AES-128-GCM:"               \
	"+CHACHA20-POLY1305"

/* GnuTLS calls this for the client's first identity whose ticket age is 0, and ends the handshake
 * if that has no secret or a wrong binder. The age follows the identity, and so terminates it. */
static int on_identity(void *arg, const struct MHD_Connection *connection, const char *identity,
	void **secret, size_t *size)
{
	const struct http_conf *conf = &((struct listener *)arg)->server->conf;
	struct connection *c = http_connection_of((struct MHD_Connection *)(uintptr_t)connection);
	uint8_t found[HTTP_SECRET_LEN];

	/* After a HelloRetryRequest the identity has to stay the same. */
	if (!c || !conf->tls.find_secret || strlen(identity) >= sizeof(c->identity) ||
		(c->identity[0] && strcmp(c->identity, identity) != 0) ||
		!conf->tls.find_secret(conf->arg, identity, found, &c->failure))
		return -1;
	c->failure = HTTP_WRONG_SECRET;
	memcpy(c->identity, identity, strlen(identity) + 1);
	*size = sizeof(found);
	*secret = malloc(sizeof(found)); /* libmicrohttpd frees it */
	if (*secret)
		memcpy(*secret, found, sizeof(found));
	sodium_memzero(found, sizeof(found));
	return *secret ? 0 : -1;
}

void http_tls_options(struct listener *l, struct MHD_OptionItem out[static HTTP_TLS_OPTIONS])
{
	const struct MHD_OptionItem options[HTTP_TLS_OPTIONS] = {
		{MHD_OPTION_HTTPS_CRED_TYPE, GNUTLS_CRD_PSK, NULL},
		{MHD_OPTION_HTTPS_PRIORITIES, 0, (void *)(uintptr_t)PRIORITIES},
		{MHD_OPTION_GNUTLS_PSK_CRED_HANDLER, (intptr_t)on_identity, l},
		{MHD_OPTION_END, 0, NULL},
	};

	memcpy(out, options, sizeof(options));
}

static void offer_certificate(gnutls_session_t session, struct connection *c)
{
	char pem[HTTP_PEM_MAX];

	if (c->find_certificate && !c->certificate && c->find_certificate(pem) &&
		gnutls_certificate_allocate_credentials(&c->certificate) == 0) {
		const gnutls_datum_t both = {(unsigned char *)pem, (unsigned)strlen(pem)};
		gnutls_certificate_set_x509_key_mem(
			c->certificate, &both, &both, GNUTLS_X509_FMT_PEM);
		gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, c->certificate);
	}
	sodium_memzero(pem, sizeof(pem));
}

void http_tls_forget(struct connection *c)
{
	if (c->certificate)
		gnutls_certificate_free_credentials(c->certificate);
}

static bool uses_certificate(const struct connection *c)
{
	return c->certificate && c->failure == HTTP_NO_IDENTITY;
}

/* If an identity has a secret, GnuTLS answers only a ClientHello with the right binder. Otherwise
 * it may send a ServerHello, and then fails for lack of a certificate. */
static int on_message(gnutls_session_t session, unsigned type, unsigned, unsigned incoming,
	const gnutls_datum_t *)
{
	struct connection *c = gnutls_db_get_ptr(session);

	if (incoming && type == GNUTLS_HANDSHAKE_CLIENT_HELLO) {
		c->is_refused = true;
		offer_certificate(session, c);
	} else if (!incoming && (c->identity[0] || uses_certificate(c))) {
		c->is_refused = false;
	}
	return 0;
}

static gnutls_session_t session_of(struct MHD_Connection *connection)
{
	return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

/* libmicrohttpd has the session's own pointer. The one for a cache of sessions is free. */
void http_tls_watch(struct MHD_Connection *connection, struct connection *c)
{
	gnutls_session_t session = session_of(connection);

	gnutls_db_set_ptr(session, c);
	gnutls_handshake_set_hook_function(
		session, GNUTLS_HANDSHAKE_ANY, GNUTLS_HOOK_PRE, on_message);
}

bool http_tls_is_proved(struct MHD_Connection *connection, const struct connection *c)
{
	const char *identity = gnutls_psk_server_get_username(session_of(connection));

	return c->identity[0] ? identity && strcmp(identity, c->identity) == 0
	                      : uses_certificate(c);
}

/* Closing a socket with unread data resets the connection, and the client might lose the text. */
static void refuse_plain(int fd, const char *text)
{
	char request[HTTP_HEAD_MAX];

	(void)recv(fd, request, sizeof(request), 0);
	(void)send(fd, text, strlen(text), MSG_NOSIGNAL);
	close(fd);
}

void http_tls_take(void *listener, int fd, const struct addr *client, bool is_tls)
{
	const struct listener *l = listener;
	const struct http_conf *conf = &l->server->conf;
	struct sockaddr_storage from;
	socklen_t len = addr_to_sockaddr(client, ip_is_v4(&client->ip), &from);

	/* Without keys, other machines see a server that has no TLS. */
	is_tls &= conf->tls.find_secret || ip_is_loopback(&client->ip);
	if (is_tls || !conf->tls.plain_refusal || ip_is_loopback(&client->ip)) {
		/* It closes the socket if it fails. */
		MHD_add_connection(
			is_tls ? l->tls_daemon : l->daemon, fd, (struct sockaddr *)&from, len);
		return;
	}
	if (conf->turned_away)
		conf->turned_away(conf->arg, client, HTTP_PLAIN);
	refuse_plain(fd, conf->tls.plain_refusal);
}
