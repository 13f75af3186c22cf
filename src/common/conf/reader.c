/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/reader.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <libconfig.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/err.h"
#include "conf/conf_syntax.h"
#include "conf/conf_text.h"
#include "conf/conf_word.h"
#include "conf/secret.h"
#include "conf/value.h"
#include "sys/readable.h"

#define PATH_TEXT_MAX 256

/* The hint for a syntax error parses its file many times. So only a few errors get one, and after
 * the first only those in short files. */
#define EXPLAINED_MAX  5
#define SHORT_FILE_MAX 1024

/* The state of a walk through one parsed file. */
struct settings_walk {
	const struct conf_text *text;
	struct conf_sources *src;
	void *values;
	struct faults *f;
	unsigned end; /* line of a syntax error; values from there on are ignored */
};

static struct place place_of_value(const struct settings_walk *w, const config_setting_t *v)
{
	return conf_text_place(w->text, config_setting_source_line(v));
}

/* Returns src's own copy of the name, which lives as long as src, or NULL if out of memory. */
static const char *keep_name(struct conf_sources *src, const char *name)
{
	for (const struct conf_name *n = src->names; n; n = n->next)
		if (strcmp(n->name, name) == 0)
			return n->name;
	size_t size = strlen(name) + 1;
	struct conf_name *n = malloc(sizeof(*n) + size);
	if (!n)
		return NULL;
	memcpy(n->name, name, size);
	n->next = src->names;
	src->names = n;
	return n->name;
}

/* Reports an unknown setting, and suggests a similar name if there is one. */
static void unknown(
	const struct conf_sources *src, struct place at, const char *path, struct faults *f)
{
	char lower[PATH_TEXT_MAX];
	size_t n = 0;

	if (setting_table_is_other(src->table, path)) {
		faults_add(f, at, path, "belongs in %s", src->table->other_file);
		return;
	}
	/* All settings have lower-case names. */
	for (; path[n] != '\0' && n < sizeof(lower) - 1; n++)
		lower[n] = (char)tolower((unsigned char)path[n]);
	lower[n] = '\0';
	/* The search is slow, and a full list only counts further errors. */
	const char *near = f->count < FAULTS_MAX ? setting_table_nearest(src->table, lower) : NULL;
	if (near)
		faults_add(f, at, path, "unknown setting (did you mean %s?)", near);
	else
		faults_add(f, at, path, "unknown setting");
}

/* Whether v is a password in plain text, which other users must not be able to read. A readable
 * hash is tolerated. */
static bool is_plain_secret(const struct setting *s, const config_setting_t *v)
{
	const char *text = config_setting_get_string(v);

	return s->secret && text[0] != '\0' && !secret_is_hash(text);
}

static void check_readers(
	struct settings_walk *w, const struct setting *s, const config_setting_t *v)
{
	const struct conf_file *file = conf_text_file(w->text, config_setting_source_line(v));
	char fix[SECRET_FIX_MAX];

	if (!is_plain_secret(s, v) ||
		secret_is_kept(file->name, file->mode, file->read_only_mount, w->f))
		return;
	w->src->bad[s - w->src->table->rows] = true;
	readable_protect(fix, sizeof(fix), file->name);
	faults_add(w->f, place_of_value(w, v), s->path,
		"is in plain text in a file of mode %04o: others must not be able to read or "
		"change it: %s",
		(unsigned)(file->mode & 07777), fix);
}

/* Warns that the value `old` from the place `before` has no effect, unless it is the same. */
static void note_override(
	struct settings_walk *w, const struct setting *s, struct place before, const char *old)
{
	const struct place *at = &w->src->from[s - w->src->table->rows];
	char *now = value_text(s, w->values);

	if (now && (s->secret || strcmp(old, now) != 0))
		faults_note(w->f, "%s:%u: %s" READER_OVERRIDDEN "%s:%u", before.file, before.line,
			s->path, at->file ? at->file : "", at->line);
	free(now);
}

static void take_value(struct settings_walk *w, const struct setting *s, const config_setting_t *v)
{
	ptrdiff_t i = s - w->src->table->rows;
	struct place at = place_of_value(w, v), before = w->src->from[i];
	char *old = before.file && !w->src->bad[i] ? value_text(s, w->values) : NULL;

	w->src->bad[i] = value_store(s, v, w->text, w->values, w->f) != 0;
	w->src->from[i] = (struct place){.file = keep_name(w->src, at.file), .line = at.line};
	w->src->nth[i] = ++w->src->value_count;
	if (!w->src->bad[i])
		check_readers(w, s, v);
	if (old && !w->src->bad[i])
		note_override(w, s, before, old);
	free(old);
}

