/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf_diff.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "conf/value.h"

#define HIDDEN "(secret)"

static bool same_password(const struct conf *a, const struct conf *b)
{
	if (!a->password || !b->password)
		return a->password == b->password;
	return strcmp(a->password, b->password) == 0;
}

/* memcmp() works for keys: they have no padding, and the name is zero-filled. */
static bool same_keys(const struct conf *a, const struct conf *b)
{
	return a->key_count == b->key_count &&
	       (a->key_count == 0 ||
		       memcmp(a->keys, b->keys, a->key_count * sizeof(a->keys[0])) == 0);
}

/* The setting that the password comes from. A credential counts as `password`. */
static const char *password_setting(const struct conf *conf)
{
	return conf->c.password_file[0] != '\0' ? "password_file" : "password";
}

static bool same_cluster_keys(const struct conf *a, const struct conf *b)
{
	const struct seal_keys *x = &a->cluster_keys, *y = &b->cluster_keys;

	return x->count == y->count && memcmp(x->key, y->key, x->count * sizeof(x->key[0])) == 0;
}

static bool is_blocked_file(const struct setting *s)
{
	return strcmp(s->path, "records.blocked_file") == 0;
}

static bool has_hashes(const struct setting *s)
{
	return is_blocked_file(s) || strcmp(s->path, "records.allowed_file") == 0;
}

static const struct hashset *hashes_of(const struct setting *s, const struct conf *conf)
{
	return is_blocked_file(s) ? conf->blocked : conf->allowed;
}

/* Whether the keys, hashes or password that the setting refers to have changed, though its value
 * (such as a file name) has not. */
static bool content_changed(const struct setting *s, const struct conf *from, const struct conf *to)
{
	if (has_hashes(s))
		return !hashset_equal(hashes_of(s, from), hashes_of(s, to));
	if (strcmp(s->path, "clients.keys_file") == 0)
		return !same_keys(from, to);
	if (strcmp(s->path, "cluster.key_file") == 0)
		return !same_cluster_keys(from, to);
	return strcmp(s->path, password_setting(to)) == 0 &&
	       strcmp(s->path, password_setting(from)) == 0 && !same_password(from, to);
}

static bool has_cluster_keys(const struct conf *conf)
{
	return conf->cluster_keys.count != 0;
}

/* Whether the setting's new value takes effect at a reload. If not, it needs a restart. */
static bool is_live(const struct setting *s, const struct conf *running, const struct conf *next)
{
	if (strcmp(s->path, "cluster.key_file") == 0)
		return has_cluster_keys(running) == has_cluster_keys(next);
	if (strcmp(s->path, "cluster.seeds") == 0)
		return conf_cluster(running) != CONF_CLUSTER_NONE && !running->no_peers;
	/* A change of cluster.replicas needs a restart. Until then a quorum above the running value
	 * could never be reached. */
	if (strcmp(s->path, "cluster.write_quorum") == 0)
		return next->c.cluster.write_quorum <= running->c.cluster.replicas;
	return s->live;
}

static char *hashes_text(const struct hashset *hashes)
{
	size_t n = hashset_count(hashes);
	char *text;

	return asprintf(&text, "(%zu hash%s)", n, n == 1 ? "" : "es") < 0 ? NULL : text;
}

/* Describes a file's contents without revealing secrets: "(secret)", "(3 hashes)", or the ids of
 * the cluster's keys, as in "(keys 3f, a1)". */
static char *hidden_text(const struct setting *s, const struct conf *conf)
{
	const struct seal_keys *keys = &conf->cluster_keys;
	char text[sizeof("(keys )") + SEAL_KEYS_MAX * sizeof("3f,")];
	size_t len = (size_t)snprintf(text, sizeof(text), keys->count == 1 ? "(key" : "(keys");

	if (has_hashes(s))
		return hashes_text(hashes_of(s, conf));
	if (strcmp(s->path, "cluster.key_file") != 0)
		return strdup(HIDDEN);
	if (keys->count == 0)
		return strdup("(no key)");
	for (size_t i = 0; i < keys->count; i++)
		len += (size_t)snprintf(
			text + len, sizeof(text) - len, "%s %02x", i ? "," : "", keys->key[i].id);
	snprintf(text + len, sizeof(text) - len, ")");
	return strdup(text);
}

