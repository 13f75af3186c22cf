/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/value.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/units.h"
#include "base/utf8.h"
#include "conf/value_hint.h"

const char conf_command_line[] = "--set";

struct reading;

/* How to parse and store one enum setting_type. */
struct kind {
	int written; /* the libconfig type expected, as type_of() returns it */
	/* Parses one value of this type, or one element if the type is a list. */
	int (*read)(const struct reading *r);
	size_t size;        /* size of the field in the program's struct */
	size_t element;     /* size of an element if the field is a list, else 0 */
	const char *wanted; /* the expected form, for error messages */
};

/* The arguments of the read_…() functions. */
struct reading {
	const struct kind *kind;
	const struct setting *s;
	const struct conf_text *from; /* NULL: the command line */
	struct faults *f;
	const config_setting_t *v; /* the value to parse */
	const char *text;          /* v as a string, or NULL */
	void *field;
};

static void *field_of(const struct setting *s, void *values)
{
	return (char *)values + s->offset;
}

static const void *const_field_of(const struct setting *s, const void *values)
{
	return (const char *)values + s->offset;
}

static struct place place_of(const struct reading *r)
{
	return r->from ? conf_text_place(r->from, config_setting_source_line(r->v))
	               : (struct place){.file = conf_command_line};
}

[[gnu::format(printf, 2, 3)]] static int fault(const struct reading *r, const char *format, ...)
{
	char text[FAULT_TEXT_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	faults_add(r->f, place_of(r), r->s->path, "%s", text);
	return DHT_EINVAL;
}

static int out_of_memory(const struct reading *r)
{
	fault(r, "out of memory");
	return DHT_ENOMEM;
}

/* Returns v's type. libconfig has two integer types and two list types; each pair counts as one. */
static int type_of(const config_setting_t *v)
{
	int type = config_setting_type(v);

	if (type == CONFIG_TYPE_INT64)
		return CONFIG_TYPE_INT;
	return type == CONFIG_TYPE_ARRAY ? CONFIG_TYPE_LIST : type;
}

/* Describes v's type, for error messages. */
static const char *found(const config_setting_t *v)
{
	switch (type_of(v)) {
	case CONFIG_TYPE_GROUP: return "a group";
	case CONFIG_TYPE_INT: return "a whole number";
	case CONFIG_TYPE_FLOAT: return "a fraction";
	case CONFIG_TYPE_STRING: return "a string";
	case CONFIG_TYPE_BOOL: return "true or false";
	case CONFIG_TYPE_LIST: return "a list";
	default: return "nothing";
	}
}

static int read_bool(const struct reading *r)
{
	*(bool *)r->field = config_setting_get_bool(r->v);
	return 0;
}

static int read_int(const struct reading *r)
{
	long long n = config_setting_get_int64(r->v);

	/* libconfig turns a number that is too large for it into the largest one. */
	if (n == LLONG_MAX)
		return fault(r, "the number is too large (%" PRIu64 " to %" PRIu64 ")", r->s->min,
			r->s->max);
	if (n < 0 || (uint64_t)n < r->s->min || (uint64_t)n > r->s->max)
		return fault(r, "%lld is out of range (%" PRIu64 " to %" PRIu64 ")", n, r->s->min,
			r->s->max);
	*(uint64_t *)r->field = (uint64_t)n;
	return 0;
}

/* Durations and sizes: a number with a unit, in a string. */
static int read_scaled(const struct reading *r)
{
	bool is_time = r->s->type == SETTING_DURATION;
	char min[UNITS_TEXT_MAX], max[UNITS_TEXT_MAX], hint[VALUE_HINT_MAX];
	uint64_t n = 0;
	int err = is_time ? duration_parse(r->text, &n) : size_parse(r->text, &n);

	value_hint_scaled(r->text, is_time, hint);
	if ((err == DHT_EUNITS || err == DHT_EMALFORMED) && hint[0])
		return fault(r, "\"%s\" %s%s", r->text,
			is_time && r->text[strspn(r->text, " 0123456789")] == '\0' ? "has no unit"
										   : "is not known",
			hint);
	if (err == DHT_EUNITS && strchr(r->text, '.'))
		return fault(
			r, "\"%s\" has a fraction: use a whole number of a smaller unit", r->text);
	if (err == DHT_EUNITS && is_time)
		return fault(r, "\"%s\" has an unknown unit (ms, s, m, h, d)", r->text);
	if (err == DHT_EUNITS)
		return fault(r, "\"%s\" has an unknown unit (K, M, G, T%s)", r->text,
			r->s->or_share ? ", or a percentage" : "");
	if (err == DHT_EMALFORMED)
		return fault(r, "\"%s\" is not %s", r->text, r->kind->wanted);
	if (err == 0 && ((n >= r->s->min && n <= r->s->max) || (n == 0 && r->s->or_zero) ||
				(r->s->or_share && size_percent(n)))) {
		*(uint64_t *)r->field = n;
		return 0;
	}
	(is_time ? duration_format : size_format)(r->s->min, min);
	(is_time ? duration_format : size_format)(r->s->max, max);
	return fault(r, "\"%s\" is out of range (%s\"%s\" to \"%s\")", r->text,
		r->s->or_zero ? "\"0\", or " : "", min, max);
}

static bool has_control(const char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < ' ' || *text == 0x7f)
			return true;
	return false;
}