/* Whether the value has a string without a closing quote. conf_text has already reported that. */
static bool is_cut(const config_setting_t *v)
{
	const char *text = config_setting_get_string(v);

	if (!config_setting_is_group(v))
		for (int i = 0; i < config_setting_length(v); i++)
			if (is_cut(config_setting_get_elem(v, (unsigned)i)))
				return true;
	return text && strstr(text, CONF_TEXT_CUT);
}

/* Whether the value was parsed completely, and not cut short by a syntax error. */
static bool is_whole(const struct settings_walk *w, const config_setting_t *v)
{
	/* libconfig leaves a value without a type where the error was. */
	return config_setting_type(v) != CONFIG_TYPE_NONE &&
	       config_setting_source_line(v) < w->end && !(w->text->broken && is_cut(v));
}

/* Stores the members of one group. group is its path with a trailing dot, or "" for the top level.
 * The recursion is bounded, because it enters only groups that are in the table. */
static void walk_group(struct settings_walk *w, const config_setting_t *g, const char *group)
{
	char path[PATH_TEXT_MAX];

	for (int i = 0; i < config_setting_length(g); i++) {
		const config_setting_t *v = config_setting_get_elem(g, (unsigned)i);
		snprintf(path, sizeof(path), "%s%s", group, config_setting_name(v));
		const struct setting *s = setting_table_find(w->src->table, path);
		if (!is_whole(w, v))
			continue;
		if (!s) {
			unknown(w->src, place_of_value(w, v), path, w->f);
		} else if (s->type != SETTING_GROUP) {
			take_value(w, s, v);
		} else if (config_setting_is_group(v)) {
			snprintf(path, sizeof(path), "%s.", s->path);
			walk_group(w, v, path);
		} else {
			faults_add(w->f, place_of_value(w, v), path,
				"must be a group, such as %s: { };", setting_name(s));
		}
	}
}

/* Reports a syntax error, and returns the line from which on the values are ignored. */
static unsigned add_syntax_error(
	struct conf_sources *src, const struct conf_text *text, config_t *parsed, struct faults *f)
{
	unsigned line = (unsigned)config_error_line(parsed);
	unsigned hints = text->len <= SHORT_FILE_MAX ? EXPLAINED_MAX : 1;

	if (src->syntax_errors++ < hints)
		return conf_syntax_fault(text, parsed, f);
	faults_add(f, conf_text_place(text, line), NULL, "syntax error");
	return line;
}

/* Reads one file with its includes, overriding earlier values. Records the files' names in the
 * order in which they are read. */
static void read_one(struct conf_sources *src, void *values, const char *file, struct faults *f)
{
	struct conf_text text = {};
	config_t parsed;

	config_init(&parsed);
	int err = conf_text_read(&text, file, f);
	keep_name(src, file);
	for (uint32_t i = 0; i < text.file_count; i++)
		keep_name(src, text.files[i].name);
	if (err == 0) {
		struct settings_walk w = {&text, src, values, f, UINT_MAX};
		/* Values before a syntax error are still validated. An error caused by an unclosed
		 * string or comment has already been reported. */
		if (!config_read_string(&parsed, text.text))
			w.end = text.broken ? (unsigned)config_error_line(&parsed)
			                    : add_syntax_error(src, &text, &parsed, f);
		src->broken |= w.end != UINT_MAX || text.broken;
		walk_group(&w, config_root_setting(&parsed), "");
	}
	conf_syntax_destroy(&parsed);
	conf_text_fini(&text);
}

static int is_fragment(const struct dirent *e)
{
	size_t len = strlen(e->d_name);

	return e->d_name[0] != '.' && len > 5 && strcmp(e->d_name + len - 5, ".conf") == 0;
}

/* Sorts by bytes, whatever the locale. */
static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* Whether `error`, an errno value, means that nothing of this name exists. Something does exist if
 * it is a file where a folder was expected, and may exist if access is denied. */
static bool is_missing(const char *name, int error)
{
	struct stat st;

	return error == ENOENT || (error == ENOTDIR && lstat(name, &st) != 0);
}

