/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "daemon/conf/cmdline.h"
#include "daemon/conf/conf_check.h"
#include "daemon/log/log.h"
#include "daemon/persistence.h"
#include "daemon/store/now.h"
#include "sys/unit.h"

/* A shutdown may take 5 s. The last write must finish within STOP_MS of the shutdown's start, but
 * always gets at least STOP_LEAST_MS. */
#define STOP_MS       4700
#define STOP_LEAST_MS 500

/* Returns a copy of the storage folder's path, or NULL if out of memory. Unless storage.path is
 * set, systemd's StateDirectory= overrides the default, which all instances would share. */
static char *folder_of(const struct conf *conf)
{
	const char *given = getenv("STATE_DIRECTORY");

	if (!given || !given[0] || conf_is_written(conf, "storage.path"))
		return strdup(conf->c.storage.path);
	return strndup(given, strcspn(given, ":"));
}

/* Whether the configuration or systemd explicitly asks for storage. If not, a missing folder is
 * only logged, as this is probably a dhtd that was started by hand, or a second instance. */
static bool is_asked_for(const struct conf *conf)
{
	return conf_is_written(conf, "storage.path") || conf_is_written(conf, "storage.mode") ||
	       getenv("STATE_DIRECTORY");
}

/* Whether this process has permission to use the folder. The result is also true if only a
 * read-only mount prevents writing. */
static bool is_ours(const char *folder)
{
	return access(folder, R_OK | W_OK | X_OK) == 0 || errno == EROFS;
}

static bool is_default(const char *folder)
{
	return strcmp(folder, DEFAULT_STORAGE_PATH) == 0;
}

/* Whether the storage folder is known to belong to this server. That is unknown if a non-default
 * configuration file does not set storage.path. Such a file may be for an instance to which systemd
 * gives another folder, or for a second dhtd started by hand. */
static bool is_own(const struct conf *conf)
{
	const char *file = conf->src.main_file;

	return getenv("STATE_DIRECTORY") || conf_is_written(conf, "storage.path") || !file ||
	       strcmp(file, CMDLINE_DEFAULT_FILE) == 0;
}

char *daemon_members_folder(const struct conf *conf)
{
	return conf->c.storage.mode != STORAGE_OFF || is_own(conf) ? folder_of(conf) : NULL;
}

/* ---- Checks for the next start ---- */

/* For storage.mode "off": warns and returns false if there is a state file, which the next start
 * would set aside. */
static bool check_off(const char *folder)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/state", folder);
	if (access(path, F_OK) != 0)
		return true;
	log_warning("storage: the next start sets %s aside, for nothing is written while "
		    "storage.mode is \"off\"",
		path);
	return false;
}

/* Returns 0, or the errno that keeps this process from using the folder or a file in it. */
static int access_error(const char *folder, char path[static PATH_MAX])
{
	static const char *const files[] = {"state", "members"};

	snprintf(path, PATH_MAX, "%s", folder);
	if (access(path, R_OK | W_OK | X_OK) != 0)
		return errno;
	for (size_t i = 0; i < countof(files); i++) {
		snprintf(path, PATH_MAX, "%s/%s", folder, files[i]);
		if (access(path, R_OK | W_OK) != 0 && errno != ENOENT)
			return errno;
	}
	return 0;
}

bool daemon_check_service_storage(const struct conf *conf)
{
	const char *folder = conf->c.storage.path;
	char path[PATH_MAX];
	struct unit u;

	/* systemd gives the default folder to the service. A missing one has been reported. */
	if (conf->c.storage.mode == STORAGE_OFF || is_default(folder) || access(folder, F_OK) != 0)
		return true;
	unit_ask(&u, CONF_SERVICE_UNIT, CONF_SERVICE_USER);
	const char *hidden_by = unit_hides(&u, folder, path);
	bool is_read_only = unit_forbids_writing(&u, folder);
	int error = 0;
	if (unit_become(&u)) {
		error = access_error(folder, path);
		unit_return_to_root();
	}
	if (error)
		log_warning("storage: the user %s cannot use %s: %s: it needs a folder of its own: "
			    "see USING ANOTHER FOLDER in dht-storage(7)",
			u.user, path, strerror(error));
	if (hidden_by)
		log_warning("storage: %s hides %s from the service: choose another folder",
			hidden_by, folder);
	else if (is_read_only)
		log_warning("storage: %s is read-only in the sandbox of dht.service: add it to "
			    "ReadWritePaths= with 'systemctl edit dht'",
			folder);
	unit_fini(&u);
	return !error && !hidden_by && !is_read_only;
}

