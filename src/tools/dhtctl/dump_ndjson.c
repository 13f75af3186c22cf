/* SPDX-License-Identifier: BSD-2-Clause */
#include <ctype.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/bom.h"
#include "base/exitcode.h"
#include "base/hex.h"
#include "base/units.h"
#include "tools/dhtctl/dump.h"

#define HASH_BYTES      64
#define VERSION_LEN     16
#define PLACE_MAX       600
#define LAST_MS         UINT64_C(253402300799999) /* the end of the year 9999 */
#define RECORD_LINE_MAX (2 * HASH_BYTES + IP_TEXT_MAX + 128)

/* ---- Times ---- */

void dump_time_format(uint64_t ms, char text[static DUMP_TIME_TEXT])
{
	time_t seconds = (time_t)((ms < LAST_MS ? ms : LAST_MS) / 1000);
	struct tm t;

	gmtime_r(&seconds, &t);
	size_t n = strftime(text, DUMP_TIME_TEXT, "%Y-%m-%dT%H:%M:%S", &t);
	snprintf(text + n, DUMP_TIME_TEXT - n, ".%03uZ", (unsigned)(ms % 1000));
}

int dump_time_parse(const char *text, uint64_t *ms)
{
	struct tm t = {}, zone = {};
	const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &t);
	time_t seconds = at ? timegm(&t) : -1;
	char usual[DUMP_TIME_TEXT];
	unsigned fraction = 0;

	/* strptime() is too lenient: it accepts 30 February and single digits. So format the result
	 * again, and compare. */
	dump_time_format((uint64_t)seconds * 1000, usual);
	if (seconds < 0 || strncmp(text, usual, strlen("2026-01-31T23:59:59")) != 0)
		return -1;
	if (*at == '.') {
		if (!isdigit((unsigned char)*++at))
			return -1;
		for (unsigned weight = 100; isdigit((unsigned char)*at); at++, weight /= 10)
			fraction += weight * (unsigned)(*at - '0');
	}
	at = strptime(at, "%z", &zone);
	if (!at || *at || seconds < zone.tm_gmtoff)
		return -1;
	*ms = (uint64_t)(seconds - zone.tm_gmtoff) * 1000 + fraction;
	return 0;
}

/* ---- Writing ---- */

/* Takes ownership of object. */
static void put_line(struct dump_writer *w, json_t *object)
{
	if (json_dumpf(object, w->file, 0) == 0)
		putc('\n', w->file);
	json_decref(object);
}

void dump_ndjson_begin(struct dump_writer *w, const struct dump_head *head)
{
	char time[DUMP_TIME_TEXT];

	dump_time_format(head->time_ms, time);
	put_line(w, json_pack("{s:s, s:i, s:s, s:s, s:s}", "format", "dht", "version", DUMP_VERSION,
			    "cluster", head->cluster, "time", time, "server", head->server));
}

/* Writes the TTL in seconds since the export's time, 0 for an expired record. Returns the text's
 * end. */
static char *put_ttl(char *text, uint64_t time_ms, uint64_t end_ms)
{
	uint64_t left_ms = end_ms > time_ms ? end_ms - time_ms : 0;

	text = decimal_put(text, left_ms / 1000);
	*text++ = '.';
	for (unsigned weight = 100; weight > 0; weight /= 10)
		*text++ = (char)('0' + left_ms / weight % 10);
	return text;
}

static char *put_hex(char *text, const uint8_t *bytes, size_t len)
{
	hex_encode_public(bytes, len, text);
	return text + 2 * len;
}

/* Returns the length of the line, with its newline. */
static size_t format_record(char line[static RECORD_LINE_MAX], uint64_t time_ms, struct span hash,
	const struct record *r)
{
	char *at = line;
	uint8_t version[8];

	store_be64(version, r->version);
	at = put_hex(stpcpy(at, "{\"hash\": \""), hash.p, hash.len);
	at = stpcpy(at, "\", \"ip\": \"");
	ip_format(&r->ip, at);
	at = decimal_put(stpcpy(at + strlen(at), "\", \"port\": "), r->port);
	at = put_ttl(stpcpy(at, ", \"ttl\": "), time_ms, r->expiry_ms);
	at = put_hex(stpcpy(at, ", \"version\": \""), version, sizeof(version));
	at = stpcpy(at, r->version & 1 ? "\", \"withdrawn\": true}\n" : "\"}\n");
	return (size_t)(at - line);
}

