/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf.h"

#include <assert.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <libconfig.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/err.h"
#include "base/secretfile.h"
#include "daemon/conf/cmdline.h"
#include "daemon/conf/conf_check.h"
#include "daemon/conf/conf_syntax.h"
#include "daemon/conf/conf_text.h"
#include "daemon/conf/conf_word.h"
#include "daemon/conf/secret.h"
#include "daemon/conf/value.h"
#include "sys/readable.h"

#define PATH_TEXT_MAX 256

/* What walking through one file needs. */
struct settings_walk {
	const struct conf_text *text;
	struct conf *conf;
	struct faults *f;
	unsigned end; /* from this line on values may not be what was meant */
};

static struct place place_of_value(const struct settings_walk *w, const config_setting_t *v)
{
	return conf_text_place(w->text, config_setting_source_line(v));
}

/* Gives conf's own copy of the name, which lives as long as conf; NULL when there is no memory. */
static const char *keep_name(struct conf *conf, const char *name)
{
	for (const struct conf_name *n = conf->names; n; n = n->next)
		if (strcmp(n->name, name) == 0)
			return n->name;
	size_t size = strlen(name) + 1;
	struct conf_name *n = malloc(sizeof(*n) + size);
	if (!n)
		return NULL;
	memcpy(n->name, name, size);
	n->next = conf->names;
	conf->names = n;
	return n->name;
}

/* Adds a fault for a path that is no setting of this file. s: its row, or NULL for no row. */
static void unknown(const struct conf *conf, const struct setting *s, struct place at,
	const char *path, struct faults *f)
{
	char lower[PATH_TEXT_MAX];
	size_t n = 0;

	if (s) {
		faults_add(f, at, path, "belongs into %s",
			s->file == SETTING_SHARE_CONF ? "share.conf, which dht share reads"
						      : "dht.conf, which dhtd reads");
		return;
	}
	/* All settings have lower-case names. */
	for (; path[n] != '\0' && n < sizeof(lower) - 1; n++)
		lower[n] = (char)tolower((unsigned char)path[n]);
	lower[n] = '\0';
	const char *near = setting_nearest(conf->file, lower);
	if (near)
		faults_add(f, at, path, "unknown setting (did you mean %s?)", near);
	else
		faults_add(f, at, path, "unknown setting");
}

/* Whether v is a plain password, which others must not be able to read. They may read a hash,
 * though it is better not. */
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
	w->conf->bad[setting_index(s)] = true;
	readable_protect(fix, sizeof(fix), file->name);
	faults_add(w->f, place_of_value(w, v), s->path,
		"is in plain text in a file of mode %04o: others must not be able to read or "
		"change it: %s",
		(unsigned)(file->mode & 07777), fix);
}

static void take_value(struct settings_walk *w, const struct setting *s, const config_setting_t *v)
{
	size_t i = setting_index(s);
	struct place at = place_of_value(w, v);

	w->conf->bad[i] = value_store(s, v, w->text, &w->conf->c, w->f) != 0;
	w->conf->from[i] = (struct place){.file = keep_name(w->conf, at.file), .line = at.line};
	w->conf->nth[i] = ++w->conf->value_count;
	if (!w->conf->bad[i])
		check_readers(w, s, v);
}

/* Whether a string in the value had no end, which is a fault already. */
static bool is_cut(const config_setting_t *v)
{
	const char *text = config_setting_get_string(v);

	if (!config_setting_is_group(v))
		for (int i = 0; i < config_setting_length(v); i++)
			if (is_cut(config_setting_get_elem(v, (unsigned)i)))
				return true;
	return text && strstr(text, CONF_TEXT_CUT);
}

/* Whether the value is what was meant, and not what a syntax error has left of it. */
static bool is_whole(const struct settings_walk *w, const config_setting_t *v)
{
	/* libconfig leaves a value without a type where the error was. */
	return config_setting_type(v) != CONFIG_TYPE_NONE &&
	       config_setting_source_line(v) < w->end && !(w->text->broken && is_cut(v));
}

/* Takes the members of one group; group is its path with a dot at the end, or "". The recursion has
 * a limit: libconfig's parser limits how deep groups are nested, and only groups in the table are
 * entered. */
