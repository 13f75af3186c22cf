/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dht/sums.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/bom.h"
#include "base/exitcode.h"
#include "base/hex.h"
#include "tools/common/text.h"
#include "tools/dht/hashline.h"
#include "tools/dht/lines.h"

#define HEADER  "# dht index 1"
#define ARROW   " -> "
#define HEX_LEN 64

static const char *const words[] = {[SUMS_FILE] = "# file ",
	[SUMS_EXECUTABLE] = "# executable ",
	[SUMS_FOLDER] = "# folder ",
	[SUMS_LINK] = "# link "};

int sums_add(struct sums *s, const struct sums_entry *e, struct fault *f)
{
	if (s->count == SUMS_ENTRIES_MAX)
		return fault_set(f, EXIT_FAILED, "tooMany", "make several lists",
			"a list may have %d names at most", SUMS_ENTRIES_MAX);
	if (s->count == s->capacity) {
		size_t capacity = s->capacity > 0 ? 2 * s->capacity : 64;
		struct sums_entry *entries = reallocarray(s->entries, capacity, sizeof(*entries));
		if (!entries)
			return fault_set(
				f, EXIT_FAILED, "memory", NULL, "out of memory for the list");
		s->entries = entries;
		s->capacity = capacity;
	}
	struct sums_entry *kept = &s->entries[s->count++];
	*kept = *e;
	kept->name = strdup(e->name);
	kept->target = e->target ? strdup(e->target) : NULL;
	if (!kept->name || (e->target && !kept->target))
		return fault_set(f, EXIT_FAILED, "memory", NULL, "out of memory for the list");
	return 0;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct sums_entry *)a)->name, ((const struct sums_entry *)b)->name);
}

void sums_sort(struct sums *s)
{
	if (s->count > 0)
		qsort(s->entries, s->count, sizeof(*s->entries), by_name);
}

void sums_free(struct sums *s)
{
	for (size_t i = 0; i < s->count; i++) {
		free(s->entries[i].name);
		free(s->entries[i].target);
	}
	free(s->entries);
	*s = (struct sums){0};
}

/* ---- Names ---- */

bool sums_stays_inside(const char *name, const char *target)
{
	size_t depth = 0;

	for (const char *at = name; (at = strchr(at, '/')); at++)
		depth++;
	if (*target == '/' || *target == '\0')
		return false;
	for (size_t len; *target; target += len + strspn(target + len, "/")) {
		len = strcspn(target, "/");
		if (len == 2 && strncmp(target, "..", 2) == 0) {
			if (depth-- == 0)
				return false;
		} else if (len != 1 || *target != '.') {
			depth = 0;
		}
	}
	return true;
}

bool sums_is_part(const char *name)
{
	const char *slash = strrchr(name, '/'), *last = slash ? slash + 1 : name;

	return strspn(last, "0123456789abcdef") == HEX_LEN && last[HEX_LEN] == '.' &&
	       strcmp(strrchr(last, '.'), ".part") == 0;
}

/* Removes "." and doubled slashes. Returns what is wrong with the name, or NULL. */
static const char *tidy_name(char *name)
{
	char *out = name;

	if (*name == '/')
		return "is an absolute path";
	for (const char *at = name; *at; at += strspn(at, "/")) {
		size_t len = strcspn(at, "/");
		if (len == 2 && strncmp(at, "..", 2) == 0)
			return "has '..'";
		if (len > NAME_MAX)
			return "is too long";
		if (len != 1 || *at != '.') {
			if (out > name)
				*out++ = '/';
			memmove(out, at, len);
			out += len;
		}
		at += len;
	}
	*out = '\0';
	if (out == name)
		return "names no file";
	if (out - name >= PATH_MAX)
		return "is too long";
	return sums_is_part(name) ? "is the name of an unfinished download" : NULL;
}

/* ---- Writing ---- */

static void write_escaped(const char *text, const char *special, FILE *out)
{
	for (; *text; text++) {
		if (strchr(special, *text))
			putc('\\', out);
		putc(*text == '\n' ? 'n' : *text == '\r' ? 'r' : *text, out);
	}
}

