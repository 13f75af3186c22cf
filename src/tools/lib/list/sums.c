/* SPDX-License-Identifier: BSD-2-Clause */
#include "list/sums.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/bom.h"
#include "base/exitcode.h"
#include "base/hex.h"
#include "cli/text.h"
#include "list/columns.h"
#include "list/hashline.h"
#include "list/lines.h"
#include "sys/path.h"

#define FORMAT  "# dht index "
#define HEADER  FORMAT "1"
#define ARROW   " -> "
#define DIGITS  "0123456789"
#define HEX_LEN 64

static const char *const words[] = {[SUMS_FILE] = "# file ",
	[SUMS_EXECUTABLE] = "# executable ",
	[SUMS_FOLDER] = "# folder ",
	[SUMS_LINK] = "# link "};

static const char *const access_words[] = {
	[SUMS_GROUP] = "# private to group", [SUMS_OWNER] = "# private"};

static const char *const top_words[] = {
	[SUMS_GROUP] = "# top private to group", [SUMS_OWNER] = "# top private"};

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
	struct sums_entry *kept = &s->entries[s->count];
	*kept = *e;
	kept->name = strdup(e->name);
	kept->target = e->target ? strdup(e->target) : NULL;
	if (!kept->name || (e->target && !kept->target)) {
		free(kept->name);
		free(kept->target);
		return fault_set(f, EXIT_FAILED, "memory", NULL, "out of memory for the list");
	}
	s->count++;
	return 0;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct sums_entry *)a)->name, ((const struct sums_entry *)b)->name);
}

void sums_sort(struct sums *s)
{
	size_t in_order = 1;

	/* A list of dht index is sorted already. */
	while (in_order < s->count &&
		by_name(&s->entries[in_order - 1], &s->entries[in_order]) <= 0)
		in_order++;
	if (in_order < s->count)
		qsort(s->entries, s->count, sizeof(*s->entries), by_name);
}

void sums_free(struct sums *s)
{
	for (size_t i = 0; i < s->count; i++) {
		free(s->entries[i].name);
		free(s->entries[i].target);
	}
	free(s->entries);
	*s = (struct sums){};
}

/* ---- Searching ---- */

