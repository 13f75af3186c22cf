/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hosts: puts the mirror into containerd's folder of registries (certs.d), and takes it out again.
 *
 * containerd reads one folder for each registry: its own if there is one, otherwise _default. Each
 * hosts.toml is replaced whole, and only if its text changes (hosts_text.h). It keeps its owner
 * and mode. A symbolic link stays, and its target is changed. But a link that would have to name
 * certificates is refused, because other folders may use the same file. A folder that would hide
 * one of a later root in config_path is not made. A file that cannot be changed does not stop the
 * work on the others. Two processes take turns.
 *
 * Docker with the containerd image store reads /etc/docker/certs.d in the same way.
 */
#ifndef DHT_SHARE_CONTAINERD_HOSTS_H
#define DHT_SHARE_CONTAINERD_HOSTS_H

#include <stdbool.h>
#include <stddef.h>

#include "share/containerd/config_check.h"
#include "cli/fault.h"

#define HOSTS_DEFAULT "_default"

enum hosts_change {
	HOSTS_FILE_ADDED,
	HOSTS_FILE_REMOVED,
	HOSTS_FILE_UNCHANGED,
	HOSTS_FILE_FOREIGN, /* somebody else has put this mirror there; it stays */
	HOSTS_FILE_FAILED,
};

struct hosts_job {
	const char *dir;
	const char *url;
	const struct config_check *config; /* for adding */
	char *const *registries;           /* none: all */
	size_t count;
	/* Reports on one hosts.toml. why: a remark, or the error of HOSTS_FILE_FAILED; or NULL. */
	void (*report)(void *arg, const char *path, enum hosts_change change, const char *why);
	void *arg;
};

/* Whether the text can be a registry's name in an image: HOST or HOST:PORT. */
bool hosts_is_registry(const char *text);

/* These return 0, or an exit status with f set if the folder itself cannot be used. */
int hosts_add(const struct hosts_job *job, struct fault *f);
int hosts_remove(const struct hosts_job *job, struct fault *f);

/* Whether no hosts.toml in the folder names the mirror. A file that this user may not read counts
 * as naming it. */
bool hosts_lack_mirror(const char *dir, const char *url);

#endif