static int add_change(struct conf_diff *d, const struct setting *s, const struct conf *from,
	const struct conf *to)
{
	bool hidden = value_equal(s, &from->c, &to->c);
	struct conf_change *c = &d->changes[d->count++];

	c->setting = s;
	c->live = is_live(s, from, to);
	c->from = hidden ? hidden_text(s, from) : value_text(s, &from->c);
	c->to = hidden ? hidden_text(s, to) : value_text(s, &to->c);
	return c->from && c->to ? 0 : DHT_ENOMEM;
}

int conf_diff(const struct conf *from, const struct conf *to, struct conf_diff *out)
{
	const struct setting *s;
	int err = 0;

	*out = (struct conf_diff){};
	for (size_t i = 0; err == 0 && (s = setting_at(i)); i++)
		if (!value_equal(s, &from->c, &to->c) || content_changed(s, from, to))
			err = add_change(out, s, from, to);
	return err;
}

bool conf_diff_has(const struct conf_diff *diff, const char *path)
{
	for (size_t i = 0; i < diff->count; i++)
		if (strcmp(diff->changes[i].setting->path, path) == 0)
			return true;
	return false;
}

void conf_diff_fini(struct conf_diff *d)
{
	for (size_t i = 0; i < d->count; i++) {
		free(d->changes[i].from);
		free(d->changes[i].to);
	}
	*d = (struct conf_diff){};
}

/* Returns the copy of this file name that `running` owns, or NULL if it has none. */
static const char *own_name(const struct conf *running, const char *name)
{
	if (!name || name == conf_command_line)
		return name;
	for (const struct conf_name *n = running->src.names; n; n = n->next)
		if (strcmp(n->name, name) == 0)
			return n->name;
	return NULL;
}

void conf_take_names(struct conf *running, struct conf *loaded)
{
	struct conf_name **at = &loaded->src.names;

	while (*at) {
		struct conf_name *n = *at;
		if (own_name(running, n->name)) {
			at = &n->next;
			continue;
		}
		*at = n->next;
		n->next = running->src.names;
		running->src.names = n;
	}
}

/* Swaps byte by byte, so that no copy of a key is left on the stack. */
static void swap(void *a, void *b, size_t size)
{
	uint8_t *x = a, *y = b;

	for (size_t i = 0; i < size; i++) {
		uint8_t kept = x[i];
		x[i] = y[i];
		y[i] = kept;
	}
}

void conf_swap_live(struct conf *running, struct conf *loaded)
{
	const struct setting *s;

	conf_take_names(running, loaded);
	running->src.main_file = own_name(running, loaded->src.main_file);
	for (size_t i = 0; (s = setting_at(i)); i++) {
		if (s->type == SETTING_GROUP || !is_live(s, running, loaded))
			continue;
		value_swap(s, &running->c, &loaded->c);
		swap(&running->src.nth[i], &loaded->src.nth[i], sizeof(running->src.nth[i]));
		swap(&running->src.from[i], &loaded->src.from[i], sizeof(running->src.from[i]));
		running->src.from[i].file = own_name(running, running->src.from[i].file);
	}
	swap(&running->password, &loaded->password, sizeof(running->password));
	swap(&running->blocked, &loaded->blocked, sizeof(struct hashset *));
	swap(&running->allowed, &loaded->allowed, sizeof(struct hashset *));
	swap(&running->keys, &loaded->keys, sizeof(running->keys));
	swap(&running->key_count, &loaded->key_count, sizeof(running->key_count));
	if (has_cluster_keys(running) == has_cluster_keys(loaded))
		swap(&running->cluster_keys, &loaded->cluster_keys, sizeof(running->cluster_keys));
}
