/* SPDX-License-Identifier: BSD-2-Clause */
/* download_impl: internal declarations that the download*.c files share. */
#ifndef DHT_SHARE_DOWNLOAD_DOWNLOAD_IMPL_H
#define DHT_SHARE_DOWNLOAD_DOWNLOAD_IMPL_H

#include "share/download/release.h"

/* ---- download.c ---- */

/* Runs a transfer. The caller has set t->step, t->arg, and either t->from or t->url. If it returns
 * DOWNLOAD_GOES_ON, *how says how the transfer ended; TRANSFER_WHOLE then means that the file's
 * hash is wrong. */
enum download_end download_transfer(struct download *d, struct transfer *t, enum transfer_end *how);

/* The common part of each transfer's step callback: reports progress to this machine's dht share
 * (agent_protocol.h) and to the download's caller. Returns false if the download is cancelled. */
bool download_step(struct download *d, const struct transfer *t);

enum download_end download_pause(struct download *d, unsigned ms);

/* ---- from_provider.c ---- */

#define ROUND_MAX 256 /* most verified providers in one round */

/* One pass over the providers. */
struct round {
	uint64_t begun_ms, size; /* the time and the download's size at the start */
	unsigned taken_back;     /* how many parts had been discarded at the start */
	struct addr found[ROUND_MAX];
	size_t found_count;
	size_t asked;              /* how many of `found` were trusted, and so asked */
	size_t too_large;          /* how many reported a size that the disk cannot hold */
	struct peer_error failure; /* the most informative failure */
	bool is_void;              /* our position in the line changed: ignore this round */
};

/* Downloads from each trusted provider in d->answer in turn, until the file is verified. */
enum download_end from_provider(struct download *d, struct round *r);

/* ---- from_line.c: membership in the line of machines that pass the file on ---- */

/* Call these before and after each file. */
void member_begin(struct download *d);
void member_end(struct download *d, bool is_right);

/* Prepares to pass the file on to other machines, by calling outlet.open() once. total: the file's
 * size, or 0. */
void member_open(struct download *d, uint64_t total);

/* Joins the line whose first machine is `head`. loads: the head downloads the file from a URL. */
bool member_join(struct download *d, const struct addr *head, bool loads);

/* Tells the lookup thread this machine's label. Returns true if it did not know it yet, so that
 * d->answer may be wrong about who is near. */
bool member_learn_zone(struct download *d);

/* Joins the line of a provider in d->answer, if the file is large enough and this machine is in no
 * line yet. Returns true if there are upstream machines to download from. */
bool member_join_holder(struct download *d);

/* Downloads from the upstream machines of the line, as long as any are left. */
enum download_end from_line(struct download *d);

/* Joins again if this machine has lost its position. Returns the machine to download from, or NULL
 * if that is a holder. */
const struct addr *member_source(struct download *d);

/* What to send with a request; all zeros if the download is in no line. */
struct line_claim member_claim(const struct download *d);

/* Polls a machine for its status when that is due, and passes the reply to line_heard(). */
void member_check(struct download *d, const struct addr *machine, uint64_t now_ms);

/* Judges the upstream machine: member_watch() by its status and its speed, member_refused() by a
 * request that has failed. member_follow() then does what the verdict says. */
enum line_verdict member_watch(struct download *d);
enum line_verdict member_refused(struct download *d, const struct peer_error *why);
void member_served(struct download *d); /* the upstream machine has sent bytes */
void member_follow(struct download *d, enum line_verdict verdict);

/* Whether to try again later, as the dht share of the line's head may be restarting. */
bool member_awaits_head(struct download *d);

/* Gives up this machine's position in the line, as after another machine has overtaken it. */
void member_passed(struct download *d);

/* These report to this machine's dht share (agent_protocol.h): member_become() a new role in the
 * line, and member_tell() any progress. */
void member_become(struct download *d, enum line_role role);
void member_tell(struct download *d, const struct transfer *t);

/* Call it when the complete file is wrong and has bytes from a line. Discards those bytes. */
enum download_end member_spoiled(struct download *d);

/* ---- from_pieces.c ---- */

/* Gets the file's table of pieces from a provider in d->answer, unless that was done already. */
void from_pieces_table(struct download *d);

verify_repair from_pieces_repair;

/* ---- from_url.c ---- */

/* Downloads the file from d->url. Returns DOWNLOAD_GOES_ON if another machine was elected to do
 * that, and this one has joined its line. alone: the directory is unreachable, so skip the
 * election. */
enum download_end from_url(struct download *d, bool alone);

#endif
