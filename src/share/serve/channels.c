/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/channels.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>

#include "http/exposition.h"
#include "share/peers/lookup.h"
#include "sys/clock.h"
#include "sys/replace.h"

/* By then the other followers no longer watch the record's key, and get no event for it. */
#define FIRST_ANNOUNCE_MS 1000

struct held {
	struct message own; /* its follower is the last one that has gone, if any */
	uint64_t used_ms, announce_ms;
};

struct client {
	int fd;
	struct held *channel; /* NULL: the slot is free */
	struct follower_status status;
};

struct channels {
	pthread_mutex_t lock;
	char folder[PATH_MAX]; /* "": none */
	size_t count;
	struct held held[CHANNELS_MAX];
	struct client clients[CHANNELS_FOLLOWERS];
};

/* ---- The records ---- */

static struct held *find_held(struct channels *all, const uint8_t id[static 32])
{
	for (struct held *h = all->held; h < all->held + all->count; h++)
		if (memcmp(h->own.channel.id, id, sizeof(h->own.channel.id)) == 0)
			return h;
	return NULL;
}

/* Returns the status of the follower that is furthest behind, or NULL if none is connected. */
static const struct follower_status *slowest(const struct channels *all, const struct held *h)
{
	const struct follower_status *found = NULL;

	for (const struct client *c = all->clients; c < all->clients + CHANNELS_FOLLOWERS; c++)
		if (c->channel == h &&
			(!found || follower_has(found, &h->own.record) ||
				(!follower_has(&c->status, &h->own.record) &&
					c->status.report.state < found->report.state)))
			found = &c->status;
	return found;
}

/* Saves the record, or removes it if there is none. Other machines have it too, so an error is
 * ignored. */
static void save_held(const struct channels *all, const struct held *h)
{
	int folder = replace_make_folders(all->folder, 0700) == 0
	                     ? open(all->folder, O_PATH | O_DIRECTORY | O_CLOEXEC)
	                     : -1;

	if (folder < 0)
		return;
	if (h->own.record.sequence != 0)
		(void)message_save(&(struct message){h->own.channel, .record = h->own.record}, NULL,
			folder, h->own.channel.text);
	else
		unlinkat(folder, h->own.channel.text, 0);
	close(folder);
}

static struct held *add_held(struct channels *all, const struct channel *channel)
{
	struct held *place = all->count < CHANNELS_MAX ? &all->held[all->count++] : NULL;

	if (!place) {
		place = all->held;
		for (struct held *h = all->held; h < all->held + CHANNELS_MAX; h++)
			if (!slowest(all, h) &&
				(slowest(all, place) || h->used_ms < place->used_ms))
				place = h;
		place->own.record = (struct record){0};
		save_held(all, place);
	}
	*place = (struct held){.own.channel = *channel};
	return place;
}

