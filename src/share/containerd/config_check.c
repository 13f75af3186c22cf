/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/config_check.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "share/containerd/hosts.h"
#include "share/containerd/toml.h"

struct check {
	const char *file, *dir;
	config_check_warn *warn;
	void *arg;
	bool is_version_3; /* or later: containerd 2 */
	bool discards;
	char config_path[PATH_MAX];
};

__attribute__((format(printf, 2, 3))) static void complain(
	const struct check *c, const char *format, ...)
{
	char line[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(line, sizeof(line), format, args);
	va_end(args);
	c->warn(c->arg, line);
}

static void read_settings(struct check *c, const char *text)
{
	struct toml t = {.text = text, .at = text};
	struct toml_span string;

	while (toml_next(&t)) {
		struct toml_span key = t.path[t.depth - 1];
		if (t.is_table)
			continue;
		if (t.depth == 1 && toml_is(key, "version"))
			c->is_version_3 |= strtol(t.value.at, NULL, 10) >= 3;
		if (toml_is(key, "discard_unpacked_layers"))
			c->discards = toml_is(t.value, "true");
		if (t.depth == 4 && toml_is(t.path[2], "registry") && toml_is(key, "config_path") &&
			toml_next_string(&t.value, &string))
			snprintf(c->config_path, PATH_MAX, "%.*s", (int)string.len, string.at);
	}
}

static void read_import(struct check *c, struct toml_span name)
{
	const char *slash = strrchr(c->file, '/');
	char pattern[PATH_MAX];
	glob_t found;

	snprintf(pattern, sizeof(pattern), "%.*s%.*s",
		slash && name.at[0] != '/' ? (int)(slash + 1 - c->file) : 0, c->file, (int)name.len,
		name.at);
	if (glob(pattern, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *text = toml_read(found.gl_pathv[i]);
		if (text)
			read_settings(c, text);
		free(text);
	}
	globfree(&found);
}

static void read_imports(struct check *c, const char *text)
{
	struct toml t = {.text = text, .at = text};
	struct toml_span name;

	while (toml_next(&t))
		if (!t.is_table && t.depth == 1 && toml_is(t.path[0], "imports"))
			while (toml_next_string(&t.value, &name))
				read_import(c, name);
}

static bool is_same_folder(const char *a, const char *b)
{
	struct stat one, other;

	return stat(a, &one) == 0 && stat(b, &other) == 0 && one.st_dev == other.st_dev &&
	       one.st_ino == other.st_ino;
}

/* containerd takes the first root in config_path that has a folder for the registry, or _default.
 * So our _default hides the registries of later roots. */
static void check_hidden(const struct check *c, const char *root)
{
	char path[PATH_MAX + sizeof(HOSTS_DEFAULT)];
	struct stat st;
	glob_t found;

	snprintf(path, sizeof(path), "%s/" HOSTS_DEFAULT, c->dir);
	if (stat(path, &st) != 0)
		return;
	snprintf(path, sizeof(path), "%s/*/", root);
	if (glob(path, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		snprintf(path, sizeof(path), "%s%s", c->dir, found.gl_pathv[i] + strlen(root));
		if (stat(path, &st) != 0)
			complain(c,
				"%s/" HOSTS_DEFAULT " hides the settings and certificates in %s: "
				"copy that folder to %s, and run dht mirror add again",
				c->dir, found.gl_pathv[i], c->dir);
	}
	globfree(&found);
}

static void check_path(const struct check *c)
{
	char roots[PATH_MAX], *rest = roots;
	bool is_named = false;

	memcpy(roots, c->config_path, sizeof(roots));
	for (const char *root; (root = strsep(&rest, ":"));) {
		if (is_named && *root)
			check_hidden(c, root);
		is_named |= is_same_folder(root, c->dir);
	}
	if (is_named)
		return;
	complain(c,
		"%s has %s%s, so Kubernetes may never ask the mirror: set config_path = \"%s\" "
		"under [plugins.\"%s\".registry], and restart containerd",
		c->file, *c->config_path ? "the config_path " : "no config_path", c->config_path,
		c->dir,
		c->is_version_3 ? "io.containerd.cri.v1.images" : "io.containerd.grpc.v1.cri");
}

int config_check(const char *file, const char *dir, config_check_warn *warn, void *arg)
{
	struct check c = {.file = file, .dir = dir, .warn = warn, .arg = arg};
	char *text = toml_read(file);

	if (!text)
		return errno;
	read_settings(&c, text);
	read_imports(&c, text);
	free(text);
	check_path(&c);
	if (c.discards)
		complain(&c,
			"%s has discard_unpacked_layers = true, so this machine keeps no layers "
			"for "
			"others: set it to false, and restart containerd",
			file);
	return 0;
}
