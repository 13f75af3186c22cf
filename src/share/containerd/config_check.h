/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * config_check: finds the settings in containerd's config.toml that keep the mirror from working.
 *
 * It reads the files that config.toml imports too, but not their imports. It changes nothing.
 */
#ifndef DHT_SHARE_CONTAINERD_CONFIG_CHECK_H
#define DHT_SHARE_CONTAINERD_CONFIG_CHECK_H

typedef void config_check_warn(void *arg, const char *line);

/* dir: the folder of registries that has the mirror. Returns 0, or an errno if the file cannot be
 * read. */
int config_check(const char *file, const char *dir, config_check_warn *warn, void *arg);

#endif
