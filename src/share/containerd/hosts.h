/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hosts: puts the mirror into containerd's folder of registries (certs.d), and takes it out again.
 *
 * For each registry, containerd reads one folder: the registry's own if it exists, otherwise
 * _default. Each hosts.toml is rewritten as a whole, and only if its text changes (hosts_text.h).
 * It keeps its owner and mode.
 *
 * If hosts.toml is a symbolic link, the link stays, and its target is changed. But the change is
 * refused if it would have to add the folder's certificates to that target, because other folders
 * may link to the same file. A folder is not created if it would hide another one
 * (config_check_hides()). If one file cannot be changed, the others are still processed. A lock on
 * the folder serializes concurrent processes.
 *
 * Docker with the containerd image store reads /etc/docker/certs.d in the same way.
 */
#ifndef DHT_SHARE_CONTAINERD_HOSTS_H
#define DHT_SHARE_CONTAINERD_HOSTS_H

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
	const char *certificate;           /* as in struct hosts_wish */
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

/* Calls visit() for each hosts.toml in the folder. Returns false if this user may not read all. */
bool hosts_visit(
	const char *dir, void (*visit)(void *arg, const char *path, const char *text), void *arg);

/* Whether "HOST:PORT" is on this machine, for hosts_text_has_mirror(). */
bool hosts_is_this_machine(const char *host);

#endif
