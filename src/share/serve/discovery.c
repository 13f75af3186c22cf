/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/discovery.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/exitcode.h"
#include "sys/fd.h"
#include "sys/replace.h"
#include "sys/thread.h"

#define ASK_ALL_EVERY 60 /* rounds */

struct discovery {
	pthread_t thread;
	int stop_fd;
	const struct console *console;
	char *setting;
	char path[PATH_MAX]; /* "": no file */

	/* Used only by the thread. */
	struct server_names list;
	struct server_names members; /* as the cluster last listed them */
	bool is_saved;
	int save_error; /* the errno that was last reported */
	struct survey survey;

	pthread_mutex_t lock;          /* guards what follows */
	char live[DISCOVERY_TEXT_MAX]; /* the live addresses of `list` */
};

/* Adds a server, unless it needs an interface. A host name may be the only way to the cluster. */
static void add_server(struct server_names *l, const char *name)
{
	struct addr a;

	if (l->count < DISCOVERY_SERVERS &&
		(addr_parse(name, DHT_PORT, &a) != 0 ||
			(ip_is_unicast(&a.ip) && !ip_needs_interface(&a.ip))))
		server_names_add(l, name);
}

size_t discovery_merge(
	const struct survey *s, const struct survey_answer *cluster, struct server_names *out)
{
	out->count = 0;
	for (size_t i = 0; i < s->asked.count; i++)
		if (survey_agree(cluster, &s->answers[i]))
			add_server(out, s->asked.names[i]);
	for (size_t i = 0; i < cluster->members.count; i++)
		if (!survey_find(s, cluster->members.names[i]))
			add_server(out, cluster->members.names[i]);
	size_t live = out->count;
	for (size_t i = 0; i < s->asked.count; i++)
		if (s->answers[i].error)
			add_server(out, s->asked.names[i]);
	return live;
}

static void save(struct discovery *dy)
{
	char temp[PATH_MAX + 4];
	struct replace file = {.folder = AT_FDCWD, .name = dy->path, .temp = temp, .sync = true};

	snprintf(temp, sizeof(temp), "%s.new", dy->path);
	replace_open(&file, 0644);
	FILE *out = replace_stream(&file);
	if (out && fchmod(file.fd, 0644) != 0)
		file.error = errno;
	if (out)
		fprintf(out, "for %s\n", dy->setting);
	for (size_t i = 0; out && i < dy->list.count; i++)
		fprintf(out, "%s\n", dy->list.names[i]);
	int error = replace_finish(&file);
	if (error == 0)
		replace_sync_folder(dy->path);
	if (error != 0 && error != dy->save_error)
		console_note(dy->console, "cannot store the cluster's servers in %s: %s", dy->path,
			strerror(error));
	dy->save_error = error;
	dy->is_saved = error == 0;
}

static bool has_all(const struct server_names *l, const struct server_names *of)
{
	for (size_t i = 0; i < of->count; i++)
		if (!server_names_has(l, of->names[i]))
			return false;
	return true;
}

/* Asks the first server whether the members are still the same. */
static bool is_unchanged(struct discovery *dy)
{
	const struct survey_answer *a = &dy->survey.answers[0];

	dy->survey.asked.count = 0;
	server_names_add(&dy->survey.asked, dy->list.names[0]);
	survey_run(&dy->survey);
	return a->error == 0 && a->members.count == dy->members.count &&
	       has_all(&dy->members, &a->members);
}

static void publish(struct discovery *dy, struct server_names *next, size_t live)
{
	char before[SERVER_NAMES_TEXT_MAX], now[SERVER_NAMES_TEXT_MAX];

	server_names_format(&dy->list, before, sizeof(before));
	server_names_format(next, now, sizeof(now));
	dy->is_saved &= strcmp(before, now) == 0;
	dy->list = *next;
	if (!dy->is_saved && dy->path[0])
		save(dy);
	next->count = 0;
	for (size_t i = 0; i < live; i++) /* the service's main loop must not resolve names */
		if (addr_parse(dy->list.names[i], DHT_PORT, &(struct addr){}) == 0)
			server_names_add(next, dy->list.names[i]);
	pthread_mutex_lock(&dy->lock);
	server_names_format(next, dy->live, sizeof(dy->live));
	pthread_mutex_unlock(&dy->lock);
}

/* The answer of this machine's own server, if the setting begins with that, and it runs. */
static const struct survey_answer *own_server(const struct discovery *dy)
{
	struct server_names set = {};
	struct addr first;

	server_names_add(&set, dy->setting);
	const struct survey_answer *a = survey_find(&dy->survey, set.names[0]);
	bool is_own = addr_parse(set.names[0], DHT_PORT, &first) == 0 && ip_is_loopback(&first.ip);
	return is_own && a && a->error == 0 ? a : NULL;
}

