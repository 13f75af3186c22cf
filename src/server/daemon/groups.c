/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/groups.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "daemon/log/log.h"
#include "sys/group.h"
#include "sys/thread.h"

#define LOOK_S 2

enum { ADMINS, READERS, GROUPS };

/* This is static, because a thread may never end. */
static struct control_group {
	const char *setting;
	int (*admit)(struct control_socket *s, gid_t group);
	char name[64];
	_Atomic(gid_t) gid;
	bool is_waiting; /* it is configured, and has no access yet */
} groups[GROUPS] = {
	[ADMINS] = {.setting = "control.admin_group", .admit = control_socket_let_change},
	[READERS] = {.setting = "control.read_group", .admit = control_socket_let_read},
};

static void *await_group(void *arg)
{
	struct control_group *g = arg;
	gid_t gid;

	thread_name("group");
	while ((gid = group_find(g->name)) == GROUP_NONE)
		sleep(LOOK_S);
	g->gid = gid;
	return NULL;
}

/* Returns whether the group has access now. If not, it writes why. */
static bool admit(struct control_socket *s, struct control_group *g, char why[HEALTH_FAULT_MAX])
{
	if (g->gid == GROUP_NONE)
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

static int start_group(struct daemon *d, struct control_group *g, const char *name)
{
	char why[HEALTH_FAULT_MAX];
	pthread_t thread;

	snprintf(g->name, sizeof(g->name), "%s", name);
	g->gid = group_find(name);
	if (!name[0] || admit(&d->control_socket, g, why))
		return EXIT_DONE;
	g->is_waiting = conf_is_written(&d->conf, g->setting);
	if (!g->is_waiting) {
		if (g == &groups[ADMINS] && d->control_socket.path)
			log_info("only this user and root can use the control socket: %s", why);
		else if (g->gid != GROUP_NONE)
			log_info("the group %s gets no read access to the control socket: %s", name,
				why);
		return EXIT_DONE;
	}
	if (g->gid != GROUP_NONE) {
		log_error("control.socket: %s", why);
		return EXIT_BAD_CONFIG;
	}
	if (thread_start(&thread, await_group, g) == 0 && pthread_detach(thread) == 0)
		return EXIT_DONE;
	log_error("cannot start the thread that waits for the group %s: %s", name, strerror(errno));
	return EXIT_FAILED;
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
			g->is_waiting = conf_is_written(&d->conf, g->setting);
}

void daemon_admit_groups(struct daemon *d, char told[static HEALTH_FAULT_MAX])
{
	for (struct control_group *g = groups; g < groups + GROUPS; g++) {
		if (!g->is_waiting || !admit(&d->control_socket, g, told))
			continue;
		g->is_waiting = false;
		log_info("%s: the group %s has access now", g->setting, g->name);
		if (g == &groups[ADMINS] && groups[READERS].gid != GROUP_NONE)
			(void)control_socket_let_read(&d->control_socket, groups[READERS].gid);
	}
}
