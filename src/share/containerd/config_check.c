/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/config_check.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "share/containerd/hosts.h"
#include "share/containerd/toml.h"

/* What containerd 2.2 takes if config.toml has no config_path. */
#define DEFAULT_ROOTS "/etc/containerd/certs.d:/etc/docker/certs.d"

#define SECTION_2 "io.containerd.grpc.v1.cri"
#define SECTION_3 "io.containerd.cri.v1.images"

[[gnu::format(printf, 2, 3)]] static void complain(
	const struct config_check *c, const char *format, ...)
{
	char line[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(line, sizeof(line), format, args);
	va_end(args);
	c->warn(c->arg, line);
}

/* One file. An import may have another version than config.toml. */
struct reading {
	bool is_version_3;
	bool has_section, has_path;
	/* If a file of version 2 has both sections, containerd 2 takes the table `registry` from
	 * SECTION_2 as a whole, and discard_unpacked_layers from SECTION_3. */
	bool has_registry_2, has_discard_3;
	struct toml_span path_3; /* config_path in SECTION_3 of such a file */
};

static bool is_containerd_2(const struct config_check *c)
{
	return c->major == 0 ? c->has_section_3 : c->major >= 2;
}

static void take_path(struct config_check *c, struct reading *r, struct toml_span path)
{
	r->has_path = true;
	snprintf(c->config_path, PATH_MAX, "%.*s", (int)path.len, path.at);
}

static void read_setting(struct config_check *c, struct reading *r, struct toml *t)
{
	struct toml_span key = t->path[t->depth - 1], string;
	bool is_registry = t->depth > 3 && toml_is(t->path[2], "registry");
	bool is_in_2 = toml_is(t->path[1], SECTION_2), is_in_3 = toml_is(t->path[1], SECTION_3);
	bool is_stray = r->is_version_3 ? is_in_2 : is_in_3 && c->major == 1;

	c->has_section_3 |= is_in_3;
	r->has_registry_2 |= is_in_2 && t->depth > 2 && toml_is(t->path[2], "registry");
	c->has_mirrors |= is_registry && ((t->depth > 4 && toml_is(t->path[3], "mirrors")) ||
						 (t->depth > 5 && toml_is(t->path[5], "tls")));
	r->has_section |= !r->is_version_3 && is_in_2;
	if (t->is_table)
		return;
	if (toml_is(key, "use_local_image_pull"))
		c->pulls_locally = toml_is(t->value, "true");
	if (toml_is(key, "discard_unpacked_layers") && is_stray) {
		c->has_stray_discard = true;
	} else if (toml_is(key, "discard_unpacked_layers") && !r->has_discard_3) {
		c->discards = toml_is(t->value, "true");
		r->has_discard_3 = is_in_3;
	}
	if (!is_registry || t->depth != 4 || !toml_is(key, "config_path") ||
		!toml_next_string(&t->value, &string))
		return;
	if (is_stray)
		c->has_stray_path = true;
	else if (is_in_3 && !r->is_version_3)
		r->path_3 = string;
	else
		take_path(c, r, string);
}

static struct reading read_settings(struct config_check *c, const char *text)
{
	struct toml t = {.text = text, .at = text};
	struct reading r = {.is_version_3 = c->is_version_3};

	while (toml_next(&t))
		if (t.depth > 1)
			read_setting(c, &r, &t);
		else if (!t.is_table && toml_is(t.path[0], "version"))
			r.is_version_3 = strtol(t.value.at, NULL, 10) >= 3;
	if (r.path_3.at && r.has_registry_2)
		c->has_stray_path = true;
	else if (r.path_3.at)
		take_path(c, &r, r.path_3);
	return r;
}

static void read_import(struct config_check *c, struct toml_span name)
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
		const struct reading r = read_settings(c, text ? text : "");
		if (r.has_section && !c->is_version_3)
			c->is_replaced = !r.has_path;
		free(text);
	}
	globfree(&found);
}

static void read_imports(struct config_check *c, const char *text)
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

int config_check_read(struct config_check *c)
{
	char *text = toml_read(c->file);

	if (!text)
		return errno;
	c->is_version_3 = read_settings(c, text).is_version_3;
	read_imports(c, text);
	free(text);
	return 0;
}

/* Whether a folder of this name is the one for the registry, in either spelling of a port. */
static bool is_for(const char *folder, const char *registry)
{
	const char *colon = strrchr(registry, ':');
	char other[NAME_MAX + 2];

	snprintf(other, sizeof(other), "%.*s_%s_", colon ? (int)(colon - registry) : 0, registry,
		colon ? colon + 1 : "");
	return strcmp(folder, registry) == 0 || (colon && strcmp(folder, other) == 0);
}

