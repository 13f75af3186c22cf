/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "conf/value.h"
#include "daemon/conf/cmdline.h"
#include "daemon/log/log.h"
#include "daemon/persistence.h"
#include "daemon/store/now.h"

/* A stop may take 5 s. The records have to be written within STOP_MS of its beginning; writing gets
 * at least STOP_LEAST_MS. */
#define STOP_MS       4700
#define STOP_LEAST_MS 500

/* The folder that systemd has made for this unit comes before the default one, which all dhtd
 * share. Returns a copy; NULL when out of memory. */
static char *folder_of(const struct conf *conf)
{
	const char *given = getenv("STATE_DIRECTORY");

	if (!given || !given[0] || conf_is_written(conf, "storage.path"))
		return strdup(conf->c.storage.path);
	return strndup(given, strcspn(given, ":"));
}

/* Whether the configuration or systemd asks for storage. If not, a missing folder is only noted:
 * somebody runs dhtd by hand, or a second one. */
static bool is_asked_for(const struct conf *conf)
{
	return conf_is_written(conf, "storage.path") || conf_is_written(conf, "storage.mode") ||
	       getenv("STATE_DIRECTORY");
}

/* Whether this process may use the folder, were it not mounted read-only. */
static bool is_ours(const char *folder)
{
	return access(folder, R_OK | W_OK | X_OK) == 0 || errno == EROFS;
}

static bool is_default(const char *folder)
{
	const struct setting *path = setting_find("storage.path");
	struct config initial = {0};
	bool same = value_store_default(path, &initial) == 0 &&
	            strcmp(folder, initial.storage.path) == 0;

	value_fini(path, &initial);
	return same;
}

/* Whether the records in the folder are this server's. Nobody knows that for another configuration
 * file without storage.path: it may be that of an instance, to which systemd gives another folder,
 * or somebody runs a second dhtd by hand. */
static bool is_own(const struct conf *conf)
{
	const char *file = conf->src.main_file;

	return getenv("STATE_DIRECTORY") || conf_is_written(conf, "storage.path") || !file ||
	       strcmp(file, CMDLINE_DEFAULT_FILE) == 0;
}

/* ---- Checks for the next start ---- */

/* False when there are records that the next start would set aside, as storage is off. */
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

bool daemon_check_storage(const struct conf *conf)
{
	char *folder = is_own(conf) ? folder_of(conf) : NULL;
	bool good = true;

	if (folder && conf->c.storage.mode == STORAGE_OFF)
		good = check_off(folder);
	/* A missing folder is no fault when nobody asked for it, or when it is the default one,
	 * which systemd makes. */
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
		.first = c->storage.mode == STORAGE_SYNC,
		.off = c->storage.mode == STORAGE_OFF,
		.optional = !is_asked_for(&d->conf),
	};

	char *folder = folder_of(&d->conf), self[ADDR_TEXT_MAX];
	int err = folder ? 0 : ENOMEM;

	addr_format(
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

/* When the disk hangs, the storage thread is stuck in a call that nobody can end, and still uses
 * this. The pointer keeps leak checkers quiet. */
static struct storage *volatile left_behind;

/* The rest of the time that a stop may take. */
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

/* Members that are in the list may be out of reach. */
#define CLOCKS_WAIT_MS 2000

/* The clock that is least ahead counts. So one that is wrongly ahead costs at most the copies of
 * one other server. */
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

void daemon_configure_storage(struct daemon *d)
{
	if (d->storage)
		storage_set_interval(d->storage, d->conf.c.storage.interval_ms);
}

struct storage_state daemon_storage_state(const struct daemon *d)
{
	struct storage_state state = {0};

	if (d->storage)
		storage_state(d->storage, &state);
	return state;
}

bool daemon_keeps_records(struct daemon *d)
{
	return d->storage && !daemon_storage_state(d).why[0];
}

void daemon_storage_trouble(const struct storage_state *state, char told[HEALTH_FAULT_MAX])
{
	told[0] = 0;
	if (state->why[0])
		snprintf(told, HEALTH_FAULT_MAX, "storage: %s", state->why);
}