void dump_ndjson_add(struct dump_writer *w, struct span hash, const struct record *r)
{
	char line[RECORD_LINE_MAX];

	fwrite_unlocked(line, 1, format_record(line, w->time_ms, hash, r), w->file);
}

void dump_ndjson_end(struct dump_writer *w)
{
	fprintf(w->file, "{\"records\": %" PRIu64 ", \"digest\": \"%016" PRIx64 "\"}\n",
		w->sum.records, w->sum.digest);
}

/* ---- Errors ---- */

/* Formats "FILE:LINE:COLUMN". Columns count from 1; 0 leaves the column out. */
static void format_position(const struct dump_reader *r, int column, char place[static PLACE_MAX])
{
	if (column > 0)
		snprintf(place, PLACE_MAX, "%s:%" PRIu64 ":%d", r->name, r->line, column);
	else
		snprintf(place, PLACE_MAX, "%s:%" PRIu64, r->name, r->line);
}

static int fault_at(const struct dump_reader *r, int column, const char *code, const char *hint,
	const char *why, struct fault *f)
{
	char place[PLACE_MAX];

	format_position(r, column, place);
	fault_set(f, EXIT_FAILED, code, hint, "%s: %s", place, why);
	return -1;
}

/* The column of a field's name in the line; the first one if it is there twice. */
static int column_of(const struct dump_reader *r, const char *key)
{
	char quoted[32];

	snprintf(quoted, sizeof(quoted), "\"%s\"", key);
	const char *found = memmem(r->text, r->len, quoted, strlen(quoted));
	return found ? (int)(found - r->text) + 1 : 1;
}

static int fault_of(const struct dump_reader *r, const char *key, const char *why, struct fault *f)
{
	return fault_at(r, column_of(r, key), "malformed", NULL, why, f);
}

/* ---- Reading lines ---- */

static bool is_blank(const struct dump_reader *r)
{
	for (size_t i = 0; i < r->len; i++)
		if (!strchr(" \t\r", r->text[i]) || r->text[i] == '\0')
			return false;
	return true;
}

/* Editors and spreadsheets may have changed the first line. Removes a byte order mark, and reports
 * anything that cannot be read. */
static int read_mark(struct dump_reader *r, struct fault *f)
{
	int mark = bom_len(r->text, r->len);

	if (mark < 0)
		return fault_at(r, 0, "malformed", NULL, BOM_UTF16, f);
	if (bom_has_cr(r->text, r->len))
		return fault_at(r, 0, "malformed", NULL, BOM_CR, f);
	r->len -= (size_t)mark;
	memmove(r->text, r->text + mark, r->len);
	if (r->len > 0 && r->text[0] == '"')
		return fault_at(r, 0, "malformed",
			"import the file as it was exported, or edit it as text",
			"the line is in quotes, as a spreadsheet writes it", f);
	return 0;
}

/* Reads a line into r->text. Returns 1, 0 at the end of the file, or -1 with f set. */
static int read_line(struct dump_reader *r, struct fault *f)
{
	static_assert(DUMP_LINE_MAX == 65536, "the message below says so");
	int c = EOF;

	r->line++;
	r->len = 0;
	while ((c = getc_unlocked(r->file)) != EOF && c != '\n') {
		if (r->len == sizeof(r->text))
			return fault_at(r, 0, "malformed", NULL,
				"the line is too long: at most 65536 bytes", f);
		r->text[r->len++] = (char)c;
	}
	if (ferror(r->file))
		return fault_at(r, 0, "system", NULL, "the file cannot be read", f);
	if (r->line == 1 && read_mark(r, f) != 0)
		return -1;
	return r->len > 0 || c != EOF;
}

/* Whether the file ends in the middle of this line. */
static bool is_cut(const struct dump_reader *r)
{
	return feof(r->file) && r->text[0] == '{' && !strchr("}\r", r->text[r->len - 1]);
}

/* Like read_line(), but skips blank lines. */
static int next_line(struct dump_reader *r, struct fault *f)
{
	int found;

	do
		found = read_line(r, f);
	while (found == 1 && is_blank(r));
	return found;
}

/* Parses the line into a new object. Returns 1, 0 at the end, or -1 with f set. */
static int parse_line(struct dump_reader *r, json_t **object, struct fault *f)
{
	json_error_t error;

	*object = json_loadb(r->text, r->len, JSON_REJECT_DUPLICATES, &error);
	if (!*object && r->partial && is_cut(r))
		return 0;
	if (!*object)
		return fault_at(r, error.column > 0 ? error.column : 1, "malformed",
			"if it is not NDJSON, name its format with --format", error.text, f);
	if (json_is_object(*object))
		return 1;
	json_decref(*object);
	return fault_at(r, 1, "malformed", NULL, "the line is not a JSON object", f);
}

