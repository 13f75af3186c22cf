/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/profile.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ini.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/addr.h"
#include "base/bom.h"
#include "base/suggest.h"
#include "base/units.h"
#include "client/dht.h"
#include "client/server_names.h"

#define FOLDER_MAX   (PATH_MAX - 15) /* leaves room for "/dht/client.ini" */
#define SECTION_MAX  49              /* inih cuts a longer name */
#define SERVER_MAX   256
#define LINE_SIZE    (4096 + 2) /* with the newline and the NUL */
#define BLANKS       " \t\r\n\v\f"
#define SECTION_HINT "[default] or [profile NAME]"
#define SERVER_HINT  "HOST, HOST:PORT or [IPV6]:PORT, with commas between several"
#define SYNTAX_HINT  SECTION_HINT ", and NAME = VALUE below it"

enum row {
	ROW_SERVER,
	ROW_DISCOVER,
	ROW_KEY,
	ROW_TIMEOUT,
	ROW_TRIES,
	ROW_RETRIES,
	ROW_OUTPUT,
	ROWS
};

static const char *const row_names[ROWS] = {
	"server", "discover", "key", "timeout", "tries", "retries", "output"};

/* A file while inih parses it. */
struct parse {
	FILE *file;
	const char *path;
	int line;
	char text[LINE_SIZE]; /* all of that line */
	struct profile *profile;
	const char *name;      /* the wanted profile, or NULL */
	struct settings *into; /* the settings of this section; NULL before the first section */
	int set_on[ROWS];      /* the line of each setting in this section; 0: not set */
	bool found;            /* the wanted profile was there */
	FILE *names;           /* gets a line with the name of each profile; or NULL */
	struct profile_error *fault;
};

/* Records an error, unless one is recorded already. hint may be NULL. Returns the first error. */
[[gnu::format(printf, 3, 4)]] static int fail(
	struct profile_error *e, const char *hint, const char *format, ...)
{
	va_list args;

	if (e->error != 0)
		return e->error;
	snprintf(e->hint, sizeof(e->hint), "%s", hint ? hint : "");
	va_start(args, format);
	vsnprintf(e->message, sizeof(e->message), format, args);
	va_end(args);
	return e->error = DHT_ERR_CONFIG;
}

static void fail_memory(struct profile_error *e)
{
	fail(e, NULL, "out of memory");
	e->error = DHT_ERR_MEMORY;
}

static int fault_here(struct parse *p, const char *hint, const char *what, const char *word)
{
	return fail(p->fault, hint, "%s:%d: '%s' %s", p->path, p->line, word, what);
}

/* ---- Lines and sections: what inih does not report ---- */

/* The NAME in "profile NAME"; NULL for anything else. */
static const char *profile_name(const char *section)
{
	size_t n = strlen("profile");

	if (strncmp(section, "profile", n) != 0 || (section[n] != ' ' && section[n] != '\t'))
		return NULL;
	section += n + strspn(section + n, " \t");
	return *section ? section : NULL;
}

/* Handles a line that starts with '['. */
static void section_enter(struct parse *p, const char *line)
{
	const char *end = strchr(line, ']'), *name;
	char section[SECTION_MAX + 1];
	size_t n = end ? (size_t)(end - line - 1) : 0;

	memset(p->set_on, 0, sizeof(p->set_on));
	if (!end) {
		fail(p->fault, SECTION_HINT, "%s:%d: this section has no ]", p->path, p->line);
		return;
	}
	if (n > SECTION_MAX) {
		fault_here(p, "a section's name has at most 49 characters", "is too long", line);
		return;
	}
	memcpy(section, line + 1, n);
	section[n] = '\0';
	name = profile_name(section);
	if (name && p->names)
		fprintf(p->names, "%s\n", name);
	if (strcmp(section, "default") == 0) {
		p->into = &p->profile->defaults;
	} else if (name && p->name && strcmp(name, p->name) == 0) {
		p->into = &p->profile->named;
		p->found = true;
	} else if (name) {
		p->into = &p->profile->others;
	} else {
		fault_here(p, SECTION_HINT, "is not a section", section);
	}
}

