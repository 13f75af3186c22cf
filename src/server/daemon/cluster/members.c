/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/members.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/err.h"
#include "base/exitcode.h"
#include "daemon/cluster/member_names.h"
#include "daemon/cluster/member_news.h"
#include "daemon/log/log.h"
#include "daemon/store/now.h"
#include "sys/fd.h"

/* The most lines that one daemon_log_members() logs. Without a limit, a network partition could
 * fill the disk. */
#define NEWS_LINES_MAX 32

const struct census *daemon_census(struct daemon *d)
{
	struct census *c = &d->census;

	if (!d->cluster)
		return c;
	c->self = conf_self(&d->conf.c).peer;
	struct cluster *cluster = cluster_thread_lock(d->cluster);
	/* Read the clock only after taking the lock. Otherwise events that the cluster thread
	 * handled meanwhile would lie in the future, and their unsigned age would wrap around. */
	struct now now = clock_now();
	census_take(c, cluster, d->seal, &now);
	memcpy(c->seeds, d->seed_addrs, sizeof(c->seeds));
	c->seed_count = d->seed_count;
	cluster_thread_unlock(d->cluster);
	return c;
}

/* ---- Logging membership changes ---- */

static const struct {
	enum log_event event;
	const char *text;
} news[] = {
	[MEMBER_EVENT_JOINED] = {LOG_EVENT_MEMBER_JOINED, "has joined the cluster"},
	[MEMBER_EVENT_SUSPECTED] = {LOG_EVENT_MEMBER_SUSPECTED,
		"does not answer, and no other server reports hearing from it"},
	[MEMBER_EVENT_DEAD] = {LOG_EVENT_MEMBER_DEAD, "is dead: no server can reach it"},
	[MEMBER_EVENT_RETURNED] = {LOG_EVENT_MEMBER_RETURNED, "is reachable again"},
	[MEMBER_EVENT_RESTARTED] = {LOG_EVENT_MEMBER_RESTARTED, "was restarted"},
	[MEMBER_EVENT_LEAVING] = {LOG_EVENT_MEMBER_LEAVING,
		"hands over its records to the other servers"},
	[MEMBER_EVENT_STAYS] = {LOG_EVENT_MEMBER_STAYS, "is not drained any more"},
	[MEMBER_EVENT_LEFT] = {LOG_EVENT_MEMBER_LEFT, "has left the cluster"},
	[MEMBER_EVENT_STOPPED] = {LOG_EVENT_MEMBER_STOPPED, "has stopped"},
	[MEMBER_EVENT_FORGOTTEN] = {LOG_EVENT_MEMBER_LEFT,
		"is no longer waited for, but may rejoin at any time"},
};

static void say_news(void *owner, enum member_event event, const struct addr *id)
{
	struct daemon *d = owner;
	char at[ADDR_TEXT_MAX];

	if (d->news_lines++ >= NEWS_LINES_MAX)
		return;
	addr_format(id, at);
	log_event(news[event].event, (struct log_field[]){{"DHT_MEMBER", at}, {}}, "%s %s", at,
		news[event].text);
}

void daemon_log_members(struct daemon *d)
{
	const struct census *c = daemon_census(d);

	d->news_lines = 0;
	member_news_look(d->member_news, c->all, c->count);
	if (d->news_lines > NEWS_LINES_MAX)
		log_info("%zu more membership changes are not logged",
			d->news_lines - NEWS_LINES_MAX);
}

void daemon_ask_names(struct daemon *d, bool again)
{
	if (d->member_names)
		member_names_ask(d->member_names, d->census.all, d->census.count, again);
}

void daemon_names_trouble(struct daemon *d, char told[HEALTH_FAULT_MAX])
{
	const char *own = d->conf.c.cluster.name;
	char at[ADDR_TEXT_MAX], name[MEMBER_NAME_MAX], others[40] = "";
	size_t more = 0;

	told[0] = '\0';
	if (!d->member_names)
		return;
	member_names_take(d->member_names);
	const struct addr *id = member_names_other(d->member_names, own, name, &more);
	if (!id)
		return;
	addr_format(id, at);
	log_text_more(others, sizeof(others), more);
	snprintf(told, HEALTH_FAULT_MAX, "member %s%s has cluster.name '%s', this server '%s'", at,
		others, name, own);
}

void daemon_drop_replaced(struct daemon *d)
{
	char at[ADDR_TEXT_MAX];
	struct addr id;

	while (replaced_look(&d->replaced, daemon_census(d), &id)) {
		struct members *members = cluster_members(cluster_thread_lock(d->cluster));
		struct now now = clock_now();
		int err = members_drop(members, &id, &now);
		cluster_thread_unlock(d->cluster);
		if (err)
			return;
		addr_format(&id, at);
		log_info("%s is forgotten: the others have made new copies of all its records", at);
	}
}

/* ---- Start and stop ---- */

int daemon_start_census(struct daemon *d)
{
	d->news_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	d->member_news = calloc(1, sizeof(*d->member_news));
	int err = census_init(&d->census);
	err |= d->member_news ? member_news_init(d->member_news, say_news, d) : DHT_ENOMEM;
	if (d->news_fd >= 0 && err == 0)
		return EXIT_DONE;
	log_error("cannot create the member list: %s",
		d->news_fd < 0 ? strerror(errno) : err_text(DHT_ENOMEM));
	return EXIT_FAILED;
}

void daemon_stop_census(struct daemon *d)
{
	census_fini(&d->census);
	if (d->member_news)
		member_news_fini(d->member_news);
	free(d->member_news);
	member_names_free(d->member_names);
	fd_close(d->news_fd);
}