static void write_file(const struct sums_entry *e, FILE *out)
{
	static const char special[] = "\\\n\r";
	char hex[HEX_LEN + 1];

	hex_encode(e->sha256, sizeof(e->sha256), hex);
	if (e->size != SUMS_NO_SIZE)
		fprintf(out, "%s%" PRIu64 "\n", words[e->kind], e->size);
	/* Write a file named "-" as "./-", because sha256sum would read standard input. */
	fprintf(out, "%s%s  %s", strpbrk(e->name, special) ? "\\" : "", hex,
		strcmp(e->name, "-") == 0 ? "./" : "");
	write_escaped(e->name, special, out);
}

void sums_write(const struct sums *s, FILE *out)
{
	static const char special[] = "\\\n\r>";

	fputs(HEADER "\n", out);
	for (size_t i = 0; i < s->count; i++) {
		const struct sums_entry *e = &s->entries[i];
		if (sums_is_file(e)) {
			write_file(e, out);
		} else {
			fputs(words[e->kind], out);
			write_escaped(e->name, special, out);
		}
		if (e->kind == SUMS_LINK) {
			fputs(ARROW, out);
			write_escaped(e->target, special, out);
		}
		putc('\n', out);
	}
}

/* ---- Reading ---- */

struct reader {
	struct sums *sums;
	const char *source;
	struct fault *fault;
	bool is_index;
	struct sums_entry next;    /* the size and kind that a comment gave for the next file */
	char whole[LINES_LEN_MAX]; /* the unparsed line, for error messages */
	struct lines lines;
};

static int refuse_line(const struct reader *r, const char *why, const char *hint)
{
	return fault_set(r->fault, EXIT_USAGE, "badList", hint, "%s, line %zu: '%.200s' %s",
		r->source, r->lines.number, r->whole, why);
}

static int take_entry(struct reader *r, struct sums_entry *e)
{
	const char *why = tidy_name(e->name);

	if (!why && e->target && !sums_stays_inside(e->name, e->target))
		why = "is a link that may lead out of the folder";
	if (why)
		return refuse_line(r, why, "a list may only name what is inside its folder");
	return sums_add(r->sums, e, r->fault);
}

static int read_comment(struct reader *r, char *line)
{
	struct sums_entry e = {.size = SUMS_NO_SIZE};

	while (strncmp(line, words[e.kind], strlen(words[e.kind])) != 0)
		if (e.kind++ == SUMS_LINK)
			return 0;
	e.name = line + strlen(words[e.kind]);
	if (sums_is_file(&e)) {
		r->next.kind = e.kind;
		return text_parse_number(e.name, INT64_MAX, &r->next.size)
		               ? 0
		               : refuse_line(r, "has no size", NULL);
	}
	if (e.kind == SUMS_LINK) {
		char *arrow = strstr(e.name, ARROW);
		if (!arrow)
			return refuse_line(r, "has no target", NULL);
		*arrow = '\0';
		e.target = arrow + strlen(ARROW);
		hashline_unescape(e.target);
	}
	hashline_unescape(e.name);
	return take_entry(r, &e);
}

static int read_line(struct reader *r, char *line, size_t len)
{
	int mark = r->lines.number == 1 ? bom_len(line, len) : 0;
	char name[LINES_LEN_MAX];
	struct sums_entry e = r->next;
	struct dht_hash hash;

	if (mark < 0)
		return fault_set(r->fault, EXIT_USAGE, "badList", BOM_UTF16,
			"%s is not a checksum list", r->source);
	snprintf(r->whole, sizeof(r->whole), "%s", line + mark);
	if (strlen(line) != len)
		return refuse_line(r, "has a zero byte", NULL);
	line += mark;
	r->is_index = r->is_index || (r->lines.number == 1 && strcmp(line, HEADER) == 0);
	if (r->is_index && *line == '#')
		return read_comment(r, line);
	int found = hashline_read_named(line, &hash, name);
	if (found == 0)
		return 0;
	if (found < 0 || hash.len != sizeof(e.sha256))
		return refuse_line(
			r, "has no SHA-256", "make the list with dht index or sha256sum");
	if (!*name)
		dht_hash_format(&hash, name);
	memcpy(e.sha256, hash.bytes, sizeof(e.sha256));
	e.name = name;
	r->next = (struct sums_entry){.size = SUMS_NO_SIZE};
	return take_entry(r, &e);
}

