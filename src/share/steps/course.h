/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * course: decides which release a follower runs, and when it goes back by itself (promises 16 and
 * 19). Pure.
 *
 * In a rollout in batches, the publisher tells each machine when to switch to the staged release.
 * That is the machine's turn. The new release is then on probation until the follower's command has
 * succeeded. The probation is written to the disk before the switch. The release has failed if the
 * command fails, or if the follower starts and finds the probation still running, as after a crash.
 * The follower then goes back to its former release without the publisher's help, and accepts no
 * further turn for that release number. If it has no former release, it stays on the failed one,
 * and does not run the command again.
 *
 * A rollback has no probation, because going back from it would lead to the release that is being
 * rolled back. After a failure or a crash in a rollback, the follower stays, and tries the command
 * again. A follower that is new, or behind, does not install the release that is being rolled back.
 *
 *     NONE ── a turn ──▶ RUNNING ── the command fails, or a start ──▶ FAILED
 *       ▲                 │ │ ▲                                         │
 *       └─── success ─────┘ ▼ │ an orderly stop; the command starts     │
 *       │                  PAUSED                                       │
 *       └────────── an ordinary record for that list, or a switch ──────┘
 */
#ifndef DHT_SHARE_STEPS_COURSE_H
#define DHT_SHARE_STEPS_COURSE_H

#include "share/channel/verdict.h"
#include "share/steps/keep.h"

/* Zeros: none. */
struct course_release {
	uint32_t sequence;
	uint64_t list; /* from keep_list_id() */
};

static inline struct course_release course_release_of(const struct record *r)
{
	return (struct course_release){r->sequence, keep_list_id(r->list)};
}

static inline bool course_is_same(struct course_release a, struct course_release b)
{
	return a.sequence == b.sequence && a.list == b.list;
}

enum probation_phase {
	PROBATION_NONE,
	PROBATION_RUNNING,
	PROBATION_PAUSED,
	PROBATION_FAILED,
	PROBATION_PHASES,
};

struct probation {
	enum probation_phase phase;
	struct course_release release, former;
};

/* A follower at one moment. */
struct course {
	const struct channel_state *state;
	struct addr self; /* this machine's name; port 0: it takes no part in batches */
	bool has_command;
	struct course_release current;
	struct probation probation;
};

/* The goal: the release that the follower should reach, and that its status reports on. That is the
 * staged release while there is one and the follower takes part in batches. Otherwise it is the
 * newest ordinary release. */
const struct record *course_goal(const struct course *c);

/* Returns the release to which the link `current` is to be switched, or NULL. */
const struct record *course_to_run(const struct course *c);

/* Returns a release to download in advance, or NULL. The caller uses it if there is no release to
 * switch to, or if that download has failed. It is the staged release. If none is staged, a machine
 * without any release gets the release before the newest. */
const struct record *course_to_prefetch(const struct course *c);

/* Whether the current release is not what the goal asks for. */
bool course_is_behind(const struct course *c);

/* Whether the goal is a staged release that has failed in its turn here. */
bool course_has_failed_turn(const struct course *c);

/* Whether the current release has failed in its turn. The follower then switches to
 * probation.former if it has that, and in any case does not run the command for the failed one. */
bool course_must_go_back(const struct course *c);

/* Fills in the fields of the status that say where the follower is, and what it is heading for. */
void course_describe(const struct course *c, struct follower_status *s);

enum course_event {
	COURSE_START,
	COURSE_STOP, /* the follower stops cleanly */
	COURSE_NEW_RECORDS,
	COURSE_COMMAND_STARTS,
	COURSE_COMMAND_SUCCEEDED,
	COURSE_COMMAND_FAILED,
};

/* These return the new state of the probation, which the caller writes to the disk. */
struct probation course_after(const struct course *c, enum course_event event);
struct probation course_before_switch(const struct course *c, const struct record *next);

#endif
