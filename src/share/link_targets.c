/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/link_targets.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/follow/command.h"
#include "share/follow/store.h"
#include "share/peer_settings.h"
#include "sys/path.h"

#define MOVE_OUT                                                                                   \
	"move it out of the shared folders, for example to /etc or /var/lib; for another "         \
	"channel's files, start that follower first, and name its link 'current'"

#define RESOLVED_MAX (2 * PATH_MAX + 16)

/* As realpath(), but the end of the path need not exist. */
static void resolve(const char *path, char out[static RESOLVED_MAX])
{
	char start[PATH_MAX];
	size_t len = strnlen(path, sizeof(start) - 1);

	for (;; len--) {
		if (len > 0 && path[len] && path[len] != '/')
			continue;
		snprintf(start, sizeof(start), "%.*s", (int)len, path);
		if (realpath(len > 0 ? start : *path == '/' ? "/" : ".", out))
			break;
		*out = '\0';
		if (len == 0)
			break;
	}
	snprintf(out + strlen(out), PATH_MAX, "/%s", path + len);
}

/* Whether the target is at or below this name in the follower's folder. */
static bool leads_to_own(const struct follower_conf *conf, const char *target, const char *name)
{
	char real[RESOLVED_MAX], own[RESOLVED_MAX];

	resolve(target, real);
	resolve(conf->folder, own);
	return path_is_within(real, strcat(strcat(own, "/"), name));
}

/* `current` leads into `releases`, but it is missing until the first release. */
static bool leads_to_own_release(const struct follower_conf *conf, const char *target)
{
	return leads_to_own(conf, target, STORE_RELEASES) || leads_to_own(conf, target, "current");
}

/* The files of another channel are meant to be shared. */
static bool leads_to_other_current(const struct follower_conf *conf, const char *target)
{
	char folder[PATH_MAX];

	for (const char *at = target; (at = linked_find_current(at)); at++) {
		snprintf(folder, sizeof(folder), "%.*s/", (int)(at - target), target);
		if (store_exists(folder))
			return !leads_to_own_release(conf, target);
	}
	return false;
}

int link_targets_check(const struct follower_conf *conf, struct console *c)
{
	struct linked_item item;

	for (size_t i = 0; i < conf->linked.count; i++) {
		linked_get(&conf->linked, i, &item);
		if (conf->deletes_whole && leads_to_own_release(conf, item.target))
			return fault_set(&c->fault, EXIT_USAGE, "usage",
				"move it to another place, for example to /var/lib",
				"the target %.200s of --link is among the follower's releases, "
				"where --delete could delete it",
				item.target);
		/* The service has been checked when it was set up, and may not see the targets. */
		if (getenv(COMMAND_UNIT_VARIABLE))
			continue;
		if (peer_settings_shares(item.target) && !leads_to_other_current(conf, item.target))
			return fault_set(&c->fault, EXIT_USAGE, "usage", MOVE_OUT,
				"the target %.200s of --link is in a shared folder, so dht share "
				"offers it to other machines",
				item.target);
		if (access(item.target, F_OK) != 0 && errno != EACCES)
			console_warn(c, "warning: cannot find the target %s of --link: %s",
				item.target, strerror(errno));
	}
	return 0;
}
