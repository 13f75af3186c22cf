/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * config_check: finds the settings in containerd's config.toml that matter to the mirror.
 *
 * It reads the files that config.toml imports too, but not their imports. It changes nothing.
 *
 * A config.toml with "version = 2" may contain the sections of containerd 2, as on Azure's AKS.
 * containerd 2 reads those sections, and containerd 1 does not. If the caller does not know which
 * containerd runs, such sections are taken as a sign of containerd 2. A problem that would affect
 * only containerd 1 is then reported through doubt(), and not through warn().
 */
#ifndef DHT_SHARE_CONTAINERD_CONFIG_CHECK_H
#define DHT_SHARE_CONTAINERD_CONFIG_CHECK_H

#include <limits.h>

struct config_check {
	/* The caller sets these, and zeros the rest. */
	const char *file;
	const char *dir; /* the folder of registries (certs.d) that the mirror is added to */
	bool is_asked;   /* containerd does ask the mirror, so config_path cannot be wrong */
	unsigned major;  /* containerd's major version; 0: it is not known */
	void (*warn)(void *arg, const char *line);
	void (*doubt)(void *arg, const char *line);
	void *arg;

	bool is_version_3;  /* config.toml has "version" 3 or later, which needs containerd 2 */
	bool has_section_3; /* one of the files has the section of containerd 2 for images */
	bool discards;
	bool has_mirrors;   /* the old registry.mirrors or tls tables, which exclude config_path */
	bool pulls_locally; /* use_local_image_pull: config_path may be a list */
	/* An import has the CRI section without config_path. In containerd 1 it replaces the whole
	 * section. */
	bool is_replaced;
	/* Whether config_path, or discard_unpacked_layers, is in a section that this version of
	 * containerd does not read. */
	bool has_stray_path, has_stray_discard;
	char config_path[PATH_MAX];
};

/* Returns 0, or an errno if the file cannot be read. */
int config_check_read(struct config_check *c);

/* Whether config_path is c->dir, and no list. */
bool config_check_names_only_dir(const struct config_check *c);

/* Warns of each setting that keeps the mirror from working. Call it when c->dir exists. */
void config_check_warn(const struct config_check *c);

/* config_path can list several folders. For a registry, containerd uses the first of them that has
 * a subfolder for that registry, or a subfolder _default. Returns whether a subfolder `name` in
 * c->dir would hide a subfolder of a later entry in the list. If so, writes the path of the hidden
 * subfolder to `out`. */
bool config_check_hides(const struct config_check *c, const char *name, char out[static PATH_MAX]);

#endif
