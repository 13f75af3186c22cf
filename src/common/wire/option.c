/* SPDX-License-Identifier: BSD-2-Clause */
#include "wire/option.h"

#include "base/err.h"

bool options_ok(struct span raw)
{
	struct reader r = reader_of(raw.p, raw.len);

	while (reader_left(&r) != 0) {
		read_u8(&r);
		read_span(&r, read_u8(&r));
	}
	return !r.failed;
}

static int auth_parse(struct span value, struct options *out)
{
	struct reader r = reader_of(value.p, value.len);

	if (out->has_auth)
		return DHT_EMALFORMED;
	out->has_auth = true;
	out->auth_key_name = read_span(&r, read_u8(&r));
	out->auth_time_s = read_u64(&r);
	out->mac = read_view(&r, OPTION_MAC_LEN);
	return reader_done(&r);
}

static int option_parse(uint8_t code, struct span value, struct options *out)
{
	switch (code) {
	case OPTION_COOKIE:
		if (out->cookie || value.len != MSG_COOKIE_LEN)
			return DHT_EMALFORMED;
		out->cookie = value.p;
		return 0;
	case OPTION_ADDRESS: out->address = true; return 0;
	case OPTION_AUTH: return auth_parse(value, out);
	default: return code >= OPTION_CRITICAL ? DHT_EINVAL : 0;
	}
}

int options_parse(struct span raw, struct options *out)
{
	struct reader r = reader_of(raw.p, raw.len);
	int err = 0;

	*out = (struct options){};
	while (err == 0 && reader_left(&r) != 0) {
		uint8_t code = read_u8(&r);
		struct span value = read_span(&r, read_u8(&r));
		err = r.failed ? DHT_EMALFORMED : option_parse(code, value, out);
	}
	return err;
}

void write_option(struct writer *w, enum option_code code, struct span value)
{
	write_u8(w, (uint8_t)code);
	write_u8(w, (uint8_t)value.len);
	write_span(w, value);
}

void write_padding_to(struct writer *w, size_t size)
{
	while (!w->failed && writer_used(w) < size) {
		size_t missing = size - writer_used(w);
		size_t len = missing < 2 ? 0 : missing - 2;
		if (len > UINT8_MAX)
			len = UINT8_MAX;
		/* An option has at least two bytes, so never leave just one byte missing. */
		if (missing == len + 3)
			len--;
		write_u8(w, OPTION_PADDING);
		write_u8(w, (uint8_t)len);
		uint8_t *zeros = write_room(w, len);
		if (zeros)
			memset(zeros, 0, len);
	}
}

uint8_t *write_auth_option(struct writer *w, struct span key_name, uint64_t time_s)
{
	if (key_name.len > OPTION_KEY_NAME_MAX) {
		w->failed = true;
		return NULL;
	}
	write_u8(w, OPTION_AUTH);
	write_u8(w, (uint8_t)(1 + key_name.len + 8 + OPTION_MAC_LEN));
	write_u8(w, (uint8_t)key_name.len);
	write_span(w, key_name);
	write_u64(w, time_s);
	uint8_t *mac = write_room(w, OPTION_MAC_LEN);
	if (mac)
		memset(mac, 0, OPTION_MAC_LEN);
	return mac;
}