/* inih calls this in place of fgets(). Its buffer is short, so it gets only the start of a long
 * line, and take_value() reads the value from p->text. */
static char *read_line(char *start, int size, void *stream)
{
	struct parse *p = stream;
	char *out = p->text;
	size_t n, blank;

	if (p->fault->error != 0 || !fgets(out, LINE_SIZE, p->file))
		return NULL;
	p->line++;
	n = strlen(out);
	if (bom_has_cr(out, n)) {
		fail(p->fault, NULL, "%s:%d: " BOM_CR, p->path, p->line);
		return NULL;
	}
	if ((n == 0 || out[n - 1] != '\n') && !feof(p->file)) {
		fail(p->fault, NULL, "%s:%d: this line is too long", p->path, p->line);
		snprintf(p->fault->hint, sizeof(p->fault->hint), "at most %d characters",
			LINE_SIZE - 2);
		return NULL;
	}
	/* Text from web pages has no-break spaces, which count as blanks here. */
	for (char *at = out; (at = strstr(at, "\xc2\xa0")); at += 2)
		memset(at, ' ', 2);
	if (p->line == 1 && bom_len(out, n) > 0)
		memmove(out, out + 3, n - 2);
	blank = strspn(out, " \t");
	memmove(out, out + blank, strlen(out + blank) + 1);
	if (out[0] == '[')
		section_enter(p, out);
	out[strcspn(out, "\r\n")] = '\0';
	snprintf(start, (size_t)size, "%.*s", size - 2, out);
	return p->fault->error != 0 ? NULL : start;
}

/* ---- Servers ---- */

/* Whether this is HOST, HOST:PORT, [IPV6], [IPV6]:PORT or IPV6, as dht_open() takes them. Whether
 * the host exists is found out when it is looked up. */
static bool is_server(const char *text, size_t len)
{
	char one[SERVER_MAX], host[SERVER_MAX];
	const char *digits;
	uint16_t port = 1;

	if (len >= sizeof(one))
		return false;
	memcpy(one, text, len);
	one[len] = '\0';
	return !strpbrk(one, " \t") && addr_split(one, host, sizeof(host), &digits) == 0 &&
	       (!digits || port_parse(digits, &port) == 0) && port != 0;
}

/* Finds the first entry of a comma-separated list that is not a valid server. Returns false if all
 * are valid. */
static bool find_bad_server(const char *list, const char **bad, size_t *len)
{
	for (;; list++) {
		list += strspn(list, " \t");
		size_t whole = strcspn(list, ",");
		*len = whole;
		while (*len > 0 && strchr(" \t", list[*len - 1]))
			(*len)--;
		*bad = list;
		if (!is_server(list, *len))
			return true;
		list += whole;
		if (*list == '\0')
			return false;
	}
}

/* ---- Settings ---- */

/* The path of a key file is relative to the client.ini that names it; "~/" is the home folder. NULL
 * when out of memory. */
static char *resolve(const char *ini, const char *path)
{
	const char *slash = strrchr(ini, '/'), *home = secure_getenv("HOME");
	int dir = slash ? (int)(slash - ini + 1) : 0;
	char *out;
	int n;

	if (path[0] == '/' || !path[0])
		n = asprintf(&out, "%s", path);
	else if (strncmp(path, "~/", 2) == 0 && home)
		n = asprintf(&out, "%s/%s", home, path + 2);
	else
		n = asprintf(&out, "%.*s%s", dir, ini, path);
	return n < 0 ? NULL : out;
}

static void fail_value(struct parse *p, enum row row, const char *value, const char *hint)
{
	fail(p->fault, hint, "%s:%d: '%s' is not a value for %s", p->path, p->line, value,
		row_names[row]);
}

