/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/groups.h"

#include <errno.h>
#include <string.h>

#include "base/exitcode.h"
#include "daemon/log/log.h"
#include "sys/accounts.h"

enum { ADMINS, READERS, GROUPS };

static struct control_group {
	const char *setting;
	int (*admit)(struct control_socket *s, gid_t group);
	char name[64];
	gid_t gid;       /* or ACCOUNTS_NONE or ACCOUNTS_SILENT */
	bool is_waiting; /* it has no access yet, and is looked up again */
} groups[GROUPS] = {
	[ADMINS] = {.setting = "control.admin_group", .admit = control_socket_let_change},
	[READERS] = {.setting = "control.read_group", .admit = control_socket_let_read},
};

/* Returns whether the group has access now. If not, it writes why. */
static bool admit(struct control_socket *s, struct control_group *g, char why[HEALTH_FAULT_MAX])
{
	if (g->gid == ACCOUNTS_SILENT)
		snprintf(why, HEALTH_FAULT_MAX,
			"%s: the user database does not answer, so the group %s has no access yet",
			g->setting, g->name);
	else if (g->gid == ACCOUNTS_NONE)
		snprintf(why, HEALTH_FAULT_MAX, "there is no group %s: create it, or change %s%s",
			g->name, g->setting,
			g->is_waiting ? "; it gets access as soon as it is there" : "");
	else if (g->admit(s, g->gid) != 0)
		snprintf(why, HEALTH_FAULT_MAX,
			"cannot make %s accessible to the group %s: %s: change %s", s->path,
			g->name, strerror(errno), g->setting);
	else
		return true;
	return false;
}

/* A default group need not exist. */
static bool is_awaited(const struct daemon *d, const struct control_group *g)
{
	return g->gid == ACCOUNTS_SILENT || conf_is_written(&d->conf, g->setting);
}

static int start_group(struct daemon *d, struct control_group *g, const char *name)
{
	char why[HEALTH_FAULT_MAX];

	snprintf(g->name, sizeof(g->name), "%s", name);
	g->gid = name[0] ? accounts_group(name, ACCOUNTS_WAIT) : ACCOUNTS_NONE;
	if (!name[0] || admit(&d->control_socket, g, why))
		return EXIT_DONE;
	g->is_waiting = is_awaited(d, g);
	if (!g->is_waiting) {
		if (g == &groups[ADMINS] && d->control_socket.path)
			log_info("only this user and root can use the control socket: %s", why);
		else if (g->gid != ACCOUNTS_NONE)
			log_info("the group %s gets no read access to the control socket: %s", name,
				why);
		return EXIT_DONE;
	}
	if (!accounts_is_id(g->gid))
		return EXIT_DONE;
	log_error("control.socket: %s", why);
	return EXIT_BAD_CONFIG;
}

int daemon_start_groups(struct daemon *d)
{
	int admins = start_group(d, &groups[ADMINS], d->conf.c.control.admin_group);
	int readers = start_group(d, &groups[READERS], d->conf.c.control.read_group);

	return admins != EXIT_DONE ? admins : readers;
}

void daemon_readmit_groups(struct daemon *d)
{
	char why[HEALTH_FAULT_MAX];

	for (struct control_group *g = groups; g < groups + GROUPS; g++)
		if (g->name[0] && !admit(&d->control_socket, g, why))
			g->is_waiting = is_awaited(d, g);
}

void daemon_admit_groups(struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	for (struct control_group *g = groups; g < groups + GROUPS; g++) {
		char why[HEALTH_FAULT_MAX];
		if (!g->is_waiting)
			continue;
		if (!accounts_is_id(g->gid))
			g->gid = accounts_group(g->name, ACCOUNTS_POLL);
		if (!admit(&d->control_socket, g, why)) {
			if (is_awaited(d, g))
				strcpy(told, why);
			continue;
		}
		g->is_waiting = false;
		log_info("%s: the group %s has access now", g->setting, g->name);
		if (g == &groups[ADMINS] && accounts_is_id(groups[READERS].gid))
			(void)control_socket_let_read(&d->control_socket, groups[READERS].gid);
	}
}
