/* SPDX-License-Identifier: BSD-2-Clause */
/* follow_unit: sets up dht-follow@NAME.service for a channel. It writes a systemd drop-in that has
 * the follower's command line and its folder. With --run, it writes a second drop-in that turns off
 * the unit's sandbox. Functions that return an int return 0, or an exit status with f set. */
#ifndef DHT_SETUP_FOLLOW_UNIT_H
#define DHT_SETUP_FOLLOW_UNIT_H

#include "cli/channel.h"

/* The common prefix of the paths of the drop-in folders. */
#define FOLLOW_UNIT_FOLDERS "/etc/systemd/system/dht-follow@"
#define FOLLOW_UNIT_RUN     "--run="

struct follow_unit {
	struct channel channel;
	const char *folder;         /* made if it is missing */
	const char *const *options; /* of dht follow, up to a NULL */
	bool has_command;           /* --run is among them, so the unit has no sandbox */
	bool starts_later;          /* enable the unit, but do not start it */
};

/* Writes the drop-in, and enables and starts the unit. A unit that is already running is restarted
 * only if the drop-in has changed. On a failure, all changes are rolled back. is_changed, unless it
 * is NULL, learns whether the folder was made, a drop-in was written, or the unit was enabled or
 * started. */
int follow_unit_add(const struct follow_unit *u, bool *is_changed, struct fault *f);

/* Whether the unit is set up for this channel, with whatever options. If so, and its drop-in names
 * its folder, writes that to `folder`, which has PATH_MAX bytes or is NULL. */
bool follow_unit_exists(const struct channel *c, char *folder);

/* Returns a new array with the words of the unit's command line after the channel: the folder, and
 * the options. "--run COMMAND" becomes "--run=COMMAND". It is empty if there is no such unit. */
json_t *follow_unit_words(const struct channel *c);

/* Returns the hook among these words, or NULL. */
const char *follow_unit_command(const json_t *words);

/* Looks up the channel that dht-follow@NAME.service follows. `name` must be a valid NAME. Returns
 * false if no such unit is set up. */
bool follow_unit_find(const char *name, struct channel *out);

/* Whether follow_unit_add() is starting the unit for the first time, and will remove it if that
 * fails. */
bool follow_unit_is_new(const struct channel *c);

/* Fails if the unit is set up for another channel of this name. */
int follow_unit_check_channel(const struct channel *c, struct fault *f);

/* Stops and disables the channel's unit, and removes its drop-ins. */
int follow_unit_remove(const struct channel *c, struct fault *f);

#endif
