/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * presence: lets other machines see a follower. It keeps this machine's dht share informed
 * (message.h), and announces the address of that dht share to the directory as a follower.
 *
 * The announcement is not withdrawn when the follower ends, because the machine is still set to
 * follow. If its dht share has gone too, the machine is shutting down, and the announcement gets a
 * short TTL.
 *
 * Without a dht share, nobody can ask the follower for its status. It then announces its IP address
 * with an id in place of the port. When it has finished a release, it says so by a further
 * announcement, which it keeps renewing with the TTL PRESENCE_DONE_S.
 *
 * The id tells followers at one address apart, such as containers behind NAT. It has 16 bits, and
 * two followers with the same id count as one: among ten, the chance is about 1 in 1,500.
 *
 * A follower that cannot start reports its error only if it is a service or has --managed.
 * Otherwise one typing error in a shell would make all later verdicts fail. After an unknown
 * option, or a number out of range, it reports nothing.
 */
#ifndef DHT_SHARE_CHANNEL_PRESENCE_H
#define DHT_SHARE_CHANNEL_PRESENCE_H

#include "share/channel/message.h"
#include "share/peers/neighbours.h"

#define PRESENCE_DONE_S 15

/* The caller sets the first three fields, fd to -1, and zeros the rest. It must not move. */
struct presence {
	struct dht *dht; /* the caller runs dht_process(), and closes it before freeing this */
	const char *folder;
	uint16_t id; /* from presence_id() */
	int fd; /* the connection to dht share, or -1; call presence_step() when it is readable */
	struct addr at, announced;
	struct addr tidied; /* its name at the last presence_tidy() that has succeeded */
	bool has_tidied;
	bool is_refused;    /* dht share has no room for this follower, which must end */
	struct record done; /* the release that was last announced as finished */
	size_t pending;     /* announcements that are not answered yet */
	int error;          /* the enum dht_error of the last announcement */
	uint64_t connect_ms, announce_ms;
	uint64_t look_ms; /* when to check again which dht share shares the folder */
	char told[MESSAGE_MAX];
};

/* Returns the id that tells followers at one address apart. It stays the same when the follower
 * restarts. It changes with a reboot, so a clone of the machine has another id. folder: as the user
 * has named it. */
uint16_t presence_id(const char *folder);

/* A follower's name is the address of its dht share. Without a dht share, it is an IP address of
 * zeros, with the follower's id as the port. Returns that id, or 0 for a follower with a dht
 * share. */
static inline uint16_t presence_id_of(const struct addr *name)
{
	return ip_equal(&name->ip, &(struct ip){}) ? name->port : 0;
}

/* Sends *own to dht share if it has changed, merges newer records from dht share into it, and
 * renews the announcements that are due. Returns the time of the next call. */
uint64_t presence_step(struct presence *p, struct message *own);

/* Ends the follower's former names (former_names.h), once its current name has been announced.
 * *name is the name that was saved last, and is set to the current one. Returns whether *name has
 * changed. It may block for seconds, but does so only after a start or a change of name, and only
 * until it has succeeded. */
bool presence_tidy(struct presence *p, const struct channel *c, const struct neighbours *near,
	struct addr *name);

/* Call it when the follower ends cleanly. If own->follower.is_gone is set, dht share forgets the
 * follower, and its announcement gets a short TTL. It may block for two seconds. */
void presence_leave(struct presence *p, struct message *own);

/* Sends one message to the dht share for this folder, or else to the machine's own, and waits for
 * its answer. Returns the connection, or -1. */
int presence_tell(const char *folder, const struct message *m, struct message *answer);

/* Reports that the follower cannot start, so that verdicts show this machine as failed, with this
 * error. It has no effect if another follower of the channel runs here. dht: used if the machine
 * has no dht share; may be NULL. */
void presence_report_error(
	struct dht *dht, const char *folder, const struct channel *c, const struct fault *error);

struct presence_withdrawal {
	bool was_heard;     /* a dht share has answered */
	bool was_announced; /* the directory has named a follower at this machine's address */
};

/* Makes dht share forget that this machine follows the channel, and withdraws the announcements.
 * folder may be NULL. noted: the name that the folder has noted, or zeros. Returns 0 or an enum
 * dht_error: DHT_ERR_ARGUMENT if the follower belongs to another user, and DHT_ERR_PARTIAL if it is
 * not clear which follower is meant. */
int presence_withdraw(struct dht *dht, const char *folder, const struct channel *c,
	const struct addr *noted, const struct neighbours *near, struct presence_withdrawal *out);

#endif