static void tell_client(int fd, const struct message *m)
{
	char text[MESSAGE_MAX];

	(void)send(fd, text, message_write(m, text), MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void take_record(struct channels *all, struct held *h, const struct record *r)
{
	if (!record_take(&h->own.record, r))
		return;
	h->announce_ms = clock_ms() + FIRST_ANNOUNCE_MS;
	for (const struct client *c = all->clients; c < all->clients + CHANNELS_FOLLOWERS; c++)
		if (c->channel == h)
			tell_client(c->fd, &(struct message){h->own.channel, .record = *r});
	save_held(all, h);
}

struct channels *channels_new(const char *cache_file)
{
	const char *slash = cache_file ? strrchr(cache_file, '/') : NULL;
	struct channels *all = calloc(1, sizeof(*all));
	struct message m;

	if (!all)
		return NULL;
	pthread_mutex_init(&all->lock, NULL);
	if (slash)
		snprintf(all->folder, sizeof(all->folder), "%.*s/channels",
			(int)(slash - cache_file), cache_file);
	DIR *files = opendir(all->folder);
	for (struct dirent *e; files && all->count < CHANNELS_MAX && (e = readdir(files));)
		if (message_load(&m, NULL, dirfd(files), e->d_name) == 0 &&
			strcmp(m.channel.text, e->d_name) == 0)
			add_held(all, &m.channel)->own.record = m.record;
	if (files)
		closedir(files);
	return all;
}

void channels_free(struct channels *all)
{
	if (all)
		pthread_mutex_destroy(&all->lock);
	free(all);
}

/* ---- Clients ---- */

/* Returns the connection's slot, or else a free one, or NULL. */
static struct client *find_client(struct channels *all, int fd)
{
	struct client *unused = NULL;

	for (struct client *c = all->clients; c < all->clients + CHANNELS_FOLLOWERS; c++)
		if (!c->channel)
			unused = c;
		else if (c->fd == fd)
			return c;
	return unused;
}

bool channels_hear(struct channels *all, int fd, const char *text, size_t len,
	const struct addr *at, bool is_trusted)
{
	struct message m;

	if (!message_read(&m, text, len, NULL))
		return false;
	bool follows = m.has_follower && !m.follower.is_gone;
	pthread_mutex_lock(&all->lock);
	struct client *c = follows && is_trusted ? find_client(all, fd) : NULL;
	struct held *h = find_held(all, m.channel.id);
	if (!h && (c || m.record.sequence != 0) && (is_trusted || all->count < CHANNELS_MAX))
		h = add_held(all, &m.channel);
	if (h) {
		h->used_ms = clock_ms();
		take_record(all, h, &m.record);
		m.record = h->own.record;
	}
	if (h && is_trusted && m.follower.is_gone)
		h->own.has_follower = false;
	if (c)
		*c = (struct client){fd, h, m.follower};
	/* A follower that gets no address speaks for itself. */
	struct message answer = {m.channel, .record = m.record};
	if (c || !follows)
		answer.at = *at;
	if (h || m.record.sequence == 0)
		tell_client(fd, &answer);
	pthread_mutex_unlock(&all->lock);
	return c != NULL;
}

void channels_part(struct channels *all, int fd)
{
	pthread_mutex_lock(&all->lock);
	struct client *c = find_client(all, fd);
	if (c && c->channel) {
		c->channel->own.has_follower = true;
		c->channel->own.follower = c->status;
		c->channel->own.follower.is_gone = true;
		c->channel = NULL;
	}
	pthread_mutex_unlock(&all->lock);
}

static struct message describe(const struct channels *all, const struct held *h)
{
	const struct follower_status *status = slowest(all, h);

	return status ? (struct message){h->own.channel, h->own.record, true, .follower = *status}
	              : h->own;
}

unsigned channels_exchange(struct channels *all, const uint8_t id[static 32], const char *text,
	size_t len, struct message *out)
{
	struct message m = {0};

	if (text && (!message_read(&m, text, len, NULL) || memcmp(m.channel.id, id, 32) != 0))
		return 400;
	pthread_mutex_lock(&all->lock);
	struct held *h = find_held(all, id);
	if (h) {
		take_record(all, h, &m.record);
		*out = describe(all, h);
	}
	pthread_mutex_unlock(&all->lock);
	return h ? 200 : 404;
}

/* ---- The directory, and the metrics ---- */

static void on_put(void *arg, int error, const uint8_t *statuses, size_t count)
{
	(void)arg, (void)error, (void)statuses, (void)count;
}

void channels_announce(
	struct channels *all, struct lookup *lookup, const struct line_addresses *addresses)
{
	struct dht_hash keys[RECORD_KEYS_MAX];

	pthread_mutex_lock(&all->lock);
	for (struct held *h = all->held; h < all->held + all->count; h++) {
		if (h->own.record.sequence == 0 || clock_ms() < h->announce_ms)
			continue;
		h->announce_ms = clock_ms() + RECORD_RENEW_MS;
		size_t count = record_held_keys(&h->own.channel, h->own.record.sequence, keys);
		/* A roll call counts the addresses under the last key, so that gets only one. */
		for (size_t i = 0; i < addresses->count; i++)
			lookup_put(lookup, false, keys, count - (i > 0),
				&(struct dht_put_options){
					addresses->at[i].ip.b, addresses->at[i].port, RECORD_TTL_S},
				on_put, NULL);
	}
	pthread_mutex_unlock(&all->lock);
}

void channels_write_metrics(struct channels *all, struct exposition *e)
{
	static const char *const families[][2] = {
		{"dht_share_channel_newest", "Number of the newest known release of a channel."},
		{"dht_share_channel_published_timestamp_seconds",
			"When that release was published, in Unix seconds."},
		{"dht_share_follower_current", "Number of the release that the link leads to."},
		{"dht_share_follower_complete",
			"1 if the follower has the newest release, and its command has succeeded."},
		{"dht_share_follower_running", "1 while dht follow runs for the channel."},
	};

	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; all->count > 0 && i < sizeof(families) / sizeof(families[0]); i++) {
		exposition_family(e, EXPOSITION_GAUGE, families[i][0], families[i][1]);
		for (const struct held *h = all->held; h < all->held + all->count; h++) {
			const struct message m = describe(all, h);
			const uint64_t values[] = {m.record.sequence, m.record.time_s,
				m.follower.current, follower_has(&m.follower, &m.record),
				!m.follower.is_gone};
			if (i < 2 || m.has_follower)
				exposition_number(e, "channel", m.channel.text, values[i]);
		}
	}
	pthread_mutex_unlock(&all->lock);
}