static int keep_text(const struct reading *r, char *copy)
{
	char **field = r->field;

	if (!copy)
		return out_of_memory(r);
	free(*field);
	*field = copy;
	return 0;
}

static int read_string(const struct reading *r)
{
	size_t len = strlen(r->text);

	if (len < r->s->min || len > r->s->max)
		return fault(r, "has %zu bytes, must have %" PRIu64 " to %" PRIu64, len, r->s->min,
			r->s->max);
	if (!utf8_valid((const uint8_t *)r->text, len) || has_control(r->text))
		return fault(r, "must be UTF-8 without control characters");
	if (r->s->is_label && strspn(r->text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
					      "0123456789.-_:/") < len)
		return fault(r, "may have only letters, digits and . - _ : /");
	return keep_text(r, strdup(r->text));
}

/* Returns the path, resolving a relative one against the folder of the configuration file that sets
 * it. The caller frees the result. */
static char *full_path(const struct reading *r)
{
	const char *file = place_of(r).file, *slash = strrchr(file, '/');
	char *full;

	if (r->text[0] == '/' || r->text[0] == '\0' || !slash)
		return strdup(r->text);
	return asprintf(&full, "%.*s/%s", (int)(slash - file), file, r->text) < 0 ? NULL : full;
}

static int read_path(const struct reading *r)
{
	if (has_control(r->text))
		return fault(r, "must not have control characters");
	return keep_text(r, full_path(r));
}

static int read_folder(const struct reading *r)
{
	struct folder_name *folder = r->field;

	if (r->text[0] == '\0' || has_control(r->text))
		return fault(r, "\"%s\" is not the name of a folder", r->text);
	char *full = full_path(r);
	if (!full)
		return out_of_memory(r);
	size_t len = strlen(full);
	if (len < sizeof(folder->path))
		memcpy(folder->path, full, len);
	free(full);
	return len < sizeof(folder->path) ? 0 : fault(r, "is too long for a folder's name");
}

static int read_user(const struct reading *r)
{
	struct user_name *user = r->field;
	size_t len = strlen(r->text);

	if (len == strspn(r->text, "@") || len >= sizeof(user->name) || has_control(r->text))
		return fault(
			r, "\"%s\" is not a user or a group: \"alice\" or \"@staff\"", r->text);
	memcpy(user->name, r->text, len);
	return 0;
}

#define HINT_LATE "; for an interface that may come late, name its network, as \"192.0.2.0/24\""

static int read_host(const struct reading *r)
{
	struct addr addr;
	struct ip ip;

	if (ip_parse(r->text, &ip) != 0 && named_address_read(r->text, r->field) == 0)
		return 0;
	if (ip_parse(r->text, &ip) != 0 && addr_parse(r->text, 0, &addr) == 0 && addr.port != 0)
		return fault(
			r, "\"%s\" is not an IP address: the port is listen.ports.client", r->text);
	if (ip_parse(r->text, &ip) != 0)
		return fault(r, "\"%s\" is not an IP address%s%s", r->text,
			value_hint_address(r->text),
			r->text[0] && !strpbrk(r->text, ".:/") ? HINT_LATE : "");
	if (ip_is_unspecified(&ip))
		return fault(r,
			"\"%s\" is not the address of one host: it belongs in "
			"listen.client_addresses",
			r->text);
	if (!ip_is_unicast(&ip))
		return fault(r, "\"%s\" is not the address of one host", r->text);
	*(struct named_address *)r->field = (struct named_address){.ip = ip};
	return 0;
}

