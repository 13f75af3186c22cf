/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * config_check: finds the settings in containerd's config.toml that matter to the mirror.
 *
 * It reads the files that config.toml imports too, but not their imports. It changes nothing.
 *
 * A file of version 2 may have the sections of containerd 2, as on AKS. containerd 2 reads them,
 * and containerd 1 does not. If the caller does not know which one runs, such sections count as a
 * sign of containerd 2, and what would be wrong for containerd 1 is only a doubt.
 */
#ifndef DHT_SHARE_CONTAINERD_CONFIG_CHECK_H
#define DHT_SHARE_CONTAINERD_CONFIG_CHECK_H

#include <limits.h>
#include <stdbool.h>

struct config_check {
	/* The caller sets these, and zeros the rest. */
	const char *file;
	const char *dir; /* the folder of registries that is to have the mirror */
	bool is_asked;   /* containerd does ask the mirror, so config_path cannot be wrong */
	unsigned major;  /* containerd's major version; 0: it is not known */
	void (*warn)(void *arg, const char *line);
	void (*doubt)(void *arg, const char *line);
	void *arg;

	bool is_version_3;  /* or later: containerd 2 */
	bool has_section_3; /* one of the files has the section of containerd 2 for images */
	bool discards;
	bool has_mirrors;   /* in the old form, which rules out config_path */
	bool pulls_locally; /* use_local_image_pull: config_path may be a list */
	bool is_replaced;   /* an import has the CRI section, without config_path */
	bool has_stray_path, has_stray_discard; /* in the section of another version */
	char config_path[PATH_MAX];
};

/* Returns 0, or an errno if the file cannot be read. */
int config_check_read(struct config_check *c);

/* Whether config_path is c->dir, and no list. */
bool config_check_names_only_dir(const struct config_check *c);

/* Warns of each setting that keeps the mirror from working. Call it when c->dir exists. */
void config_check_warn(const struct config_check *c);

/* containerd takes the first root in config_path that has a folder for the registry, or _default.
 * Returns whether a folder `name` in c->dir hides one in a later root, and writes that to `out`. */
bool config_check_hides(const struct config_check *c, const char *name, char out[static PATH_MAX]);

#endif
