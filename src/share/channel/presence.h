/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * presence: lets other machines see a follower. It keeps this machine's dht share informed
 * (message.h), and announces that service as the follower.
 *
 * The announcement is not withdrawn when the follower ends, because the machine is still set to
 * follow. If its dht share has gone too, the machine is shutting down, and the announcement is
 * shortened. Without a dht share the follower announces its address with an id, and the directory
 * alone tells that it has finished a release: for PRESENCE_DONE_S after it has last said so.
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
	struct dht *dht; /* the caller runs dht_process(), and closes it before this goes */
	const char *folder;
	uint16_t id; /* from presence_id() */
	int fd; /* the connection to dht share, or -1; call presence_step() when it is readable */
	struct addr at, announced;
	struct addr tidied; /* its name at the last presence_tidy() that has succeeded */
	bool has_tidied;
	struct record done; /* the release that was last announced as finished */
	size_t pending;     /* announcements */
	int error;          /* the enum dht_error of the last one */
	uint64_t connect_ms, announce_ms;
	uint64_t look_ms; /* when it looks again which dht share has the folder */
	char told[MESSAGE_MAX];
};

/* Tells followers at one address apart. It is the same after a restart, but not after a reboot, and
 * so not on a clone. folder: as the user has named it. */
uint16_t presence_id(const char *folder);

/* A follower's name is its dht share's address, or zeros with its id as the port. Returns that id,
 * or 0. */
static inline uint16_t presence_id_of(const struct addr *name)
{
	return ip_equal(&name->ip, &(struct ip){0}) ? name->port : 0;
}

/* Says what has changed in *own, and takes newer records from dht share into it. Returns the time
 * of the next call. */
uint64_t presence_step(struct presence *p, struct message *own);

/* Ends the follower's former names (former_names.h), once the directory has the present one. *name
 * is the last one that is known. Returns
 * whether it has changed that. It may block for seconds, but only at a start or for a new name,
 * until it has succeeded. */
bool presence_tidy(struct presence *p, const struct channel *c, const struct neighbours *near,
	struct addr *name);

/* Call it when the follower ends in good order. If it says that it is gone for good, dht share
 * forgets it, and the announcement is shortened. It may block for two seconds. */
void presence_leave(struct presence *p, struct message *own);

/* Sends one message to the dht share for this folder, or else to the machine's own, and waits for
 * its answer. Returns the connection, or -1. */
int presence_tell(const char *folder, const struct message *m, struct message *answer);

/* Lets the machine fail the verdicts with this error, unless another follower runs. dht: for a
 * machine without a dht share; may be NULL. */
void presence_report_error(
	struct dht *dht, const char *folder, const struct channel *c, const struct fault *error);

struct presence_withdrawal {
	bool was_heard;     /* a dht share has answered */
	bool was_announced; /* the directory has named a follower at this machine's address */
};

/* Makes dht share forget that this machine follows the channel, and withdraws the announcements.
 * folder may be NULL. noted: the name that the folder has noted, or zeros. Returns 0 or an enum
 * dht_error: DHT_ERR_ARGUMENT if another user has set it to follow, and DHT_ERR_PARTIAL if it is
 * not clear which follower is meant. */
int presence_withdraw(struct dht *dht, const char *folder, const struct channel *c,
	const struct addr *noted, const struct neighbours *near, struct presence_withdrawal *out);

#endif