static int read_object(struct dump_reader *r, json_t **object, struct fault *f)
{
	int found = next_line(r, f);

	return found == 1 ? parse_line(r, object, f) : found;
}

/* ---- Head and tail ---- */

static int read_head(struct dump_reader *r, const json_t *line, struct fault *f)
{
	const char *format = json_string_value(json_object_get(line, "format"));
	const char *time = json_string_value(json_object_get(line, "time"));

	if (!format || strcmp(format, "dht") != 0)
		return fault_of(r, "format", "the export's format is not \"dht\"", f);
	if (json_integer_value(json_object_get(line, "version")) != DUMP_VERSION)
		return fault_of(r, "version", "the export's version is not 1", f);
	if (!time || dump_time_parse(time, &r->head.time_ms) != 0)
		return fault_of(r, "time", "time is not a date and time of RFC 3339", f);
	return 0;
}

static int hex_u64(const json_t *value, uint64_t *n)
{
	uint8_t bytes[8];

	if (json_string_length(value) != VERSION_LEN ||
		hex_decode(json_string_value(value), VERSION_LEN, bytes, sizeof(bytes)) != 8)
		return -1;
	*n = load_be64(bytes);
	return 0;
}

static int read_tail(struct dump_reader *r, const json_t *line, struct fault *f)
{
	const json_t *records = json_object_get(line, "records");
	struct dump_sum said = {.records = (uint64_t)json_integer_value(records)};
	char place[PLACE_MAX];

	r->ended = true;
	if (r->partial)
		return 0;
	if (!json_is_integer(records) || json_integer_value(records) < 0)
		return fault_of(r, "records", "records is not a whole number", f);
	if (hex_u64(json_object_get(line, "digest"), &said.digest) != 0)
		return fault_of(r, "digest", "digest does not have 16 hexadecimal digits", f);
	format_position(r, 0, place);
	return dump_check(r, &said, place, f) == 0 ? 0 : -1;
}

/* ---- Records ---- */

static int read_hash(
	struct dump_reader *r, const json_t *v, struct record_item *item, struct fault *f)
{
	int len = hex_decode(
		json_string_value(v), json_string_length(v), item->hash, sizeof(item->hash));

	if (!json_is_string(v) || len < 1)
		return fault_of(r, "hash", "hash does not have 2 to 128 hexadecimal digits", f);
	item->hash_len = (uint8_t)len;
	return 0;
}

static int read_place(
	struct dump_reader *r, const json_t *line, struct record *record, struct fault *f)
{
	const json_t *ip = json_object_get(line, "ip"), *port = json_object_get(line, "port");

	if (!json_is_string(ip) || ip_parse(json_string_value(ip), &record->ip) != 0)
		return fault_of(r, "ip", "ip is not an address", f);
	if (!json_is_integer(port) || json_integer_value(port) < 0 ||
		json_integer_value(port) > UINT16_MAX)
		return fault_of(r, "port", "port is not a number from 0 to 65535", f);
	record->port = (uint16_t)json_integer_value(port);
	return 0;
}

static int read_ttl(struct dump_reader *r, const json_t *v, struct record *record, struct fault *f)
{
	double ms = json_number_value(v) * 1000;

	if (!json_is_number(v) || !(ms >= 0) || !(ms < (double)(DUMP_END_MAX + 1)))
		return fault_of(r, "ttl", "ttl is not a number of seconds", f);
	record->expiry_ms = r->head.time_ms + (uint64_t)(ms + 0.5);
	if (record->expiry_ms > DUMP_END_MAX)
		record->expiry_ms = DUMP_END_MAX;
	return 0;
}

/* Parses the record's version, whose lowest bit means 'withdrawn'. If the line has no version, only
 * that bit is set. */
static int read_version(
	struct dump_reader *r, const json_t *line, struct record *record, struct fault *f)
{
	const json_t *version = json_object_get(line, "version");
	const json_t *withdrawn = json_object_get(line, "withdrawn");

	if (withdrawn && !json_is_boolean(withdrawn))
		return fault_of(r, "withdrawn", "withdrawn is neither true nor false", f);
	record->version = json_is_true(withdrawn);
	if (!version)
		return 0;
	if (hex_u64(version, &record->version) != 0)
		return fault_of(r, "version", "version does not have 16 hexadecimal digits", f);
	if ((record->version & 1) != json_is_true(withdrawn))
		return fault_of(r, "version",
			"version and withdrawn contradict each other: only a withdrawn record has "
			"an odd version",
			f);
	return 0;
}

