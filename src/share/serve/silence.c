/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/silence.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/clock.h"

void silence_end(struct silence *s)
{
	pthread_mutex_lock(&s->lock);
	s->winner_count = s->failures = 0;
	pthread_mutex_unlock(&s->lock);
}

void silence_of_providers(struct silence *s, const struct lookup_answer *a)
{
	enum peer_error_kind kind = a->failure.kind;
	bool is_away = kind == PEER_ERR_SILENT || kind == PEER_ERR_UNREACHABLE;
	bool refuses = kind == PEER_ERR_REFUSED || a->failure.code == PEER_UPGRADE_REQUIRED;

	pthread_mutex_lock(&s->lock);
	s->failures += (is_away || refuses) && a->unheard == 0;
	pthread_mutex_unlock(&s->lock);
	if (a->count > 0)
		silence_end(s);
}

void silence_of_winner(struct silence *s, const struct addr *winner)
{
	pthread_mutex_lock(&s->lock);
	if (clock_ms() >= s->until_ms)
		memset(s->winners, 0, sizeof(s->winners));
	if (!addr_equal(winner, &s->winners[0]) && !addr_equal(winner, &s->winners[1])) {
		s->winners[1] = s->winners[0];
		s->winners[0] = *winner;
		s->winner_count++;
		s->until_ms = clock_ms() + SILENCE_MS;
	}
	s->failures++;
	pthread_mutex_unlock(&s->lock);
}

bool silence_allows(struct silence *s, struct election *e)
{
	pthread_mutex_lock(&s->lock);
	bool is_recent = clock_ms() < s->until_ms;
	for (size_t i = 0; is_recent && i < SILENCE_WINNERS; i++)
		election_shun(e, &s->winners[i]);
	bool allows = !is_recent || s->winner_count < SILENCE_WINNERS;
	pthread_mutex_unlock(&s->lock);
	return allows;
}

bool silence_lasts(struct silence *s)
{
	pthread_mutex_lock(&s->lock);
	bool lasts = s->winner_count >= SILENCE_WINNERS || s->failures >= SILENCE_FAILURES;
	pthread_mutex_unlock(&s->lock);
	return lasts;
}

int silence_knock(const struct addr *machine, int wait_ms)
{
	const struct timeval limit = {wait_ms / 1000, wait_ms % 1000 * 1000L};
	struct sockaddr_storage to;
	socklen_t len = addr_to_sockaddr(machine, ip_is_v4(&machine->ip), &to);
	int fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return 0;
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	int error = connect(fd, (struct sockaddr *)&to, len) == 0 ? 0 : errno;
	close(fd);
	return error;
}