static void assign_text(struct parse *p, enum row row, const char *value, const char **text)
{
	if (!*value) {
		fail_value(p, row, value, "it must not be empty");
		return;
	}
	free((char *)*text);
	*text = row == ROW_KEY ? resolve(p->path, value) : strdup(value);
	if (!*text)
		fail_memory(p->fault);
}

/* Parses a number, or for the timeout a duration in milliseconds, where bare digits mean seconds.
 * Returns 0 on an error. */
static uint32_t number_of(
	struct parse *p, enum row row, const char *value, uint32_t min, uint32_t max)
{
	bool is_time = row == ROW_TIMEOUT,
	     is_number = *value && !value[strspn(value, "0123456789")];
	uint64_t number = strtoull(value, NULL, 10);
	char range[32];

	if (!is_number && (!is_time || duration_parse(value, &number) != 0)) {
		fail_value(p, row, value,
			is_time ? "give a time such as 500ms, 30s, 10m or 2h" : "give a number");
		return 0;
	}
	if (is_time && is_number && number <= max)
		number *= 1000;
	if (number >= min && number <= max)
		return (uint32_t)number;
	snprintf(range, sizeof(range), "%u to %u%s", min, max, is_time ? " ms" : "");
	fail(p->fault, range, "%s:%d: '%s' is out of range for %s", p->path, p->line, value,
		row_names[row]);
	return 0;
}

static int output_of(struct parse *p, const char *value)
{
	static const char *const names[] = {"table", "plain", "json"};

	for (int i = 0; i < 3; i++)
		if (strcmp(value, names[i]) == 0)
			return i + 1;
	fail_value(p, ROW_OUTPUT, value, "one of table, plain, json");
	return 0;
}

static enum discover discover_of(struct parse *p, const char *value)
{
	if (strcmp(value, "yes") == 0)
		return DISCOVER_YES;
	if (strcmp(value, "no") != 0)
		fail_value(p, ROW_DISCOVER, value, "yes or no");
	return DISCOVER_NO;
}

static void assign_server(struct parse *p, const char *value)
{
	struct profile *all = p->profile;

	assign_text(p, ROW_SERVER, value, &p->into->server);
	if (!p->set_on[ROW_DISCOVER])
		p->into->discover = DISCOVER_UNSET;
	if (p->into != &all->defaults)
		return;
	free(all->overridden_place);
	all->overridden_place = all->server_place;
	if (asprintf(&all->server_place, "%s:%d", p->path, p->line) < 0) {
		all->server_place = NULL;
		fail_memory(p->fault);
	}
}

/* Stores a value in the section's settings, with a copy of its text. */
static void assign(struct parse *p, enum row row, const char *value)
{
	struct settings *s = p->into;

	switch (row) {
	case ROW_SERVER: assign_server(p, value); break;
	case ROW_DISCOVER: s->discover = discover_of(p, value); break;
	case ROW_KEY: assign_text(p, row, value, &s->key_file); break;
	case ROW_TIMEOUT:
		s->timeout_ms = number_of(p, row, value, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS);
		break;
	case ROW_TRIES: s->tries = number_of(p, row, value, 1, TRIES_MAX); break;
	case ROW_RETRIES: s->tries = number_of(p, row, value, 0, TRIES_MAX - 1) + 1; break;
	case ROW_OUTPUT: s->output = output_of(p, value); break;
	case ROWS: break;
	}
}

/* Returns false and records an error if the setting is repeated, or a server's address is
 * malformed. */
static bool is_fit(struct parse *p, enum row row, const char *value)
{
	int *line = &p->set_on[row];
	bool is_list = row == ROW_SERVER;
	const char *bad;
	size_t len;

	if (*line > 0) {
		fail(p->fault,
			is_list ? "put both on one line, with a comma" : "remove one of them",
			"%s:%d: '%s' is set twice (line %d)", p->path, p->line, row_names[row],
			*line);
		return false;
	}
	*line = p->line;
	if (!is_list || value[0] == '\0' || !find_bad_server(value, &bad, &len))
		return true;
	fail(p->fault, SERVER_HINT, "%s:%d: '%.*s' is not a server", p->path, p->line, (int)len,
		bad);
	return false;
}