static int read_endpoint(const struct reading *r)
{
	struct addr addr = {};
	bool is_given = r->text[0] != '\0' || r->kind->element;

	if (is_given && (addr_parse(r->text, 0, &addr) != 0 || addr.port == 0))
		return fault(r, "\"%s\" is not an address with a port, such as \"127.0.0.1:9470\"",
			r->text);
	if (is_given && !ip_is_unicast(&addr.ip) && !ip_is_unspecified(&addr.ip))
		return fault(r, "\"%s\" is neither one host's address nor a wildcard", r->text);
	if (is_given && ip_needs_interface(&addr.ip))
		return fault(r,
			"\"%s\" is a link-local address, which is not enough without an interface: "
			"use another address of this machine",
			r->text);
	*(struct addr *)r->field = addr;
	return 0;
}

static int read_announced(const struct reading *r)
{
	struct addr addr = {};

	if (r->text[0] != '\0' && (addr_parse(r->text, 0, &addr) != 0 || !ip_is_unicast(&addr.ip)))
		return fault(r,
			"\"%s\" is not the address of one host: \"192.0.2.7\" or "
			"\"192.0.2.7:8471\"",
			r->text);
	*(struct addr *)r->field = addr;
	return 0;
}

static int read_choice(const struct reading *r)
{
	char all[200] = "";
	size_t used = 0;

	for (size_t i = 0; r->s->words[i]; i++) {
		if (strcmp(r->text, r->s->words[i]) == 0) {
			*(uint64_t *)r->field = i;
			return 0;
		}
		int n = snprintf(
			all + used, sizeof(all) - used, "%s%s", i ? ", " : "", r->s->words[i]);
		used += (size_t)n;
		assert(used < sizeof(all));
	}
	return fault(r, "\"%s\" is not one of %s", r->text, all);
}

static int read_ip(const struct reading *r)
{
	struct ip *ip = r->field;

	if (ip_parse(r->text, ip) != 0)
		return fault(
			r, "\"%s\" is not an IP address%s", r->text, value_hint_address(r->text));
	if (!ip_is_unicast(ip) && !ip_is_unspecified(ip))
		return fault(r, "\"%s\" is neither one host's address nor a wildcard", r->text);
	return 0;
}

static int read_prefix(const struct reading *r)
{
	char hint[VALUE_HINT_MAX];

	switch (prefix_parse(r->text, r->field)) {
	case 0: return 0;
	case DHT_EINVAL:
		value_hint_prefix(r->text, hint);
		return fault(r, "\"%s\" has bits set beyond its prefix length%s", r->text, hint);
	default:
		return fault(r, "\"%s\" is not an IP address or prefix%s", r->text,
			value_hint_address(r->text));
	}
}

static int read_server(const struct reading *r)
{
	switch (server_name_parse(r->text, r->field)) {
	case 0: return 0;
	case DHT_EINVAL: return fault(r, "\"%s\" is not the address of one host", r->text);
	default:
		return fault(r, "\"%s\" is not a server: %s", r->text,
			strchr(r->text, '_')
				? "a host name must not have an underscore: write its address"
				: "\"HOST\", \"HOST:PORT\" or \"[IPV6]:PORT\"");
	}
}

/* ---- Lists ---- */

/* The common layout of struct ip_list, struct prefix_list and the other lists. */
struct list {
	void *v;
	size_t count;
};

static struct list get_list(const void *field)
{
	struct list list;

	memcpy(&list, field, sizeof(list));
	return list;
}

static void replace_list(void *field, struct list list)
{
	free(get_list(field).v);
	memcpy(field, &list, sizeof(list));
}

/* Parses all elements into a new array. Continues after an error, so that all errors are
 * reported. */
static int read_elements(const struct reading *r, struct list list)
{
	struct reading one = *r;
	int result = 0;

	for (unsigned i = 0; i < list.count; i++) {
		int err;
		one.v = config_setting_get_elem(r->v, i);
		one.text = config_setting_get_string(one.v);
		one.field = (char *)list.v + i * r->kind->element;
		if (one.text)
			err = r->kind->read(&one);
		else
			err = fault(&one, "element %u must be a string in quotes, not %s", i + 1,
				found(one.v));
		result = err ? err : result;
	}
	return result;
}

static int read_list(const struct reading *r)
{
	struct list list = {.count = (size_t)config_setting_length(r->v)};

	if (list.count > r->s->max)
		return fault(r, "has %zu elements, at most %" PRIu64 " are possible", list.count,
			r->s->max);
	list.v = calloc(list.count + 1, r->kind->element);
	if (!list.v)
		return out_of_memory(r);
	int err = read_elements(r, list);
	if (err)
		free(list.v);
	else
		replace_list(r->field, list);
	return err;
}

