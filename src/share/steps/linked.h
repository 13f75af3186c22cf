/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * linked: the rules for `dht follow --link NAME=TARGET`. Pure: assemble_linked.c makes the links.
 *
 * Such a link belongs to the machine, and is in no list. A new release that has NAME itself, or
 * lacks its parent folder, is wrong for this machine, as one is that does not fit on its disk. But
 * that never blocks a way back: such a release keeps its own NAME.
 */
#ifndef DHT_SHARE_STEPS_LINKED_H
#define DHT_SHARE_STEPS_LINKED_H

#include <limits.h>

#include "list/sums.h"
#include "share/channel/history.h"
#include "share/steps/course.h"

#define LINKED_CLASH "linkClash" /* the code of an error that only another list can cure */

/* The values of the option, as the user has typed them. */
struct linked {
	const char *const *items;
	size_t count;
};

/* Returns 0, or EXIT_USAGE with the error in f. The other functions need values that have passed.
 */
int linked_check(const struct linked *l, struct fault *f);

struct linked_item {
	char name[PATH_MAX], parent[PATH_MAX]; /* parent: "" for the release's folder itself */
	const char *target;
};

void linked_get(const struct linked *l, size_t index, struct linked_item *out);

/* Finds the first component "current" in the rest of a target, and returns a slash before it, or
 * NULL. A component does not count if a ".." follows, which may lead out of it again. */
const char *linked_find_current(const char *rest);

/* How a follower is started, and what its folder has noted of the follower before it. */
struct linked_start {
	bool is_once, has_links;
	bool had_links;
	bool was_removed; /* with --remove, since then */
};

/* A follower that stays may drop the links on purpose. But --once is often typed by hand beside a
 * stopped service, and would install a release without the machine's settings. Returns 0, or
 * EXIT_USAGE with the error in f. */
int linked_check_start(struct linked_start start, const char *folder, struct fault *f);

/* Whether a release with this list can have the link. Returns 0, or the exit status of the error in
 * f. */
int linked_find_clash(const struct linked_item *item, const struct sums *sums, struct fault *f);

/* What a follower knows of earlier releases. */
struct linked_past {
	const struct keep_worked *worked;
	const struct history *history;
	uint32_t arrived; /* the number under which the current files have arrived; 0: there are
	                     none */
};

/* Whether a switch to this release is a way back. An ordinary record does not say that it is a
 * rollback, and a revert leads to the last ordinary release even if that was refused here. So the
 * files must have worked here, or be older than the current ones. */
bool linked_is_way_back(
	const struct course *c, const struct linked_past *past, const struct record *r);

/* Whether linked_is_way_back() would say the same with more records than this history has. */
bool linked_knows_enough(const struct course *c, const struct history *h, const struct record *r);

#endif