static int read_record(
	struct dump_reader *r, const json_t *line, struct record_item *item, struct fault *f)
{
	int err = read_hash(r, json_object_get(line, "hash"), item, f);

	if (err == 0)
		err = read_place(r, line, &item->record, f);
	if (err == 0)
		err = read_ttl(r, json_object_get(line, "ttl"), &item->record, f);
	return err == 0 ? read_version(r, line, &item->record, f) : err;
}

/* Reads a line that is exactly as an export writes it, in a fraction of Jansson's time. It picks
 * the values from between the quotes without checks, because the record must give the same line
 * again. */
static bool read_unedited(const struct dump_reader *r, struct record_item *item)
{
	enum { HASH = 3, IP = 7, PORT = 10, TTL = 12, VERSION = 15 };
	char line[RECORD_LINE_MAX] = {}, *rest = line, *part[VERSION + 1], *dot;
	struct record *record = &item->record;

	memcpy(line, r->text, r->len < sizeof(line) ? r->len : 0);
	for (size_t i = 0; i < countof(part); i++)
		if (!(part[i] = strsep(&rest, "\"")))
			return false;
	int len = hex_decode_public(part[HASH], strlen(part[HASH]), item->hash, sizeof(item->hash));
	record->port = (uint16_t)strtoul(part[PORT] + 1, NULL, 10);
	record->expiry_ms = r->head.time_ms + 1000 * strtoull(part[TTL] + 1, &dot, 10);
	record->expiry_ms += strtoul(dot + 1, NULL, 10);
	record->version = strtoull(part[VERSION], NULL, 16);
	if (len < 1 || ip_parse(part[IP], &record->ip) != 0 ||
		record->expiry_ms < r->head.time_ms || record->expiry_ms > DUMP_END_MAX)
		return false;
	item->hash_len = (uint8_t)len;
	struct span hash = {item->hash, item->hash_len};
	return format_record(line, r->head.time_ms, hash, record) == r->len + 1 &&
	       memcmp(line, r->text, r->len) == 0;
}

/* ---- The whole file ---- */

#define CUT_SHORT "the export is cut short: its last line is missing"
#define NO_HEAD   "the first line is not the header {\"format\": \"dht\", \"version\": 1, …}"

/* Reads the header. If the first line is not a header, it is parsed again as a record. */
int dump_ndjson_open(struct dump_reader *r, struct fault *f)
{
	json_t *line = NULL;
	int found = read_object(r, &line, f), err;

	if (found < 0)
		return -1;
	bool is_head = found == 1 && json_object_get(line, "format");
	if (is_head)
		err = read_head(r, line, f);
	else
		err = r->partial ? 0
		                 : fault_at(r, 1, "format", "use --partial to import it anyway",
					   NO_HEAD, f);
	json_decref(line);
	r->again = found == 1 && !is_head;
	r->ended = found == 0;
	return err;
}

/* Parses a line after the header. Returns 1 for a record, 0 for the trailer, or -1 with f set. */
static int take_line(
	struct dump_reader *r, const json_t *line, struct record_item *item, struct fault *f)
{
	if (json_object_get(line, "hash") || !json_object_get(line, "records"))
		return read_record(r, line, item, f) == 0 ? 1 : -1;
	return read_tail(r, line, f);
}

static int expect_end(struct dump_reader *r, struct fault *f)
{
	json_t *line = NULL;
	int found = read_object(r, &line, f);

	if (found <= 0)
		return found;
	json_decref(line);
	return fault_at(r, 1, "malformed", NULL, "more data follows the end of the export", f);
}

int dump_ndjson_next(struct dump_reader *r, struct record_item *item, struct fault *f)
{
	json_t *line = NULL;

	if (r->ended)
		return 0;
	int found = r->again ? 1 : next_line(r, f);
	r->again = false;
	if (found == 1 && read_unedited(r, item))
		return 1;
	if (found == 1)
		found = parse_line(r, &line, f);
	if (found < 0)
		return -1;
	if (found == 0) {
		r->ended = true;
		return r->partial ? 0
		                  : fault_at(r, 0, "cutShort", "use --partial to import it anyway",
					    CUT_SHORT, f);
	}
	found = take_line(r, line, item, f);
	json_decref(line);
	return found == 0 ? expect_end(r, f) : found;
}