/* memcmp() is enough, because the elements have no padding and their unused bytes are zero. */
static bool lists_equal(struct list a, struct list b, size_t element)
{
	return a.count == b.count && (a.count == 0 || memcmp(a.v, b.v, a.count * element) == 0);
}

/* ---- Printing ---- */

/* Writes text in quotes, with the escapes that libconfig reads. */
static void print_quoted(const char *text, FILE *out)
{
	putc('"', out);
	for (; *text; text++) {
		if (*text == '"' || *text == '\\')
			putc('\\', out);
		putc(*text, out);
	}
	putc('"', out);
}

static void format_addr(const struct addr *addr, char text[static ADDR_TEXT_MAX])
{
	if (addr->port)
		addr_format(addr, text);
	else if (!ip_is_unspecified(&addr->ip))
		ip_format(&addr->ip, text);
}

/* Writes a value, or an element of a list. */
static void print_one(const struct setting *s, const void *value, FILE *out)
{
	char text[SERVER_NAME_MAX] = "";
	const uint64_t *n = value;

	switch (s->type) {
	case SETTING_GROUP: return;
	case SETTING_BOOL: fputs(*(const bool *)value ? "true" : "false", out); return;
	/* libconfig needs the suffix L for a number above 2^31 - 1. */
	case SETTING_INT: fprintf(out, "%" PRIu64 "%s", *n, *n > INT32_MAX ? "L" : ""); return;
	case SETTING_CHOICE: print_quoted(s->words[*n], out); return;
	case SETTING_STRING:
	case SETTING_PATH: print_quoted(*(char *const *)value, out); return;
	case SETTING_DURATION: duration_format(*n, text); break;
	case SETTING_SIZE: size_format(*n, text); break;
	case SETTING_HOST: named_address_format(value, text); break;
	case SETTING_ADDRESSES: ip_format(value, text); break;
	case SETTING_PREFIXES: prefix_format(value, text); break;
	case SETTING_SERVERS: server_name_format(value, text); break;
	case SETTING_FOLDERS: print_quoted(((const struct folder_name *)value)->path, out); return;
	case SETTING_USERS: print_quoted(((const struct user_name *)value)->name, out); return;
	case SETTING_ENDPOINT:
	case SETTING_ENDPOINTS:
	case SETTING_ANNOUNCED: format_addr(value, text); break;
	}
	print_quoted(text, out);
}

/* ---- The table of setting types ---- */

static const struct kind kinds[] = {
	[SETTING_GROUP] = {CONFIG_TYPE_NONE, NULL, 0, 0, "a group"},
	[SETTING_BOOL] = {CONFIG_TYPE_BOOL, read_bool, sizeof(bool), 0, "true or false"},
	[SETTING_INT] = {CONFIG_TYPE_INT, read_int, sizeof(uint64_t), 0, "a whole number"},
	[SETTING_DURATION] = {CONFIG_TYPE_STRING, read_scaled, sizeof(uint64_t), 0,
		"a duration in quotes, such as \"30s\" or \"24h\""},
	[SETTING_SIZE] = {CONFIG_TYPE_STRING, read_scaled, sizeof(uint64_t), 0,
		"a size in quotes, such as \"64M\""},
	[SETTING_STRING] = {CONFIG_TYPE_STRING, read_string, sizeof(char *), 0,
		"a string in quotes"},
	[SETTING_PATH] = {CONFIG_TYPE_STRING, read_path, sizeof(char *), 0, "a string in quotes"},
	[SETTING_HOST] = {CONFIG_TYPE_STRING, read_host, sizeof(struct named_address), 0,
		"an address in quotes"},
	[SETTING_ADDRESSES] = {CONFIG_TYPE_LIST, read_ip, sizeof(struct ip_list), sizeof(struct ip),
		"a list of addresses, such as ( \"192.0.2.7\", \"::1\" )"},
	[SETTING_PREFIXES] = {CONFIG_TYPE_LIST, read_prefix, sizeof(struct prefix_list),
		sizeof(struct prefix), "a list of prefixes, such as ( \"10.0.0.0/8\", \"::1\" )"},
	[SETTING_ENDPOINT] = {CONFIG_TYPE_STRING, read_endpoint, sizeof(struct addr), 0,
		"an address with a port in quotes, or \"\""},
	[SETTING_ANNOUNCED] = {CONFIG_TYPE_STRING, read_announced, sizeof(struct addr), 0,
		"an address in quotes, such as \"192.0.2.7\", or \"\""},
	[SETTING_SERVERS] = {CONFIG_TYPE_LIST, read_server, sizeof(struct server_list),
		sizeof(struct server_name),
		"a list of hosts, such as ( \"a.example.org\", \"192.0.2.7\" )"},
	[SETTING_ENDPOINTS] = {CONFIG_TYPE_LIST, read_endpoint, sizeof(struct endpoint_list),
		sizeof(struct addr),
		"a list of addresses with ports, such as ( \"192.0.2.7:8480\" )"},
	[SETTING_FOLDERS] = {CONFIG_TYPE_LIST, read_folder, sizeof(struct folder_list),
		sizeof(struct folder_name), "a list of folders, such as ( \"/srv/models\" )"},
	[SETTING_USERS] = {CONFIG_TYPE_LIST, read_user, sizeof(struct user_list),
		sizeof(struct user_name), "a list of users, such as ( \"alice\", \"@staff\" )"},
	[SETTING_CHOICE] = {CONFIG_TYPE_STRING, read_choice, sizeof(uint64_t), 0,
		"a string in quotes"},
};