/* The size of the drop-ins so far, with their includes. */
struct total {
	size_t files, settings, bytes;
};

/* Adds a drop-in to the total. Its errors are reported when it is read. */
static void measure(struct total *total, const char *folder, const char *name)
{
	struct conf_text text = {};
	struct faults ignored = {};
	char *file;

	if (asprintf(&file, "%s/%s", folder, name) < 0)
		return;
	(void)conf_text_read(&text, file, &ignored);
	total->files += (text.file_count ? text.file_count : 1) + text.failed_includes;
	total->settings += text.setting_count;
	total->bytes += text.len;
	conf_text_fini(&text);
	faults_fini(&ignored);
	free(file);
}

/* Whether the drop-ins are within the limits; adds an error if not. This comes before they are
 * parsed, because their own errors could fill the list and hide this one. */
static bool fragments_fit(const char *folder, struct dirent **names, int n, struct faults *f)
{
	const struct place at = {.file = folder};
	struct total total = {};

	for (int i = 0; i < n; i++) {
		measure(&total, folder, names[i]->d_name);
		if (total.files > READER_FILES_MAX)
			faults_add(f, at, NULL, "more than %d drop-ins and includes",
				READER_FILES_MAX);
		else if (total.settings > READER_SETTINGS_MAX)
			faults_add(f, at, NULL, "more than %d settings in all drop-ins",
				READER_SETTINGS_MAX);
		else if (total.bytes > READER_TEXT_MAX)
			faults_add(f, at, NULL, "more than %u MiB in all drop-ins",
				READER_TEXT_MAX >> 20);
		else
			continue;
		return false;
	}
	return true;
}

/* Reads the files in FILE.d that end in .conf, in the order of their names. */
static void read_fragments(
	struct conf_sources *src, void *values, const char *file, struct faults *f)
{
	struct dirent **names = NULL;
	char *folder, *fragment, why[READABLE_TEXT_MAX];

	if (asprintf(&folder, "%s.d", file) < 0) {
		faults_add(f, (struct place){}, NULL, "%s", err_text(DHT_ENOMEM));
		return;
	}
	int n = scandir(folder, &names, is_fragment, by_name);
	if (n < 0 && !is_missing(folder, errno)) {
		readable_error(why, folder, errno);
		faults_add(f, (struct place){.file = folder}, NULL, "cannot read: %s", why);
	}
	bool fit = fragments_fit(folder, names, n, f);
	src->broken |= !fit;
	for (int i = 0; fit && i < n; i++) {
		if (asprintf(&fragment, "%s/%s", folder, names[i]->d_name) < 0) {
			faults_add(f, (struct place){.file = folder}, NULL, "%s",
				err_text(DHT_ENOMEM));
		} else {
			read_one(src, values, fragment, f);
			free(fragment);
		}
	}
	for (int i = 0; i < n; i++)
		free(names[i]);
	free(names);
	free(folder);
}

/* ---- The command line ---- */

static const struct place command_line = {.file = conf_command_line};

static void take_word(struct conf_sources *src, void *values, const struct setting *s,
	const char *text, struct faults *f)
{
	ptrdiff_t i = s - src->table->rows;
	config_t parsed;

	config_init(&parsed);
	const config_setting_t *v = conf_word_read(&parsed, s, text);
	src->from[i] = command_line;
	src->nth[i] = ++src->value_count;
	/* Everybody on the machine sees the command line in the list of processes. */
	bool exposed = v && is_plain_secret(s, v);
	src->bad[i] = !v || exposed || value_store(s, v, NULL, values, f) != 0;
	if (!v)
		faults_add(f, src->from[i], s->path, "%s", err_text(DHT_ENOMEM));
	else if (exposed)
		faults_add(f, src->from[i], s->path,
			"other users can read a command line: use password_file, or the hash that "
			"dhtctl hash-password prints");
	config_destroy(&parsed);
}

static void read_word(struct conf_sources *src, void *values, const char *word, struct faults *f)
{
	const char *value = strchr(word, '=');
	char path[PATH_TEXT_MAX];

	snprintf(path, sizeof(path), "%.*s", value ? (int)(value - word) : (int)strlen(word), word);
	const struct setting *s = setting_table_find(src->table, path);
	if (!s)
		unknown(src, command_line, path, f);
	else if (!value || s->type == SETTING_GROUP)
		faults_add(f, command_line, path, "is written %s=VALUE",
			s->type == SETTING_GROUP ? "GROUP.NAME" : path);
	else
		take_word(src, values, s, value + 1, f);
}