static bool hides_in(
	const struct config_check *c, const char *root, const char *name, char out[static PATH_MAX])
{
	DIR *dir = opendir(root);
	const struct dirent *e;
	char own[PATH_MAX];
	bool hides = false;
	struct stat st;

	while (dir && !hides && (e = readdir(dir))) {
		snprintf(out, PATH_MAX, "%s/%s", root, e->d_name);
		snprintf(own, sizeof(own), "%s/%s", c->dir, e->d_name);
		if (e->d_name[0] == '.' || stat(out, &st) != 0 || !S_ISDIR(st.st_mode))
			continue;
		hides = is_for(e->d_name, name) ||
		        ((strcmp(name, HOSTS_DEFAULT) == 0 ||
				 strcmp(e->d_name, HOSTS_DEFAULT) == 0) &&
				stat(own, &st) != 0);
	}
	if (dir)
		closedir(dir);
	return hides;
}

bool config_check_hides(const struct config_check *c, const char *name, char out[static PATH_MAX])
{
	char roots[PATH_MAX], *rest = roots;
	bool is_later = false;

	snprintf(roots, sizeof(roots), "%s", *c->config_path ? c->config_path : DEFAULT_ROOTS);
	for (const char *root; (root = strsep(&rest, ":"));)
		if (is_same_folder(root, c->dir))
			is_later = true;
		else if (is_later && hides_in(c, root, name, out))
			return true;
	return false;
}

bool config_check_names_only_dir(const struct config_check *c)
{
	return is_same_folder(c->config_path, c->dir);
}

static bool names_dir(const struct config_check *c)
{
	char roots[PATH_MAX], *rest = roots;

	memcpy(roots, c->config_path, sizeof(roots));
	for (const char *root; (root = strsep(&rest, ":"));)
		if (is_same_folder(root, c->dir))
			return true;
	return false;
}

static void warn_of_path(const struct config_check *c, const char *plugin)
{
	if (!names_dir(c) && c->has_stray_path)
		complain(c,
			"%s has config_path in a section that its version does not read: move it "
			"to [plugins.\"%s\".registry], and restart containerd",
			c->file, plugin);
	else if (!names_dir(c))
		complain(c,
			"%s has %s%s, so Kubernetes may never ask the mirror: %sset config_path = "
			"\"%s\" under [plugins.\"%s\".registry], and restart containerd",
			c->file, *c->config_path ? "the config_path " : "no config_path",
			c->config_path,
			c->has_mirrors ? "FIRST move its registry.mirrors and tls tables into "
					 "hosts.toml files, as containerd refuses them beside a "
					 "config_path; then "
				       : "",
			c->dir, plugin);
	else if (c->has_mirrors)
		complain(c,
			"%s has registry.mirrors or tls tables beside config_path, and containerd "
			"runs no pods with both: move them into hosts.toml files",
			c->file);
	else if (strchr(c->config_path, ':') && !c->pulls_locally)
		complain(c,
			"%s has a list in config_path, which containerd 2.1 and later may take "
			"for one name, and then never ask the mirror: copy the other folders into "
			"%s, name that alone, and restart containerd",
			c->file, c->dir);
	else if (c->is_replaced && !is_containerd_2(c))
		complain(c,
			"%s imports a file with a part of [plugins.\"%s\"], which in containerd 1 "
			"replaces all of it: set config_path in the last such file too, and "
			"restart containerd",
			c->file, plugin);
}

static void warn_of_all(const struct config_check *c)
{
	const char *plugin = c->is_version_3 ? SECTION_3 : SECTION_2;

	/* Another client of containerd 1 may have asked, such as ctr with --hosts-dir. */
	if (!c->is_asked || (c->major == 1 && c->has_stray_path && !names_dir(c)))
		warn_of_path(c, plugin);
	if (c->has_stray_discard)
		complain(c,
			"%s has discard_unpacked_layers in a section that its version does not "
			"read: move it to [plugins.\"%s\"%s], or delete it",
			c->file, plugin, c->is_version_3 ? "" : ".containerd");
	if (c->discards)
		complain(c,
			"%s has discard_unpacked_layers = true, so this machine keeps no layers "
			"for others: set it to false, and restart containerd",
			c->file);
}

static void pass_doubt(void *check, const char *line)
{
	const struct config_check *c = check;
	char text[1100];

	snprintf(text, sizeof(text), "only if this machine runs containerd 1: %s", line);
	c->doubt(c->arg, text);
}

void config_check_warn(const struct config_check *c)
{
	struct config_check own = *c;
	struct config_check old = {.file = c->file,
		.dir = c->dir,
		.is_asked = c->is_asked,
		.major = 1,
		.warn = pass_doubt,
		.arg = &own};

	warn_of_all(c);
	if (c->major == 0 && c->has_section_3 && !c->is_version_3 && config_check_read(&old) == 0)
		warn_of_all(&old);
}