static bool is_text(const struct setting *s)
{
	return s->type == SETTING_STRING || s->type == SETTING_PATH;
}

int value_store(const struct setting *s, const config_setting_t *v, const struct conf_text *from,
	void *values, struct faults *f)
{
	const struct kind *k = &kinds[s->type];
	struct reading r = {k, s, from, f, v, config_setting_get_string(v), field_of(s, values)};

	if (type_of(v) != k->written)
		return fault(&r, "must be %s, not %s", k->wanted, found(v));
	return k->element ? read_list(&r) : k->read(&r);
}

int value_store_default(const struct setting *s, void *values)
{
	struct faults f = {};
	config_t parsed;
	char *text;
	int err = DHT_ENOMEM;

	if (s->type == SETTING_GROUP)
		return 0;
	if (asprintf(&text, "v = %s;", s->initial) < 0)
		return DHT_ENOMEM;
	config_init(&parsed);
	if (config_read_string(&parsed, text))
		err = value_store(s, config_lookup(&parsed, "v"), NULL, values, &f);
	config_destroy(&parsed);
	free(text);
	faults_fini(&f);
	assert(err == 0 || err == DHT_ENOMEM);
	return err;
}

static void print_value(const struct setting *s, const void *values, FILE *out)
{
	const void *field = const_field_of(s, values);
	size_t element = kinds[s->type].element;

	if (!element) {
		print_one(s, field, out);
		return;
	}
	struct list list = get_list(field);
	fputs("(", out);
	for (size_t i = 0; i < list.count; i++) {
		fputs(i ? ", " : " ", out);
		print_one(s, (const char *)list.v + i * element, out);
	}
	fputs(list.count ? " )" : ")", out);
}

char *value_text(const struct setting *s, const void *values)
{
	char *text = NULL;
	size_t size = 0;

	/* A secret never goes through the stream, which would leave copies of it in freed
	 * memory. */
	if (s->secret)
		return strdup((*(char *const *)const_field_of(s, values))[0] ? "(secret)" : "\"\"");
	FILE *out = open_memstream(&text, &size);
	if (!out)
		return NULL;
	print_value(s, values, out);
	if (fclose(out) == 0)
		return text;
	free(text);
	return NULL;
}

uint64_t value_number(const struct setting *s, const void *values)
{
	assert(s->type == SETTING_INT || s->type == SETTING_DURATION || s->type == SETTING_SIZE ||
		s->type == SETTING_CHOICE);
	return *(const uint64_t *)const_field_of(s, values);
}

bool value_equal(const struct setting *s, const void *a, const void *b)
{
	const void *x = const_field_of(s, a), *y = const_field_of(s, b);
	const struct kind *k = &kinds[s->type];

	if (k->element)
		return lists_equal(get_list(x), get_list(y), k->element);
	if (is_text(s))
		return strcmp(*(char *const *)x, *(char *const *)y) == 0;
	if (s->type == SETTING_HOST)
		return named_address_equal(x, y);
	return memcmp(x, y, k->size) == 0;
}

void value_swap(const struct setting *s, void *a, void *b)
{
	char kept[sizeof(struct named_address)];
	size_t size = kinds[s->type].size;

	assert(size <= sizeof(kept));
	memcpy(kept, field_of(s, a), size);
	memcpy(field_of(s, a), field_of(s, b), size);
	memcpy(field_of(s, b), kept, size);
}

void value_fini(const struct setting *s, void *values)
{
	char **text = field_of(s, values);

	if (kinds[s->type].element)
		replace_list(field_of(s, values), (struct list){});
	if (!is_text(s))
		return;
	if (*text && s->secret)
		sodium_memzero(*text, strlen(*text));
	free(*text);
	*text = NULL;
}
