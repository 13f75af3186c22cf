/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * channel_table: lists the fleet's channels, for `dht progress` without an argument.
 *
 * It asks up to CHANNEL_TABLE_MACHINES machines for each channel. Other followers are counted by
 * what they have announced to the directory (channel/catalog.h).
 */
#ifndef DHT_SHARE_CHANNEL_TABLE_H
#define DHT_SHARE_CHANNEL_TABLE_H

#include "share/peers/neighbours.h"

#define CHANNEL_TABLE_MACHINES 32

/* The session must be connected. Returns the exit status. */
struct session;
int channel_table_show(struct session *s, const struct neighbours *near);

#endif