int reader_set_list(struct conf_sources *src, void *values, const char *path, const char *option,
	const char *const *texts, size_t count, struct faults *f)
{
	const struct setting *s = setting_table_find(src->table, path);
	bool is_one = s->type == SETTING_STRING || s->type == SETTING_PATH ||
	              s->type == SETTING_CHOICE;
	struct faults found = {};
	config_t parsed;

	config_init(&parsed);
	config_setting_t *root = config_root_setting(&parsed);
	config_setting_t *list = config_setting_add(root, "value", CONFIG_TYPE_LIST);
	bool good = list != NULL;
	for (size_t i = 0; i < count && good; i++) {
		config_setting_t *one = config_setting_add(list, NULL, CONFIG_TYPE_STRING);
		good = one && config_setting_set_string(one, texts[i]);
	}
	if (!good)
		faults_add(&found, (struct place){}, NULL, "%s", err_text(DHT_ENOMEM));
	else if (value_store(s, is_one ? config_setting_get_elem(list, 0) : list, NULL, values,
			 &found) == 0)
		src->from[s - src->table->rows] = (struct place){.file = option};
	for (size_t i = 0; i < found.count; i++)
		faults_add(f, (struct place){.file = option}, NULL, "%s", found.v[i].message);
	good = faults_count(&found) == 0;
	faults_fini(&found);
	config_destroy(&parsed);
	return good ? 0 : DHT_EINVAL;
}

/* Returns the file's absolute name, which stays valid if the working directory changes. The caller
 * frees it. Symbolic links are not resolved, so that a reload follows them again. */
static char *absolute(const char *file)
{
	char *folder = file[0] == '/' ? NULL : getcwd(NULL, 0), *name;

	if (!folder)
		return strdup(file);
	if (asprintf(&name, "%s/%s", folder, file) < 0)
		name = NULL;
	free(folder);
	return name;
}

/* Reads the main file and the files in its .d folder. A missing main file is an error only if the
 * user named it. */
static int read_all(struct conf_sources *src, void *values, const char *file, struct faults *f)
{
	char *name = absolute(file ? file : src->table->default_file);
	struct stat st;

	if (!name)
		return DHT_ENOMEM;
	if (file || stat(name, &st) == 0 || !is_missing(name, errno)) {
		src->main_file = keep_name(src, name);
		read_one(src, values, name, f);
	}
	read_fragments(src, values, name, f);
	free(name);
	return 0;
}

/* Returns the file's position in the order of reading; src->names has the newest first. A file that
 * was not read sorts last. */
static unsigned rank_of(const char *file, const void *user)
{
	const struct conf_sources *src = user;
	unsigned rank = 0;

	for (const struct conf_name *n = src->names; file && n; n = n->next)
		if (rank > 0 || strcmp(n->name, file) == 0)
			rank++;
	return rank > 0 ? rank : UINT_MAX;
}

void reader_sort_faults(const struct conf_sources *src, struct faults *f, size_t first)
{
	faults_sort(f, first, rank_of, src);
}

int reader_load(struct conf_sources *src, void *values, const struct setting_table *table,
	const char *file, const char *const *words, struct faults *f)
{
	size_t before = faults_count(f), first = f->count;
	int err = 0;

	*src = (struct conf_sources){.table = table};
	for (size_t i = 0; err == 0 && i < table->count; i++)
		err = value_store_default(&table->rows[i], values);
	if (err == 0)
		err = read_all(src, values, file, f);
	if (err) {
		src->broken = true;
		faults_add(f, (struct place){}, NULL, "%s", err_text(err));
		return DHT_EINVAL;
	}
	for (; words && *words; words++)
		read_word(src, values, *words, f);
	reader_sort_faults(src, f, first);
	return faults_count(f) == before ? 0 : DHT_EINVAL;
}

void reader_fini(struct conf_sources *src, void *values)
{
	for (size_t i = 0; src->table && i < src->table->count; i++)
		value_fini(&src->table->rows[i], values);
	while (src->names) {
		struct conf_name *next = src->names->next;
		free(src->names);
		src->names = next;
	}
	*src = (struct conf_sources){};
}
