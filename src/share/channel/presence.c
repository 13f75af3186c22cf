/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/presence.h"

#include <errno.h>
#include <poll.h>

#include "sys/clock.h"
#include "tools/session/sharer.h"

#define ANSWER_MS  2000
#define CONNECT_MS 1000
#define RETRY_MS   5000
#define LEAVE_MS   2000

/* ---- dht share ---- */

/* Returns 1 for a message, 0 if none is waiting, and -1 if the connection is of no more use. */
static int receive(int fd, const struct channel *c, struct message *out)
{
	char text[MESSAGE_MAX];
	ssize_t len = recv(fd, text, sizeof(text), MSG_DONTWAIT);

	if (len < 0 && errno == EAGAIN)
		return 0;
	return len > 0 && message_read(out, text, (size_t)len, c) ? 1 : -1;
}

int presence_tell(const char *folder, const struct message *m, struct message *answer)
{
	struct folders_top top;
	char text[MESSAGE_MAX];
	int fd = sharer_find(folder, &top);

	if (fd < 0 && (fd = sharer_connect(&(struct folders_top){0})) < 0)
		return -1;
	if (send(fd, text, message_write(m, text), MSG_NOSIGNAL) > 0 &&
		poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_MS) == 1 &&
		receive(fd, &m->channel, answer) > 0)
		return fd;
	close(fd);
	return -1;
}

static void take_answer(struct presence *p, struct message *own, const struct message *answer)
{
	if (answer->at.port != 0)
		p->at = answer->at;
	channel_state_merge(&own->state, &answer->state, &p->at);
}

static void talk(struct presence *p, struct message *own)
{
	char text[MESSAGE_MAX];
	struct message answer;
	int result;

	if (p->fd < 0 && clock_ms() >= p->connect_ms) {
		p->fd = presence_tell(p->folder, own, &answer);
		p->connect_ms = clock_ms() + CONNECT_MS;
		p->told[0] = '\0';
		if (p->fd >= 0)
			take_answer(p, own, &answer);
	}
	if (p->fd < 0)
		return;
	while ((result = receive(p->fd, &own->channel, &answer)) > 0)
		take_answer(p, own, &answer);
	size_t len = message_write(own, text);
	if (result == 0 &&
		(strcmp(text, p->told) == 0 || send(p->fd, text, len, MSG_NOSIGNAL) > 0)) {
		memcpy(p->told, text, len + 1);
		return;
	}
	close(p->fd);
	p->fd = -1;
	p->announce_ms = 0; /* dht share has shortened the announcement if it has stopped */
}

/* ---- The directory ---- */

static struct dht_put_options place_of(const struct addr *at)
{
	return (struct dht_put_options){at->port ? at->ip.b : NULL, at->port, RECORD_TTL_S};
}

static void on_put(void *arg, const struct dht_hash *hash, int error, uint8_t status,
	const struct dht_answer *a)
{
	struct presence *p = arg;

	(void)hash, (void)status, (void)a;
	p->pending--;
	p->error = error;
	if (error != 0)
		p->announce_ms = clock_ms() + RETRY_MS;
}

static void announce(struct presence *p, const struct message *own, const struct record *done)
{
	const struct dht_put_options place = place_of(&p->at), before = place_of(&p->announced);
	const struct dht_hash follower = record_key(&own->channel, RECORD_FOLLOWER, 0);
	struct dht_hash keys[RECORD_KEYS_MAX + 1];
	size_t count = 0;

	if (p->has_announced && !addr_equal(&p->at, &p->announced))
		p->pending += dht_start_drop(p->dht, &follower, &before, on_put, p) != NULL;
	/* dht share announces these too, but only some seconds later. */
	if (p->at.port != 0 && !record_equal(done, &p->done))
		count = record_held_keys(&own->channel, done->sequence, keys);
	bool vouches = p->at.port == 0 && !own->follower.is_once &&
	               follower_has(&own->follower, &own->state.record);
	if (p->at.port == 0 && done->sequence != 0 && !own->follower.is_once)
		keys[count++] = record_key(&own->channel, RECORD_HOLDER, 0);
	if (vouches) {
		const struct dht_hash key = record_key(
			&own->channel, RECORD_DONE, record_tag(done));
		p->pending += dht_start_put(p->dht, &key,
				      &(struct dht_put_options){.ttl_s = PRESENCE_DONE_S}, on_put,
				      p) != NULL;
	}
	if (!own->follower.is_once)
		keys[count++] = follower;
	for (size_t i = 0; i < count; i++)
		p->pending += dht_start_put(p->dht, &keys[i], &place, on_put, p) != NULL;
	p->has_announced = true;
	p->announced = p->at;
	p->done = *done;
	p->announce_ms = clock_ms() + (p->at.port == 0 ? RETRY_MS : RECORD_RENEW_MS);
}

uint64_t presence_step(struct presence *p, struct message *own)
{
	bool is_due = clock_ms() >= p->announce_ms;

	if (is_due)
		p->told[0] = '\0'; /* the answer has the service's address, which may change */
	talk(p, own);
	const struct record *newest = &own->state.record;
	const struct record done = follower_has(&own->follower, newest) ? *newest : p->done;
	if (is_due || p->announce_ms == 0 || !record_equal(&done, &p->done) ||
		!addr_equal(&p->at, &p->announced))
		announce(p, own, &done);
	return p->fd < 0 && p->connect_ms < p->announce_ms ? p->connect_ms : p->announce_ms;
}

void presence_leave(struct presence *p, struct message *own)
{
	const struct dht_hash key = record_key(&own->channel, RECORD_FOLLOWER, 0);
	uint64_t end_ms = clock_ms() + LEAVE_MS;

	p->connect_ms = 0;
	talk(p, own);
	bool stays = p->fd >= 0 && !own->follower.is_gone;
	if (stays || p->at.port == 0 || own->follower.is_once)
		return;
	p->pending += dht_start_put(p->dht, &key,
			      &(struct dht_put_options){p->at.ip.b, p->at.port, RECORD_LEAVING_S},
			      on_put, p) != NULL;
	while (dht_process(p->dht) == 0 && p->pending > 0 && clock_left_ms(end_ms) > 0)
		poll(&(struct pollfd){.fd = dht_fd(p->dht), .events = POLLIN}, 1, 50);
}

int presence_withdraw(struct dht *dht, const char *folder, const struct channel *c, bool *was_heard)
{
	const struct dht_hash key = record_key(c, RECORD_FOLLOWER, 0);
	struct message answer = {0};
	int fd = presence_tell(folder,
		&(struct message){*c, .has_follower = true, .follower.is_gone = true}, &answer);
	const struct dht_put_options place = place_of(&answer.at);

	*was_heard = fd >= 0;
	if (fd >= 0)
		close(fd);
	int err = dht_drop(dht, &key, 1, NULL, NULL);
	if (answer.has_follower)
		return DHT_ERR_ARGUMENT;
	return err == 0 && place.port != 0 ? dht_drop(dht, &key, 1, &place, NULL) : err;
}