/* Returns the index of the first entry that does not sort before the name followed by `end`. */
static size_t search(const struct sums *s, const char *name, char end)
{
	size_t len = strlen(name), low = 0, high = s->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const char *other = s->entries[middle].name;
		int order = strncmp(other, name, len);
		if (order < 0 || (order == 0 && (unsigned char)other[len] < (unsigned char)end))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct sums_entry *sums_find(const struct sums *s, const char *name)
{
	size_t at = search(s, name, '\0');

	return at < s->count && strcmp(s->entries[at].name, name) == 0 ? &s->entries[at] : NULL;
}

const uint8_t sums_empty_hash[32] = {0xe3, 0xb0, 0xc4, 0x42, 0x98, 0xfc, 0x1c, 0x14, 0x9a, 0xfb,
	0xf4, 0xc8, 0x99, 0x6f, 0xb9, 0x24, 0x27, 0xae, 0x41, 0xe4, 0x64, 0x9b, 0x93, 0x4c, 0xa4,
	0x95, 0x99, 0x1b, 0x78, 0x52, 0xb8, 0x55};

bool sums_looks_public(const struct sums *s, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", name);
	for (char *end = path + strlen(path); end; end = strrchr(path, '/')) {
		*end = '\0';
		const struct sums_entry *e = sums_find(s, path);
		if (e && e->access != SUMS_PUBLIC)
			return false;
	}
	return true;
}

bool sums_is_public_file(const struct sums *s, const struct sums_entry *e)
{
	return s->top == SUMS_PUBLIC && sums_is_file(e) && sums_looks_public(s, e->name) &&
	       memcmp(e->sha256, sums_empty_hash, sizeof(e->sha256)) != 0;
}

bool sums_has_below(const struct sums *s, const char *name)
{
	size_t at = search(s, name, '/'), len = strlen(name);

	return at < s->count && strncmp(s->entries[at].name, name, len) == 0 &&
	       s->entries[at].name[len] == '/';
}

bool sums_covers(const struct sums *s, const char *name)
{
	for (size_t i = 0; i < s->count; i++)
		if (!s->entries[i].name[0] || path_is_within(name, s->entries[i].name))
			return true;
	return false;
}

void sums_remove(struct sums *s, const char *name)
{
	struct sums_entry *e = sums_find(s, name);

	if (!e)
		return;
	free(e->name);
	free(e->target);
	s->count--;
	memmove(e, e + 1, (size_t)(s->entries + s->count - e) * sizeof(*e));
}

/* ---- Names ---- */

bool sums_stays_inside(const char *name, const char *target)
{
	size_t depth = 0;

	for (const char *at = name; (at = strchr(at, '/')); at++)
		depth++;
	return path_climb(target) <= depth;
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
	return part_name_parse(name, NULL) ? "is the name of an unfinished download" : NULL;
}

/* ---- Writing ---- */

static void write_escaped(const char *text, const char *special, FILE *out)
{
	for (;; text++) {
		size_t plain = strcspn(text, special);
		fwrite(text, 1, plain, out);
		text += plain;
		if (!*text)
			return;
		putc('\\', out);
		putc(*text == '\n' ? 'n' : *text == '\r' ? 'r' : *text, out);
	}
}

static void write_file(const struct sums_entry *e, FILE *out)
{
	static const char special[] = "\\\n\r";
	char hex[HEX_LEN + 1];

	hex_encode_public(e->sha256, sizeof(e->sha256), hex);
	if (e->size != SUMS_NO_SIZE)
		fprintf(out, "%s%" PRIu64 "\n", words[e->kind], e->size);
	/* Write a file named "-" as "./-", because sha256sum would read standard input. */
	fprintf(out, "%s%s  %s", strpbrk(e->name, special) ? "\\" : "", hex,
		strcmp(e->name, "-") == 0 ? "./" : "");
	write_escaped(e->name, special, out);
}

static void write_entry(const struct sums_entry *e, FILE *out)
{
	static const char special[] = "\\\n\r>";

	if (e->access != SUMS_PUBLIC)
		fprintf(out, "%s\n", access_words[e->access]);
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

void sums_write(const struct sums *s, FILE *out)
{
	fputs(HEADER "\n", out);
	if (s->top != SUMS_PUBLIC)
		fprintf(out, "%s\n", top_words[s->top]);
	for (size_t i = 0; i < s->count; i++)
		write_entry(&s->entries[i], out);
}

/* ---- Reading ---- */

/* The parts of a list with a cleartext signature. */
enum armor { ARMOR_NONE, ARMOR_HEADERS, ARMOR_TEXT, ARMOR_SIGNATURE, ARMOR_END };

struct reader {
	struct sums *sums;
	const char *source;
	struct fault *fault;
	bool is_index;
	enum armor armor;
	size_t first; /* the index of the first entry that this reader has added */
	struct columns columns;
	struct sums_entry next;    /* what comments have said about the next entry */
	char whole[LINES_LEN_MAX]; /* the unparsed line, for error messages */
	struct lines lines;
};

static int refuse_line(const struct reader *r, const char *why, const char *hint)
{
	return fault_set(r->fault, EXIT_USAGE, "badList", hint, "%s, line %zu: '%.200s' %s",
		r->source, r->lines.number, r->whole, why);
}

static int refuse_cut(const struct reader *r, const char *where)
{
	return fault_set(r->fault, EXIT_USAGE, "badList", NULL, "%s is cut off: it ends %s",
		r->source, where);
}

static int take_entry(struct reader *r, struct sums_entry *e)
{
	const char *why = tidy_name(e->name);

	r->next = (struct sums_entry){.size = SUMS_NO_SIZE};
	if (!why && e->target && !sums_stays_inside(e->name, e->target))
		why = "is a link that may lead out of the folder";
	if (why)
		return refuse_line(r, why, "a list may only name what is inside its folder");
	return hidden_is_own(e->name) ? 0 : sums_add(r->sums, e, r->fault);
}

static int read_comment(struct reader *r, char *line)
{
	struct sums_entry e = {.size = SUMS_NO_SIZE, .access = r->next.access};

	for (enum sums_access access = SUMS_GROUP; access <= SUMS_OWNER; access++) {
		if (strcmp(line, access_words[access]) == 0)
			r->next.access = access;
		if (strcmp(line, top_words[access]) == 0)
			r->sums->top = access;
	}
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

static int read_header(struct reader *r, const char *line)
{
	if (r->sums->count > r->first && !r->is_index)
		return refuse_line(
			r, "is not at the start of the list", "fetch one list at a time");
	if (strncmp(line, HEADER, strlen(HEADER)) != 0 ||
		line[strlen(HEADER) + strspn(line + strlen(HEADER), " \t")] != '\0')
		return refuse_line(r, "is a version that this dht cannot read", "upgrade dht");
	r->is_index = true;
	return 0;
}

/* Turns a path from Windows into ours. Programs of Unix escape a line whose name has a backslash,
 * unless they end their lines with a zero byte. */
static int read_windows_path(struct reader *r, char *name)
{
	if (name[0] && name[1] == ':' && (name[2] == '\\' || name[2] == '/'))
		return refuse_line(r, "is an absolute path", "make the list with relative paths");
	for (char *at = name; (at = strchr(at, '\\'));) {
		*at = '/';
		r->sums->remark = "has paths of Windows: each \\ is read as /";
	}
	return 0;
}

/* The fast path, for "HASH  NAME" as dht index writes it if nothing is escaped. */
static bool read_plain_line(const char *line, struct dht_hash *hash, char *name)
{
	size_t len = strlen(line);

	if (len <= HEX_LEN + 2 || memcmp(line + HEX_LEN, "  ", 2) != 0 ||
		hex_decode_public(line, HEX_LEN, hash->bytes, sizeof(hash->bytes)) < 0)
		return false;
	hash->len = HEX_LEN / 2;
	strcpy(name, line + HEX_LEN + 2);
	return true;
}

static int read_file_line(struct reader *r, char *line)
{
	bool is_exact = r->is_index || r->lines.ending == '\0';
	bool is_escaped = line[strspn(line, " \t")] == '\\';
	char name[LINES_LEN_MAX];
	struct sums_entry e = r->next;
	struct dht_hash hash;
	struct columns columns = r->columns;

	columns_note(&columns, is_exact ? "" : line);
	bool is_plain = r->is_index && read_plain_line(line, &hash, name);
	int found = is_plain ? 1 : hashline_read_named(line, &hash, name);
	if (found == 0)
		return 0;
	if (found < 0 || hash.len != sizeof(e.sha256))
		return refuse_line(
			r, "has no SHA-256", "make the list with dht index or sha256sum");
	r->columns = columns;
	if (!is_exact && !is_escaped && read_windows_path(r, name) != 0)
		return r->fault->status;
	if (!*name)
		dht_hash_format(&hash, name);
	memcpy(e.sha256, hash.bytes, sizeof(e.sha256));
	e.name = name;
	return take_entry(r, &e);
}

/* Follows the parts of a signed list. Returns whether the line belongs to the signature's frame. */
static bool is_armor(struct reader *r, const char *line)
{
	static const char *const ends[] = {[ARMOR_NONE] = "-----BEGIN PGP SIGNED MESSAGE-----",
		[ARMOR_HEADERS] = "",
		[ARMOR_TEXT] = "-----BEGIN PGP SIGNATURE-----",
		[ARMOR_SIGNATURE] = "-----END PGP SIGNATURE-----"};

	if (r->armor == ARMOR_END || (r->armor == ARMOR_NONE && r->sums->count > r->first))
		return false;
	if (strcmp(line, ends[r->armor]) != 0)
		return r->armor == ARMOR_HEADERS || r->armor == ARMOR_SIGNATURE;
	r->armor++;
	return true;
}

static int read_line(struct reader *r, char *line, size_t len)
{
	int mark = r->lines.number == 1 ? bom_len(line, len) : 0;

	if (mark < 0)
		return fault_set(r->fault, EXIT_USAGE, "badList", BOM_UTF16,
			"%s is not a checksum list", r->source);
	memcpy(r->whole, line + mark, len - (size_t)mark + 1);
	if (strlen(line) != len)
		return refuse_line(r, "has a zero byte", NULL);
	line += mark;
	if (is_armor(r, line))
		return 0;
	/* gpg would call the signature good, although it does not cover such a line. */
	if (r->armor == ARMOR_END && line[strspn(line, " \t")] != '\0')
		return refuse_line(r, "comes after the signature", NULL);
	if (r->armor == ARMOR_TEXT && strncmp(line, "- ", 2) == 0)
		line += 2;
	bool is_header = strncmp(line, FORMAT, strlen(FORMAT)) == 0 &&
	                 strspn(line + strlen(FORMAT), DIGITS) > 0;
	if ((r->is_index || is_header) && r->lines.at_end)
		return refuse_cut(r, "within a line");
	if (is_header)
		return read_header(r, line);
	return r->is_index && *line == '#' ? read_comment(r, line) : read_file_line(r, line);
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

bool sums_are_alike(const struct sums_entry *a, const struct sums_entry *b)
{
	return a->kind == b->kind && a->access == b->access &&
	       memcmp(a->sha256, b->sha256, sizeof(a->sha256)) == 0 &&
	       (!a->target || strcmp(a->target, b->target) == 0);
}

/* Removes duplicate entries from the sorted list. If two entries have the same name but differ,
 * returns that name; otherwise NULL. */
static const char *drop_doubles(struct sums *s)
{
	size_t kept = 0;

	for (size_t i = 1; i < s->count; i++)
		if (by_name(&s->entries[i - 1], &s->entries[i]) == 0 &&
			!sums_are_alike(&s->entries[i - 1], &s->entries[i]))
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

static int check_names(struct sums *s, const char *source, struct fault *f)
{
	const char *twice = drop_doubles(s);

	if (twice)
		return fault_set(f, EXIT_USAGE, "badList", NULL,
			"%s has '%.200s' twice, with different contents", source, twice);
	for (size_t i = 0; i + 1 < s->count; i++) {
		const struct sums_entry *e = &s->entries[i];
		/* If any other name begins with this name, the next one in the order does. */
		bool is_prefix = strncmp(e->name, e[1].name, strlen(e->name)) == 0;
		if (is_prefix && e->kind != SUMS_FOLDER && sums_has_below(s, e->name))
			return fault_set(f, EXIT_USAGE, "badList", NULL,
				"%s has names below '%.200s', which is not a folder", source,
				e->name);
	}
	return 0;
}

/* Takes the columns out of the names that all lines have turned out to have. */
static int drop_columns(struct reader *r)
{
	enum columns_form form = columns_form(&r->columns);

	if (form == COLUMNS_UNCLEAR)
		return fault_set(r->fault, EXIT_USAGE, "badList",
			"put two spaces between each hash and its name, and nothing else",
			"%s has a mode or a size before each name, or all its names begin alike",
			r->source);
	for (size_t i = r->first; form != COLUMNS_NONE && i < r->sums->count; i++) {
		char *name = r->sums->entries[i].name;
		columns_drop(form, name);
		snprintf(r->whole, sizeof(r->whole), "%s", name);
		const char *why = tidy_name(name);
		if (!why && hidden_is_own(name))
			why = "is a name that dht keeps for itself";
		if (why)
			return fault_set(r->fault, EXIT_USAGE, "badList",
				"a list may only name what is inside its folder", "%s: '%.200s' %s",
				r->source, r->whole, why);
		if (form == COLUMNS_PADDED)
			r->sums->remark = "has blanks before each name: they are left out";
	}
	return 0;
}

int sums_read_more(struct sums *s, int fd, const char *source, struct fault *f)
{
	struct reader r = {.sums = s,
		.source = source,
		.fault = f,
		.first = s->count,
		.next.size = SUMS_NO_SIZE};

	lines_init(&r.lines, fd);
	int status = read_lines(&r);
	if (status == 0 && r.armor != ARMOR_NONE && r.armor != ARMOR_END)
		status = refuse_cut(&r, "before its signature does");
	if (status == 0 && (r.next.size != SUMS_NO_SIZE || r.next.access != SUMS_PUBLIC))
		status = refuse_cut(&r, "within an entry");
	if (status == 0)
		status = drop_columns(&r);
	s->is_index = r.is_index;
	s->is_signed = r.armor != ARMOR_NONE;
	if (status == 0)
		sums_sort(s);
	return status;
}

int sums_read(struct sums *s, int fd, const char *source, struct fault *f)
{
	if (sums_read_more(s, fd, source, f) != 0)
		return f->status;
	if (s->count == 0 && !s->is_index)
		return fault_set(f, EXIT_USAGE, "badList", NULL, "%s names no file", source);
	return check_names(s, source, f);
}

bool sums_begins_well(const void *data, size_t len)
{
	const char *text = data;
	struct sums s = {};
	struct fault f = {};
	struct reader r = {.sums = &s, .source = "", .fault = &f, .next.size = SUMS_NO_SIZE};
	size_t whole = len;

	while (whole > 0 && !memchr("\n\r", text[whole - 1], sizeof("\n\r")))
		whole--;
	if (len - whole >= LINES_LEN_MAX)
		return false;
	int fd = memfd_create("list", MFD_CLOEXEC);
	if (fd < 0)
		return true;
	lines_init(&r.lines, fd);
	bool is_good = pwrite(fd, text, whole, 0) != (ssize_t)whole || read_lines(&r) != EXIT_USAGE;
	/* A file that begins with zero bytes, such as a disk image, reads as empty lines. */
	is_good = is_good && (s.count > 0 || !memchr(text, '\0', whole));
	sums_free(&s);
	close(fd);
	return is_good;
}

bool sums_is_index_file(int fd)
{
	char start[sizeof(FORMAT) - 1];
	ssize_t len = pread(fd, start, sizeof(start), 0);

	return len == 0 || (len == sizeof(start) && memcmp(start, FORMAT, sizeof(start)) == 0);
}
