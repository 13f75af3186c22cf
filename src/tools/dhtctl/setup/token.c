/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/setup/token.h"

#include <sodium.h>
#include <stdio.h>

#include "base/err.h"

#define VARIANT      sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define SPACES       " \t\r\n"
#define PREFIX_LEN   (sizeof(TOKEN_PREFIX) - 1)
#define CHECKSUM_LEN 4
#define V4_WIDTH     4
#define V6_WIDTH     16
#define BYTES_MAX    (AT_SERVER + 2 * V6_WIDTH + TOKEN_NAME_MAX + CHECKSUM_LEN)

enum {
	AT_REPLICAS = CLUSTERKEY_LEN,
	AT_QUORUM,
	AT_PREFIX_LEN,
	AT_PORT,
	AT_CLIENT_PORT = AT_PORT + 2,
	AT_WIDTH = AT_CLIENT_PORT + 2,
	AT_SERVER,
};

_Static_assert(PREFIX_LEN + sodium_base64_ENCODED_LEN(BYTES_MAX, VARIANT) <= TOKEN_TEXT_MAX,
	"the longest token fits");

static void checksum(const uint8_t *bytes, size_t len, uint8_t out[static CHECKSUM_LEN])
{
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash(hash, sizeof(hash), bytes, len, NULL, 0);
	memcpy(out, hash, CHECKSUM_LEN);
}

static void write_port(uint8_t *b, uint16_t port)
{
	b[0] = (uint8_t)(port >> 8);
	b[1] = (uint8_t)port;
}

static uint16_t read_port(const uint8_t *b)
{
	return (uint16_t)(b[0] << 8 | b[1]);
}

void token_format(const struct token *t, char text[static TOKEN_TEXT_MAX])
{
	size_t width = ip_is_v4(&t->server.ip) ? V4_WIDTH : V6_WIDTH;
	size_t name_len = strcmp(t->name, TOKEN_DEFAULT_NAME) == 0 ? 0 : strlen(t->name);
	size_t len = AT_SERVER + 2 * width + name_len;
	uint8_t b[BYTES_MAX];

	memcpy(b, t->key, CLUSTERKEY_LEN);
	b[AT_REPLICAS] = t->replicas;
	b[AT_QUORUM] = t->write_quorum;
	b[AT_PREFIX_LEN] = t->network.len;
	write_port(b + AT_PORT, t->server.port);
	write_port(b + AT_CLIENT_PORT, t->client_port);
	b[AT_WIDTH] = (uint8_t)width;
	memcpy(b + AT_SERVER, t->server.ip.b + V6_WIDTH - width, width);
	memcpy(b + AT_SERVER + width, t->network.ip.b + V6_WIDTH - width, width);
	memcpy(b + AT_SERVER + 2 * width, t->name, name_len);
	checksum(b, len, b + len);
	memcpy(text, TOKEN_PREFIX, PREFIX_LEN);
	sodium_bin2base64(
		text + PREFIX_LEN, TOKEN_TEXT_MAX - PREFIX_LEN, b, len + CHECKSUM_LEN, VARIANT);
	explicit_bzero(b, sizeof(b));
}

static struct ip read_ip(const uint8_t *b, size_t width)
{
	struct ip ip;

	if (width == V4_WIDTH)
		return ip_from_v4(b);
	memcpy(ip.b, b, sizeof(ip.b));
	return ip;
}

/* Parses the decoded bytes of a token. len excludes the checksum. */
static int read_fields(const uint8_t *b, size_t len, struct token *t)
{
	size_t width = b[AT_WIDTH], at_name = AT_SERVER + 2 * width;

	if ((width != V4_WIDTH && width != V6_WIDTH) || len < at_name ||
		len - at_name > TOKEN_NAME_MAX || b[AT_PREFIX_LEN] > 8 * V6_WIDTH ||
		b[AT_PREFIX_LEN] < 8 * (V6_WIDTH - width))
		return DHT_EINVAL;
	*t = (struct token){
		.network = {read_ip(b + AT_SERVER + width, width), b[AT_PREFIX_LEN]},
		.server = {read_ip(b + AT_SERVER, width), read_port(b + AT_PORT)},
		.client_port = read_port(b + AT_CLIENT_PORT),
		.name = TOKEN_DEFAULT_NAME,
		.replicas = b[AT_REPLICAS],
		.write_quorum = b[AT_QUORUM],
	};
	memcpy(t->key, b, CLUSTERKEY_LEN);
	if (len > at_name) {
		memcpy(t->name, b + at_name, len - at_name);
		t->name[len - at_name] = '\0';
	}
	return 0;
}

int token_parse(const char *text, struct token *out)
{
	uint8_t b[BYTES_MAX], sum[CHECKSUM_LEN];
	int err = DHT_EINVAL;
	size_t len;

	text += strspn(text, SPACES);
	if (strncmp(text, TOKEN_PREFIX, PREFIX_LEN) != 0)
		return DHT_EMALFORMED;
	text += PREFIX_LEN;
	if (sodium_base642bin(b, sizeof(b), text, strlen(text), SPACES, &len, NULL, VARIANT) == 0 &&
		len > AT_SERVER + CHECKSUM_LEN) {
		len -= CHECKSUM_LEN;
		checksum(b, len, sum);
		if (memcmp(sum, b + len, CHECKSUM_LEN) == 0)
			err = read_fields(b, len, out);
	}
	explicit_bzero(b, sizeof(b));
	return err;
}
