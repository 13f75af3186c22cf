/* SPDX-License-Identifier: BSD-2-Clause */
/* advice: tells the user where a fleet is that no publisher leads, and how he can go on. */
#ifndef DHT_SHARE_PUBLISH_ADVICE_H
#define DHT_SHARE_PUBLISH_ADVICE_H

#include "share/channel/channel_state.h"
#include "share/progress/rollout.h"
#include "tools/common/console.h"

/* Prints a line for each release that some machine has, from the highest number. */
void advice_tell_releases(const struct console *c, const struct rollout *followers);

/* Names the commands that finish the fleet's goal, and that lead back from it. */
void advice_tell_commands(const struct console *c, const struct channel_state *s);

#endif