/* Finds the cluster in a survey. *is_sure: servers that answer for another one are strangers. */
static const struct survey_answer *find_cluster(const struct discovery *dy, bool *is_sure)
{
	const struct survey_answer *rival, *cluster = own_server(dy);

	/* A server that is alone may only be cut off, like the halves of a split cluster. */
	*is_sure = cluster && cluster->members.count > 1;
	if (cluster)
		return cluster;
	cluster = survey_choose(&dy->survey, &dy->members, NULL, &rival);
	*is_sure = cluster && !rival;
	return cluster ? cluster : survey_choose(&dy->survey, &dy->survey.asked, NULL, &rival);
}

/* Returns whether the list is settled: each of its live servers has answered. */
static bool ask_all(struct discovery *dy)
{
	struct server_names next;
	bool is_sure;

	dy->survey.asked = dy->list;
	server_names_add(&dy->survey.asked, dy->setting);
	if (dy->members.count == 0)
		dy->members = dy->survey.asked;
	survey_run(&dy->survey);
	const struct survey_answer *cluster = find_cluster(dy, &is_sure);
	if (!cluster)
		return false;
	if (is_sure)
		dy->members = cluster->members;
	size_t live = discovery_merge(&dy->survey, cluster, &next);
	for (size_t i = 0; !is_sure && i < dy->survey.asked.count; i++)
		add_server(&next, dy->survey.asked.names[i]);
	publish(dy, &next, live);
	return live > 0 && is_sure && has_all(&dy->survey.asked, &next) && dy->save_error == 0;
}

static void *follow(void *arg)
{
	struct discovery *dy = arg;
	bool is_settled = false;
	unsigned round = 0;

	thread_name("discovery");
	do {
		if (!is_settled || ++round % ASK_ALL_EVERY == 0 || !is_unchanged(dy))
			is_settled = ask_all(dy);
	} while (!fd_is_ready(dy->stop_fd, POLLIN, DISCOVERY_LOOK_MS));
	return NULL;
}

static void free_discovery(struct discovery *dy)
{
	fd_close(dy->stop_fd);
	pthread_mutex_destroy(&dy->lock);
	free(dy->setting);
	free(dy);
}

static void find_file(char path[static PATH_MAX])
{
	const char *state = getenv("STATE_DIRECTORY");

	if (state && *state) {
		snprintf(path, PATH_MAX, "%s/servers", state);
	} else if (geteuid() == 0) {
		(void)mkdir(SERVER_NAMES_SHARE_FOLDER, 0711);
		snprintf(path, PATH_MAX, SERVER_NAMES_SHARE_FILE);
	}
}

int discovery_start(struct discovery **out, struct session *s, bool is_service)
{
	const char *setting = s->flags.settings.server ? NULL : s->profile.configured;
	struct fault *f = &s->console.fault;

	*out = NULL;
	if (s->settings.discover != DISCOVER_YES || !setting || s->flags.base)
		return 0;
	struct discovery *dy = calloc(1, sizeof(*dy));
	if (!dy)
		return fault_no_memory(f);
	pthread_mutex_init(&dy->lock, NULL);
	dy->console = &s->console;
	dy->setting = strdup(setting);
	dy->stop_fd = eventfd(0, EFD_CLOEXEC);
	if (is_service)
		find_file(dy->path);
	dy->is_saved = server_names_read(&dy->list, dy->path, setting);
	if (dy->setting && dy->stop_fd >= 0 && thread_start(&dy->thread, follow, dy) == 0) {
		*out = dy;
		return 0;
	}
	fault_set(f, EXIT_FAILED, "system", NULL, "cannot start a thread: %s", strerror(errno));
	free_discovery(dy);
	return f->status;
}

void discovery_tell(struct discovery *dy, struct dht *d, struct lookup *lookup)
{
	char live[DISCOVERY_TEXT_MAX];

	if (!dy)
		return;
	pthread_mutex_lock(&dy->lock);
	memcpy(live, dy->live, sizeof(live));
	pthread_mutex_unlock(&dy->lock);
	if (live[0] && d)
		(void)dht_add_servers(d, live);
	if (live[0])
		lookup_add_servers(lookup, live);
}

void discovery_stop(struct discovery *dy)
{
	if (!dy)
		return;
	(void)eventfd_write(dy->stop_fd, 1);
	pthread_join(dy->thread, NULL);
	free_discovery(dy);
}
