/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * discovery: follows the cluster's servers as they are replaced, and keeps their list in a file for
 * all clients on this machine (client/server_names.h). The file outlives a reboot.
 *
 * A thread asks one server for the members every 5 s. If the answer has changed, and every 5 min,
 * it asks all known servers, and believes the cluster that most of them are in
 * (session/survey.h). The list has that cluster's live servers, then servers that do not
 * answer: they may only be cut off, so nothing but a live server pushes them out. It has up to
 * DISCOVERY_SERVERS entries. While no server answers, it stays as it is.
 *
 * The servers that were members last are believed first. If only others answer, they are used, but
 * nothing is dropped for their sake: another cluster may have taken an old address.
 * On a server's machine, that server is believed while it runs, whatever the others say.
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
 * the service writes the file: in systemd's state folder, or if root runs it without systemd, in
 * the usual one. Borrows the session. Returns 0, or an exit status with the session's fault set. */
int discovery_start(struct discovery **out, struct session *s, bool is_service);

/* Adds the live servers to the handles of the running service; call it every few seconds. Those
 * handles discover servers too, but only every few minutes. dy and d may be NULL. */
void discovery_tell(struct discovery *dy, struct dht *d, struct lookup *lookup);

/* May wait for a survey to end. dy may be NULL. */
void discovery_stop(struct discovery *dy);

/* Makes the next list from a survey of the last one's servers, of which `cluster` has answered.
 * Returns how many of its servers are live. */
size_t discovery_merge(
	const struct survey *s, const struct survey_answer *cluster, struct server_names *out);

#endif
