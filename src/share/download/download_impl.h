/* SPDX-License-Identifier: BSD-2-Clause */
/* download_impl: internal declarations that the download*.c files share. */
#ifndef DHT_SHARE_DOWNLOAD_DOWNLOAD_IMPL_H
#define DHT_SHARE_DOWNLOAD_DOWNLOAD_IMPL_H

#include "share/download/release.h"
#include "share/progress/trace.h"

/* ---- download.c ---- */

/* Runs a transfer. The caller has set t->step, t->arg, and either t->from or t->url. For a
 * machine it has also set the choice and the size in t->windows. If it returns DOWNLOAD_GOES_ON,
 * *how says how the transfer ended; TRANSFER_WHOLE then means that the file's hash is wrong. */
enum download_end download_transfer(struct download *d, struct transfer *t, enum transfer_end *how);

/* Returns what is known about coded requests to this machine. may_offer: what to assume until a
 * plain response has shown whether it offers them. */
struct choice *download_choice(struct download *d, const struct addr *source, bool may_offer);

/* The common part of each transfer's step callback: reports progress to this machine's dht share
 * (line/outlet.h) and to the download's caller. Returns false if the download is cancelled. */
bool download_step(struct download *d, const struct transfer *t);

enum download_end download_pause(struct download *d, unsigned ms);

/* Sets up the sources, the connection pools and the member. Returns false if out of memory. */
bool download_prepare(struct download *d);

/* Adds providers of this file to d->sources, and sets d->answer and d->error. */
void download_look_up(
	struct download *d, const uint8_t sha256[static 32], const struct sources_step *step);

/* ---- from_provider.c ---- */

/* Does what SOURCES_ASK says. */
enum download_end from_provider(struct download *d, const struct sources_step *step);

/* ---- from_line.c ---- */

/* Call these before and after each file. */
void from_line_begin(struct download *d);
void from_line_end(struct download *d, bool is_right);

/* Tells the member how far the download is, sends its reports and status requests, and renews
 * d->line. Call it after each event. t: the running transfer, or NULL. */
void from_line_tell(struct download *d, const struct transfer *t);

/* Offers the file to this machine's dht share, unless that was done. total: its size, or 0. Returns
 * true if the lookup has learned a new zone label for this machine from the reply. Earlier answers
 * may then be wrong about which providers are in this zone. */
bool from_line_offer(struct download *d, uint64_t total);

/* Asks the providers in d->sources for a position in their line, if the member wants one. sha256:
 * the hash for which they were looked up. */
void from_line_join_holder(struct download *d, const uint8_t sha256[static 32]);

/* Asks heads for a position, as long as the member says so. Returns whether it has one. */
bool from_line_join(struct download *d);

/* Like download_follow(), for a file of at least least_size bytes. With 0, the head need not know
 * the size yet. */
enum download_follow from_line_follow(
	struct download *d, const struct addr *head, uint64_t least_size);

/* Whether to try again later, as the dht share of the line's head may be restarting. */
bool from_line_awaits_head(struct download *d);

/* Does what MEMBER_FOLLOW says. */
enum download_end from_line(struct download *d, const struct member_action *action);

/* Call it when the complete file is wrong and has bytes from a line. Discards those bytes. */
enum download_end from_line_spoiled(struct download *d);

/* ---- repair.c ---- */

/* Gets the file's table of pieces from one of d->sources, unless that was done already. */
void repair_get_table(struct download *d);

verify_repair repair_piece;

/* ---- from_url.c ---- */

/* Downloads the file from the order's URL. Returns DOWNLOAD_GOES_ON if another machine was elected
 * to do that, and this one has joined its line or waits for it. alone: the directory is
 * unreachable, so skip the election. */
enum download_end from_url(struct download *d, bool alone);

#endif
