/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/head.h"

#include <stdckdint.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"

struct text {
	const char *at, *end;
};

static size_t length_of(const struct text *t)
{
	return (size_t)(t->end - t->at);
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* Skips `word`, ignoring case, and the blanks after it. False if the text does not start with
 * it. */
static bool skip_word(struct text *t, const char *word)
{
	size_t len = strlen(word);

	if (length_of(t) < len || strncasecmp(t->at, word, len) != 0)
		return false;
	for (t->at += len; t->at < t->end && is_blank(*t->at); t->at++)
		;
	return true;
}

static bool is_proof(const struct text *t, const uint8_t sha256[static 32])
{
	char right[80] = "\"sha256:";
	size_t len = strlen(right);

	hex_encode(sha256, 32, right + len);
	len += 64;
	right[len++] = '"';
	return length_of(t) == len && memcmp(t->at, right, len) == 0;
}

static bool read_number(struct text *t, uint64_t *out)
{
	const char *digits = t->at;

	for (*out = 0; t->at < t->end && *t->at >= '0' && *t->at <= '9'; t->at++)
		if (ckd_mul(out, *out, 10) || ckd_add(out, *out, *t->at - '0'))
			return false;
	return t->at > digits;
}

/* Reads "bytes 500-999/1000" (RFC 9110, 14.4). The range or the size may be an asterisk. */
static void read_range(struct head *h, struct text *t)
{
	const char *slash = memchr(t->at, '/', length_of(t));
	struct text size = {slash ? slash + 1 : t->end, t->end};

	h->has_range = skip_word(t, "bytes ") && read_number(t, &h->first) && skip_word(t, "-");
	if (!read_number(&size, &h->total) || h->total > INT64_MAX)
		h->total = 0;
}

static void read_zone(const struct text *t, char out[static ZONE_MAX])
{
	size_t len = zone_is_label(t->at, length_of(t)) ? length_of(t) : 0;

	memcpy(out, t->at, len);
	out[len] = '\0';
}

static void read_validator(struct head *h, const struct text *t)
{
	for (const char *at = t->at; at < t->end; at++)
		if (*at < ' ' || *at > '~')
			return;
	if (length_of(t) >= sizeof(h->validator))
		return;
	memcpy(h->validator, t->at, length_of(t));
	h->validator[length_of(t)] = '\0';
}

/* There may be several ETag headers: nginx adds its own to a configured one. */
static void read_etag(struct head *h, const uint8_t sha256[static 32], const struct text *t)
{
	h->proves = h->proves || is_proof(t, sha256);
	if (length_of(t) > 0 && *t->at == '"')
		read_validator(h, t);
}

void head_add(struct head *h, const uint8_t sha256[static 32], const char *line, size_t len)
{
	struct text t = {line, line + len};

	while (t.end > t.at && is_blank(t.end[-1]))
		t.end--;
	if (skip_word(&t, "HTTP/"))
		*h = (struct head){};
	else if (skip_word(&t, "ETag:"))
		read_etag(h, sha256, &t);
	else if (!h->validator[0] && skip_word(&t, "Last-Modified:"))
		read_validator(h, &t);
	else if (skip_word(&t, "Content-Encoding:"))
		h->encoded = true;
	else if (skip_word(&t, "Retry-After:"))
		h->retry_after = true;
	else if (skip_word(&t, HEAD_ADMITS ":"))
		h->admits = true;
	else if (skip_word(&t, HEAD_PIECES ":"))
		h->has_table = true;
	else if (skip_word(&t, HEAD_FILES ":"))
		h->has_files = true;
	else if (skip_word(&t, HEAD_PRIVATE ":"))
		h->is_private = true;
	else if (skip_word(&t, HEAD_LIMIT ":"))
		h->is_limited = true;
	else if (skip_word(&t, HEAD_CODING ":"))
		h->has_coding = h->has_coding || (skip_word(&t, "1") && length_of(&t) == 0);
	else if (skip_word(&t, HEAD_CODED ":"))
		h->is_coded = read_number(&t, &h->waited_us);
	else if (skip_word(&t, ZONE_HEADER ":"))
		read_zone(&t, h->zone);
	else if (skip_word(&t, "Content-Range:"))
		read_range(h, &t);
}