static void walk_group(struct settings_walk *w, const config_setting_t *g, const char *group)
{
	char path[PATH_TEXT_MAX];

	for (int i = 0; i < config_setting_length(g); i++) {
		const config_setting_t *v = config_setting_get_elem(g, (unsigned)i);
		snprintf(path, sizeof(path), "%s%s", group, config_setting_name(v));
		const struct setting *s = setting_find(path);
		if (!is_whole(w, v))
			continue;
		if (!s || s->file != w->conf->file) {
			unknown(w->conf, s, place_of_value(w, v), path, w->f);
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

/* Reads one file, with what it includes, over the values that are there already. Keeps the names of
 * the files in the order of reading. */
static void read_one(struct conf *conf, const char *file, struct faults *f)
{
	struct conf_text text = {0};
	config_t parsed;

	config_init(&parsed);
	int err = conf_text_read(&text, file, f);
	keep_name(conf, file);
	for (uint32_t i = 0; i < text.file_count; i++)
		keep_name(conf, text.files[i].name);
	if (err == 0) {
		struct settings_walk w = {&text, conf, f, UINT_MAX};
		/* What was read before an error is still worth a look. An error that comes from a
		 * string or comment without an end is reported already. */
		if (!config_read_string(&parsed, text.text))
			w.end = text.broken ? (unsigned)config_error_line(&parsed)
			                    : conf_syntax_fault(&text, &parsed, f);
		conf->broken |= w.end != UINT_MAX || text.broken;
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

/* Whether the error means that there is nothing of that name. A file in the place of a folder is
 * something, and so is a name that this process may not look at. */
static bool is_missing(const char *name, int error)
{
	struct stat st;

	return error == ENOENT || (error == ENOTDIR && lstat(name, &st) != 0);
}

/* Reads the files in FILE.d that end in .conf, in the order of their names. */
static void read_fragments(struct conf *conf, const char *file, struct faults *f)
{
	struct dirent **names;
	char *folder, *fragment, why[READABLE_TEXT_MAX];

	if (asprintf(&folder, "%s.d", file) < 0) {
		faults_add(f, (struct place){0}, NULL, "%s", err_text(DHT_ENOMEM));
		return;
	}
	int n = scandir(folder, &names, is_fragment, by_name);
	if (n < 0 && !is_missing(folder, errno)) {
		readable_error(why, folder, errno);
		faults_add(f, (struct place){.file = folder}, NULL, "cannot read: %s", why);
	}
	for (int i = 0; i < n; i++) {
		if (asprintf(&fragment, "%s/%s", folder, names[i]->d_name) < 0) {
			faults_add(f, (struct place){.file = folder}, NULL, "%s",
				err_text(DHT_ENOMEM));
		} else {
			read_one(conf, fragment, f);
			free(fragment);
		}
		free(names[i]);
	}
	if (n >= 0)
		free(names);
	free(folder);
}

/* ---- The command line ---- */

const char conf_command_line[] = "--set";

static const struct place command_line = {.file = conf_command_line};

static void take_word(
	struct conf *conf, const struct setting *s, const char *text, struct faults *f)
{
	size_t i = setting_index(s);
	config_t parsed;

	config_init(&parsed);
	const config_setting_t *v = conf_word_read(&parsed, s, text);
	conf->from[i] = command_line;
	conf->nth[i] = ++conf->value_count;
	/* Everybody on the machine sees the command line in the list of processes. */
	bool exposed = v && is_plain_secret(s, v);
	conf->bad[i] = !v || exposed || value_store(s, v, NULL, &conf->c, f) != 0;
	if (!v)
		faults_add(f, conf->from[i], s->path, "%s", err_text(DHT_ENOMEM));
	else if (exposed)
		faults_add(f, conf->from[i], s->path,
			"other users can read a command line: use password_file, or the hash that "
			"dhtctl hash-password prints");
	config_destroy(&parsed);
}

static void read_word(struct conf *conf, const char *word, struct faults *f)
{
	const char *value = strchr(word, '=');
	char path[PATH_TEXT_MAX];

	snprintf(path, sizeof(path), "%.*s", value ? (int)(value - word) : (int)strlen(word), word);
	const struct setting *s = setting_find(path);
	if (!s || s->file != conf->file)
		unknown(conf, s, command_line, path, f);
	else if (!value || s->type == SETTING_GROUP)
		faults_add(f, command_line, path, "is written %s=VALUE",
			s->type == SETTING_GROUP ? "GROUP.NAME" : path);
	else
		take_word(conf, s, value + 1, f);
}

int conf_set_list(struct conf *conf, const char *path, const char *option, const char *const *texts,
	size_t count, struct faults *f)
{
	const struct setting *s = setting_find(path);
	struct faults found = {0};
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
		faults_add(&found, (struct place){0}, NULL, "%s", err_text(DHT_ENOMEM));
	else if (value_store(s, list, NULL, &conf->c, &found) == 0)
		conf->from[setting_index(s)] = (struct place){.file = option};
	for (size_t i = 0; i < found.count; i++)
		faults_add(f, (struct place){.file = option}, NULL, "%s", found.v[i].message);
	good = faults_count(&found) == 0;
	faults_fini(&found);
	config_destroy(&parsed);
	return good ? 0 : DHT_EINVAL;
}

static int set_defaults(struct config *c)
{
	const struct setting *s;

	for (size_t i = 0; (s = setting_at(i)); i++)
		if (value_store_default(s, c) != 0)
			return DHT_ENOMEM;
	return 0;
}

static void free_values(struct config *c)
{
	const struct setting *s;

	for (size_t i = 0; (s = setting_at(i)); i++)
		value_fini(s, c);
}

/* The main file's absolute name, which still holds when the working directory has changed; the
 * caller frees it. Links are not resolved: a reload follows them again. */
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

/* Reads the main file and its drop-ins. The default file may be missing, but not another one. */
static int read_all(struct conf *conf, const char *file, struct faults *f)
{
	const char *initial = conf->file == SETTING_SHARE_CONF ? CONF_SHARE_FILE
	                                                       : CMDLINE_DEFAULT_FILE;
	char *name = absolute(file ? file : initial);
	struct stat st;

	if (!name)
		return DHT_ENOMEM;
	if (file || stat(name, &st) == 0 || !is_missing(name, errno)) {
		conf->main_file = keep_name(conf, name);
		read_one(conf, name, f);
	}
	read_fragments(conf, name, f);
	free(name);
	return 0;
}

/* The file's place in the order of reading. The names are kept with the last one first. A file that
 * was not read comes last. */
static unsigned rank_of(const char *file, const void *user)
{
	const struct conf *conf = user;
	unsigned rank = 0;

	for (const struct conf_name *n = conf->names; file && n; n = n->next)
		if (rank > 0 || strcmp(n->name, file) == 0)
			rank++;
	return rank > 0 ? rank : UINT_MAX;
}

static int load(struct conf *conf, enum setting_file which, const char *file,
	const char *const *words, const char *credentials, struct faults *f)
{
	size_t before = faults_count(f), sorted = f->count;

	*conf = (struct conf){.file = which};
	int err = set_defaults(&conf->c);
	if (err == 0)
		err = read_all(conf, file, f);
	if (err) {
		faults_add(f, (struct place){0}, NULL, "%s", err_text(err));
		return DHT_EINVAL;
	}
	for (; *words; words++)
		read_word(conf, *words, f);
	/* After a syntax error, settings that were not read would seem to be missing. */
	if (!conf->broken && which == SETTING_DHT_CONF)
		conf_check(conf, credentials, f);
	faults_sort(f, sorted, rank_of, conf);
	return faults_count(f) == before ? 0 : DHT_EINVAL;
}

int conf_load(struct conf *conf, const char *file, const char *credentials, struct faults *f)
{
	return conf_load_with(conf, file, (const char *const[]){NULL}, credentials, f);
}

int conf_load_with(struct conf *conf, const char *file, const char *const *words,
	const char *credentials, struct faults *f)
{
	return load(conf, SETTING_DHT_CONF, file, words, credentials, f);
}

int conf_load_share(struct conf *conf, const char *file, struct faults *f)
{
	return load(conf, SETTING_SHARE_CONF, file, (const char *const[]){NULL}, NULL, f);
}

void conf_fini(struct conf *conf)
{
	free_values(&conf->c);
	while (conf->names) {
		struct conf_name *next = conf->names->next;
		free(conf->names);
		conf->names = next;
	}
	hashset_free(conf->blocked);
	hashset_free(conf->allowed);
	secret_free(conf->password);
	secret_keys_free(conf->keys, conf->key_count);
	sodium_memzero(&conf->cluster_keys, sizeof(conf->cluster_keys));
	*conf = (struct conf){0};
}

bool conf_is_written(const struct conf *conf, const char *path)
{
	return conf->from[setting_index(setting_find(path))].file != NULL;
}

enum conf_cluster conf_cluster(const struct conf *conf)
{
	bool clear = conf->c.cluster.insecure || ip_is_loopback(&conf->c.listen.address.ip);
	bool ports = conf_is_written(conf, "listen.ports.peer") ||
	             conf_is_written(conf, "listen.ports.keepalive");

	if (conf->c.cluster.seeds.count || conf->cluster_keys.count || conf->c.cluster.insecure)
		return CONF_CLUSTER_WANTED;
	if (!clear)
		return CONF_CLUSTER_NONE;
	return ports ? CONF_CLUSTER_WANTED : CONF_CLUSTER_READY;
}

struct conf_self conf_self(const struct config *c)
{
	const struct addr *a = &c->listen.announce;
	struct ip ip = ip_is_unspecified(&a->ip) ? c->listen.address.ip : a->ip;
	uint64_t moved = a->port ? a->port - c->listen.peer_port : 0;

	return (struct conf_self){
		.client = {ip, (uint16_t)(c->listen.client_port + moved)},
		.peer = {ip, (uint16_t)(c->listen.peer_port + moved)},
		.keepalive = {ip, (uint16_t)(c->listen.keepalive_port + moved)},
	};
}

struct place conf_place(const struct conf *conf, const char *path)
{
	const struct setting *s = setting_find(path);

	assert(s);
	const struct place *from = &conf->from[setting_index(s)];
	return from->file ? *from : (struct place){.file = conf->main_file};
}