static int read_lines(struct reader *r)
{
	size_t len, bytes = 0;
	char *line;

	for (;;) {
		switch (lines_next(&r->lines, &line, &len)) {
		case LINES_END: return 0;
		case LINES_NOT_YET:
			poll(&(struct pollfd){.fd = r->lines.fd, .events = POLLIN}, 1, -1);
			continue;
		case LINES_ERROR:
			return fault_set(r->fault, EXIT_FAILED, "unreadable", NULL,
				"%s cannot be read: %s", r->source, strerror(errno));
		case LINES_TOO_LONG:
			return fault_set(r->fault, EXIT_USAGE, "badList", NULL,
				"%s, line %zu is too long", r->source, r->lines.number);
		case LINES_LINE: break;
		}
		bytes += len + 1;
		if (bytes > SUMS_BYTES_MAX)
			return fault_set(r->fault, EXIT_FAILED, "tooMany", "make several lists",
				"a list may have 1 GiB at most");
		if (read_line(r, line, len) != 0)
			return r->fault->status;
	}
}

static bool are_equal(const struct sums_entry *a, const struct sums_entry *b)
{
	return a->kind == b->kind && memcmp(a->sha256, b->sha256, sizeof(a->sha256)) == 0 &&
	       (!a->target || strcmp(a->target, b->target) == 0);
}

/* Removes duplicate entries from the sorted list. If two entries have the same name but differ,
 * returns that name; otherwise NULL. */
static const char *drop_doubles(struct sums *s)
{
	size_t kept = 0;

	for (size_t i = 1; i < s->count; i++)
		if (by_name(&s->entries[i - 1], &s->entries[i]) == 0 &&
			!are_equal(&s->entries[i - 1], &s->entries[i]))
			return s->entries[i].name;
	for (size_t i = 0; i < s->count; i++) {
		if (kept > 0 && by_name(&s->entries[kept - 1], &s->entries[i]) == 0) {
			free(s->entries[i].name);
			free(s->entries[i].target);
		} else {
			s->entries[kept++] = s->entries[i];
		}
	}
	s->count = kept;
	return NULL;
}

/* Whether the sorted list has a name inside entries[index], that is, one that begins with that
 * entry's name and a slash. */
static bool has_names_below(const struct sums *s, size_t index)
{
	const char *name = s->entries[index].name;
	size_t len = strlen(name), low = index + 1, high = s->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const char *other = s->entries[middle].name;
		int order = strncmp(other, name, len) != 0 ? 1 : (unsigned char)other[len] - '/';
		if (order == 0)
			return true;
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return false;
}

static int check_names(struct sums *s, const char *source, struct fault *f)
{
	const char *twice = drop_doubles(s);

	if (twice)
		return fault_set(f, EXIT_USAGE, "badList", NULL,
			"%s has '%.200s' twice, with different contents", source, twice);
	for (size_t i = 0; i < s->count; i++)
		if (s->entries[i].kind != SUMS_FOLDER && has_names_below(s, i))
			return fault_set(f, EXIT_USAGE, "badList", NULL,
				"%s has names below '%.200s', which is not a folder", source,
				s->entries[i].name);
	return 0;
}

int sums_read(struct sums *s, int fd, const char *source, struct fault *f)
{
	struct reader r = {.sums = s, .source = source, .fault = f, .next.size = SUMS_NO_SIZE};

	lines_init(&r.lines, fd);
	if (read_lines(&r) != 0)
		return f->status;
	if (s->count == 0 && !r.is_index)
		return fault_set(f, EXIT_USAGE, "badList", NULL, "%s names no file", source);
	sums_sort(s);
	return check_names(s, source, f);
}
