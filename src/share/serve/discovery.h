/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * discovery: tracks the cluster's dht servers as they are replaced, and keeps their list in a file
 * for all clients on this machine (client/server_names.h). The file outlives a reboot.
 *
 * A thread asks one server for the members every 5 s. If the answer has changed, and every 5 min,
 * it asks all known servers, and believes the cluster that most of them are in (session/survey.h).
 * The list has that cluster's live servers, then servers that do not answer: those may merely be
 * unreachable for now, so they are dropped only to make room for a live server. It has up to
 * DISCOVERY_SERVERS entries. While no server answers, it stays as it is.
 *
 * The answers of the last known members take precedence. If only other servers answer, they are
 * added to the list, but no known server is dropped, because a different cluster may now be using
 * an old address. If a dht server runs on this machine, its answer counts, whatever the others say.
 */
#ifndef DHT_SHARE_SERVE_DISCOVERY_H
#define DHT_SHARE_SERVE_DISCOVERY_H

#include "share/peers/lookup.h"
#include "session/session.h"
#include "session/survey.h"

#define DISCOVERY_SERVERS  8
#define DISCOVERY_TEXT_MAX (DISCOVERY_SERVERS * (DHT_ADDRESS_TEXT + 2))
#define DISCOVERY_LOOK_MS  5000

struct discovery;

/* Starts the thread if the session's settings have "discover = yes"; otherwise *out is NULL. Only
 * the service writes the file. It uses systemd's state folder, or SERVER_NAMES_SHARE_FOLDER if root
 * runs it without systemd. Borrows the session. Returns 0, or an exit status with the session's
 * fault set. */
int discovery_start(struct discovery **out, struct session *s, bool is_service);

/* Adds the live servers to the handles of the running service; call it every few seconds. Those
 * handles discover servers too, but only every few minutes. dy and d may be NULL. */
void discovery_tell(struct discovery *dy, struct dht *d, struct lookup *lookup);

/* May wait for a survey to end. dy may be NULL. */
void discovery_stop(struct discovery *dy);

/* Builds the new list of servers in *out. s: a survey of the servers in the old list. cluster: the
 * answer in that survey that is believed. Returns how many servers in the new list are live. */
size_t discovery_merge(
	const struct survey *s, const struct survey_answer *cluster, struct server_names *out);

#endif