bool daemon_check_storage(const struct conf *conf)
{
	char *folder = is_own(conf) ? folder_of(conf) : NULL;
	bool good = true;

	if (folder && conf->c.storage.mode == STORAGE_OFF)
		good = check_off(folder);
	/* A missing folder is no error if storage was not explicitly configured, or if it is the
	 * default folder, which systemd creates. */
	if (folder && conf->c.storage.mode != STORAGE_OFF &&
		(is_ours(folder) || (is_asked_for(conf) && !is_default(folder))))
		good = storage_check(folder, conf->c.cluster.name);
	free(folder);
	return good;
}

int daemon_start_storage(struct daemon *d)
{
	const struct config *c = &d->conf.c;
	struct storage_conf conf = {
		.cluster = c->cluster.name,
		.interval_ms = c->storage.interval_ms,
		.threads = (uint32_t)d->worker_count,
		.sync_mode = c->storage.mode == STORAGE_SYNC,
		.off = c->storage.mode == STORAGE_OFF,
		.optional = !is_asked_for(&d->conf),
	};

	char *folder = folder_of(&d->conf), self[ADDR_TEXT_MAX];
	int err = folder ? 0 : ENOMEM;

	addr_describe(
		&(struct addr){.ip = c->listen.address.ip, .port = (uint16_t)c->listen.client_port},
		self);
	conf.folder = folder;
	conf.self = self;
	if (folder && (!conf.off || is_own(&d->conf)))
		err = storage_new(&d->members_storage, d->server, &conf);
	free(folder);
	if (!conf.off)
		d->storage = d->members_storage;
	if (!err)
		return EXIT_DONE;
	log_error("cannot start the storage thread: %s", strerror(err));
	return EXIT_FAILED;
}

bool daemon_has_records(struct daemon *d)
{
	return !d->storage || storage_is_read(d->storage);
}

/* If the disk hangs, the storage thread is stuck in an uninterruptible call and still uses its
 * struct, which is therefore leaked. This pointer keeps leak checkers quiet. */
static struct storage *volatile left_behind;

/* Returns how long the storage thread may still take to stop. */
static uint64_t stop_ms(const struct daemon *d)
{
	uint64_t gone_ms = d->stop_us ? (clock_now().mono_us - d->stop_us) / 1000 : 0;
	uint64_t left_ms = gone_ms + STOP_LEAST_MS < STOP_MS ? STOP_MS - gone_ms : STOP_LEAST_MS;

	return left_ms < STORAGE_STOP_MS ? left_ms : STORAGE_STOP_MS;
}

void daemon_stop_storage(struct daemon *d)
{
	struct storage *st = d->members_storage;

	d->disk_hangs = st && !storage_stop(st, stop_ms(d));
	if (d->disk_hangs && d->storage)
		log_event(LOG_EVENT_STORAGE_FAULT, NULL,
			"storage: %s: a write is still under way, and the server stops without "
			"waiting for it: changes since that write began may be lost",
			storage_folder(st));
	if (d->disk_hangs)
		left_behind = st;
	else
		storage_free(st);
	d->storage = d->members_storage = NULL;
}

/* How long to wait for further members to report their clocks. Some known members may be
 * unreachable. */
#define CLOCKS_WAIT_MS 2000

/* Of the other members' clocks, this uses the one that is least ahead of ours. So a member whose
 * clock is wrongly ahead can make at most one other server expire its copies too early. */
bool daemon_compare_clocks(struct daemon *d)
{
	const struct census *c = &d->census;
	struct census_clocks others = census_clocks(c);

	if (!d->storage || !storage_doubts_clock(d->storage))
		return false;
	if (others.known == 0)
		return others.unknown > 0;
	if (d->clocks_ms == 0)
		d->clocks_ms = c->now_ms;
	bool more = c->starting || others.unknown > 0;
	if (others.ahead_ms >= STORAGE_SKEW_MS && more && c->now_ms - d->clocks_ms < CLOCKS_WAIT_MS)
		return true;
	storage_clock_is_behind(d->storage, others.ahead_ms);
	return false;
}

struct storage_state daemon_storage_state(const struct daemon *d)
{
	struct storage_state state = {};

	if (d->members_storage)
		storage_state(d->members_storage, &state);
	return d->storage ? state : (struct storage_state){.has_set_aside = state.has_set_aside};
}

bool daemon_keeps_records(struct daemon *d)
{
	return d->storage && !daemon_storage_state(d).why[0];
}