/* Appends a value, or one server of a list, to out, without its quotes. Returns the text behind it.
 * A comment can begin only after a blank, and not before `comments`. */
static const char *append_item(char *out, const char *item, bool is_list, const char *comments)
{
	const char *end = *item == '"' || *item == '\'' ? strchr(item + 1, *item) : NULL;

	if (end) {
		strncat(out, item + 1, (size_t)(end - item - 1));
		return end + 1 + strspn(end + 1, BLANKS);
	}
	for (end = item; *end && !(is_list && *end == ','); end++)
		if (strchr("#;", *end) && end >= comments && strchr(BLANKS, end[-1]))
			break;
	size_t len = (size_t)(end - item);
	while (len > 0 && strchr(BLANKS, item[len - 1]))
		len--;
	strncat(out, item, len);
	return end;
}

/* Removes what people write around a value: quotes, and a comment behind it. Returns the text that
 * is left over. After a quoted first server, anything that is no server is left over. */
static const char *bare(char out[static LINE_SIZE], const char *value, bool is_list)
{
	const char *rest = append_item(out, value, is_list, value + 1), *bad;
	bool is_quoted = *value == '"' || *value == '\'';

	while (is_list && *rest == ',') {
		size_t before = strlen(out), gap = 1 + strspn(rest + 1, " \t"), len;
		const char *next = append_item(strncat(out, rest, gap), rest + gap, true, rest);

		if (is_quoted && (find_bad_server(out, &bad, &len) || strpbrk(out, "\"'#;"))) {
			out[before] = '\0';
			break;
		}
		rest = next;
	}
	return rest;
}

/* is_empty: inih has found nothing but a comment. */
static void take_value(struct parse *p, enum row row, bool is_empty)
{
	const char *written = is_empty ? "" : p->text + strcspn(p->text, "=:") + 1;
	char value[LINE_SIZE] = "", *warning = p->profile->warning;
	const char *rest = bare(value, written + strspn(written, BLANKS), row == ROW_SERVER);

	if (row == ROW_SERVER && strpbrk(value, "\"'") && !warning[0])
		snprintf(warning, sizeof(p->profile->warning),
			"%.400s:%d: a server has a stray quote, and cannot be used: %.100s",
			p->path, p->line, value);
	if (*rest && !strchr("#;", *rest) && !warning[0])
		snprintf(warning, sizeof(p->profile->warning),
			"%.400s:%d: '%.100s' after the closing quote is ignored", p->path, p->line,
			rest);
	if (is_fit(p, row, value))
		assign(p, row, value);
}

/* Called by inih for each setting; returns 1 to go on. */
static int take_setting(void *user, const char *, const char *name, const char *value)
{
	struct parse *p = user;
	enum row row = 0;

	while (row < ROWS && strcmp(name, row_names[row]) != 0)
		row++;
	if (p->fault->error != 0)
		return 0;
	if (!p->into) {
		fault_here(p, "put it below [default] or [profile NAME]",
			"comes before the first section", name);
	} else if (row == ROWS) {
		const char *near = suggest_nearest(name, row_names, ROWS);

		fault_here(p, "dht-client.ini(5) lists the settings", "is not a setting", name);
		if (near)
			snprintf(p->fault->hint, sizeof(p->fault->hint), "did you mean %s?", near);
	} else {
		take_value(p, row, !*value);
	}
	return p->fault->error == 0;
}

/* ---- Files ---- */

/* After a failed open(): whether to treat the file as missing. That includes a file in a folder
 * that we may not enter, as in a container that has HOME=/root but runs as another user. */
static bool is_absent(const char *path)
{
	struct stat st;

	return errno == ENOENT || errno == ENOTDIR || (errno == EACCES && stat(path, &st) != 0);
}

static bool is_utf16(FILE *file)
{
	char start[4];
	size_t n = fread(start, 1, sizeof(start), file);

	rewind(file);
	return bom_len(start, n) < 0;
}

