/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * linked: the rules for `dht follow --link NAME=TARGET`. Pure: assemble_linked.c makes the links.
 *
 * Such a link belongs to the machine, and is in no list. If a new release contains NAME itself, or
 * lacks NAME's parent folder, this machine refuses the release, as it would refuse one that does
 * not fit on its disk. But a return to an earlier release is never refused for that reason. The
 * earlier release then keeps its own entry NAME, and gets no link.
 */
#ifndef DHT_SHARE_STEPS_LINKED_H
#define DHT_SHARE_STEPS_LINKED_H

#include <limits.h>

#include "list/sums.h"
#include "share/channel/history.h"
#include "share/steps/course.h"

#define LINKED_CLASH "linkClash" /* error code; only a release with another list can fix it */

/* The values of the option, as the user has typed them. */
struct linked {
	const char *const *items;
	size_t count;
};

/* Returns 0, or EXIT_USAGE with the error in f. The other functions require values that have passed
 * this check. */
int linked_check(const struct linked *l, struct fault *f);

struct linked_item {
	char name[PATH_MAX], parent[PATH_MAX]; /* parent: "" for the release's folder itself */
	const char *target;
};

void linked_get(const struct linked *l, size_t index, struct linked_item *out);

/* Searches `rest`, which is a link's target or the end of one, for the first path component
 * "current". Returns a pointer to the slash before it, or NULL. The component does not count if a
 * ".." comes later, because that may lead out of it again. */
const char *linked_find_current(const char *rest);

/* How a follower is started, and what its folder has noted of the follower before it. */
struct linked_start {
	bool is_once, has_links;
	bool had_links;
	bool was_removed; /* `dht follow --remove` has been run since that follower */
};

/* Refuses --once without --link if the folder's last follower had links. A user often types --once
 * by hand while the service is stopped, and it would then install a release without the machine's
 * links. A long-running follower may drop the links, because that is likely to be on purpose.
 * Returns 0, or EXIT_USAGE with the error in f. */
int linked_check_start(struct linked_start start, const char *folder, struct fault *f);

/* Whether a release with this list can have the link. Returns 0, or the exit status of the error in
 * f. */
int linked_find_clash(const struct linked_item *item, const struct sums *sums, struct fault *f);

/* What a follower knows of earlier releases. */
struct linked_past {
	const struct keep_worked *worked;
	const struct history *history;
	/* The number of the release with which the current files were first installed; 0: there are
	 * none. */
	uint32_t arrived;
};

/* Whether a switch to this release returns to earlier files. The record alone does not show that:
 * an ordinary record does not say that it is a rollback, and a revert leads to the last ordinary
 * release even if this machine has refused that release. So it counts as a return if the release's
 * files have worked here before, or were published before the current files. */
bool linked_is_way_back(
	const struct course *c, const struct linked_past *past, const struct record *r);

/* Whether this history is complete enough for linked_is_way_back(), so that more records would not
 * change its answer. */
bool linked_knows_enough(const struct course *c, const struct history *h, const struct record *r);

#endif