static int load_file(struct parse *p)
{
	int bad_line;

	p->line = 0;
	p->into = NULL;
	memset(p->set_on, 0, sizeof(p->set_on));
	/* With O_NONBLOCK a FIFO without a writer reads as empty, instead of blocking. */
	int fd = open(p->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	p->file = fd >= 0 ? fdopen(fd, "r") : NULL;
	if (!p->file && is_absent(p->path))
		return 0;
	if (!p->file)
		return fail(p->fault, NULL, "%s cannot be read: %s", p->path, strerror(errno));
	if (is_utf16(p->file)) {
		fclose(p->file);
		return fail(p->fault, NULL, "%s: " BOM_UTF16, p->path);
	}
	bad_line = ini_parse_stream(read_line, p, take_setting, p);
	if (bad_line > 0)
		fail(p->fault, SYNTAX_HINT, "%s:%d: this line is not a setting", p->path, bad_line);
	if (bad_line < 0 || ferror(p->file))
		fail(p->fault, NULL, "%s cannot be read: %s", p->path, strerror(errno));
	fclose(p->file);
	return p->fault->error;
}

static int is_drop_in(const struct dirent *e)
{
	const char *dot = strrchr(e->d_name, '.');

	return e->d_name[0] != '.' && dot && strcmp(dot, ".ini") == 0;
}

/* Sorts by bytes, whatever the locale. */
static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* Reads a file, and then the files in FILE.d that end in .ini, in the order of their names. */
static int load_with_drop_ins(struct parse *p, const char *file)
{
	char folder[PATH_MAX + 2], path[sizeof(folder) + NAME_MAX + 1];
	struct dirent **names;

	p->path = file;
	if (load_file(p) != 0)
		return p->fault->error;
	snprintf(folder, sizeof(folder), "%s.d", file);
	int count = scandir(folder, &names, is_drop_in, by_name);
	if (count < 0 && !is_absent(folder))
		return fail(p->fault, NULL, "%s cannot be read: %s", folder, strerror(errno));
	for (int i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s/%s", folder, names[i]->d_name);
		p->path = path;
		if (p->fault->error == 0)
			load_file(p);
		free(names[i]);
	}
	if (count >= 0)
		free(names);
	p->path = file;
	return p->fault->error;
}

static int missing(const char *const *paths, size_t n, const char *name, struct profile_error *f)
{
	char looked[2 * PATH_MAX] = "";

	for (size_t i = 0; i < n; i++) {
		size_t end = strlen(looked);

		if (paths[i][0])
			snprintf(looked + end, sizeof(looked) - end, "%s%s", end > 0 ? " and " : "",
				paths[i]);
	}
	fail(f, NULL, "there is no profile '%s' in %s", name, looked);
	snprintf(f->hint, sizeof(f->hint), "add [profile %s] to one of them", name);
	return f->error;
}

void profile_print_names(FILE *out)
{
	struct profile profile = {};
	struct profile_error error = {};
	struct parse parse = {.profile = &profile, .names = out, .fault = &error};
	char user[PATH_MAX];

	profile_user_file(user);
	if (load_with_drop_ins(&parse, PROFILE_SYSTEM_FILE) == 0 && user[0])
		load_with_drop_ins(&parse, user);
	profile_free(&profile);
}

int profile_load(struct profile *p, const char *const *paths, size_t path_count, const char *name,
	struct profile_error *f)
{
	struct parse parse = {.profile = p, .name = name, .fault = f};

	*p = (struct profile){};
	if (name && strcmp(name, "default") == 0)
		parse.name = NULL;
	for (size_t i = 0; i < path_count; i++)
		if (paths[i][0] && load_with_drop_ins(&parse, paths[i]) != 0)
			return f->error;
	return parse.name && !parse.found ? missing(paths, path_count, name, f) : 0;
}

static void settings_free(struct settings *s)
{
	free((char *)s->server);
	free((char *)s->key_file);
	*s = (struct settings){};
}

void profile_free(struct profile *p)
{
	settings_free(&p->defaults);
	settings_free(&p->named);
	settings_free(&p->others);
	free(p->server_place);
	free(p->overridden_place);
	free(p->discovered);
	p->configured = p->discovered = p->server_place = p->overridden_place = NULL;
}

/* Finds an XDG base folder: the value of `variable`, or else `at_home` below $HOME. Returns false
 * if neither is an absolute path. */
static bool find_folder(const char *variable, const char *at_home, char out[static FOLDER_MAX])
{
	const char *xdg = secure_getenv(variable), *home = secure_getenv("HOME");

	if (xdg && xdg[0] == '/')
		return snprintf(out, FOLDER_MAX, "%s", xdg) < FOLDER_MAX;
	return home && home[0] == '/' &&
	       snprintf(out, FOLDER_MAX, "%s/%s", home, at_home) < FOLDER_MAX;
}

void profile_user_file(char out[static PATH_MAX])
{
	char folder[FOLDER_MAX];

	out[0] = '\0';
	if (find_folder("XDG_CONFIG_HOME", PROFILE_USER_FOLDER, folder))
		snprintf(out, PATH_MAX, "%s/dht/client.ini", folder);
}

bool profile_cache_file(char out[static PATH_MAX])
{
	char folder[FOLDER_MAX];

	if (!find_folder("XDG_CACHE_HOME", ".cache", folder))
		return false;
	(void)mkdir(folder, 0700);
	snprintf(out, PATH_MAX, "%s/dht", folder);
	(void)mkdir(out, 0700);
	snprintf(out, PATH_MAX, "%s/dht/hashes", folder);
	return true;
}

void settings_merge(struct settings *base, const struct settings *over)
{
	if (over->server)
		base->server = over->server;
	if (over->server || over->discover)
		base->discover = over->discover;
	if (over->key_file)
		base->key_file = over->key_file;
	if (over->timeout_ms)
		base->timeout_ms = over->timeout_ms;
	if (over->tries)
		base->tries = over->tries;
	if (over->output)
		base->output = over->output;
}

bool settings_learn(const struct settings *s)
{
	return s->discover ? s->discover == DISCOVER_YES : !s->server || !strchr(s->server, ',');
}

void profile_discover(struct profile *p, struct settings *s)
{
	char text[SERVER_NAMES_TEXT_MAX];
	struct server_names all;

	p->configured = s->server;
	if (s->discover != DISCOVER_YES || !s->server)
		return;
	server_names_discovered(&all, s->server, SERVER_NAMES_DHTD_FILE, SERVER_NAMES_SHARE_FILE);
	server_names_format(&all, text, sizeof(text));
	p->discovered = strdup(text);
	if (p->discovered)
		s->server = p->discovered;
}

/* The variable's value; NULL when it is not set, or empty. */
static const char *environment(const char *name)
{
	const char *value = secure_getenv(name);

	return value && *value ? value : NULL;
}

const char *profile_local_server(char text[static ADDR_TEXT_MAX])
{
	FILE *file = fopen(PROFILE_ADDRESS_FILE, "re");
	struct addr at;

	if (!file)
		return NULL;
	if (!fgets(text, ADDR_TEXT_MAX, file))
		text[0] = '\0';
	fclose(file);
	text[strcspn(text, "\n")] = '\0';
	return addr_parse(text, DHT_PORT, &at) == 0 ? text : NULL;
}

int profile_find(struct profile *p, const char *name, struct settings *out, struct profile_error *f)
{
	const struct settings from_environment = {.server = environment("DHT_SERVER")};
	char user[PATH_MAX];
	const char *const paths[] = {PROFILE_SYSTEM_FILE, user};

	profile_user_file(user);
	if (profile_load(p, paths, 2, name ? name : environment("DHT_PROFILE"), f) != 0)
		return f->error;
	*out = p->defaults;
	settings_merge(out, &from_environment);
	settings_merge(out, &p->named);
	if (!out->server)
		out->server = profile_local_server(p->local_server);
	profile_discover(p, out);
	return 0;
}
