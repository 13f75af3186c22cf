/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * course: decides which release a follower runs, and when it goes back by itself (promises 16 and
 * 19). Pure.
 *
 * A release to which the follower switches in its turn is on probation until the command has
 * succeeded. That is noted on the disk before the switch. If the command fails, or the follower
 * starts and finds that it was running, the release has failed. The follower then goes back to the
 * release that it had, needs no publisher for that, and takes no other turn for this number.
 * Without a former release it stays, and does not run the command again.
 *
 * A rollback has no probation, which would lead to the release that the fleet is leaving. After a
 * failure or a crash the follower stays, and tries the command again. A follower that is new, or
 * behind, does not install the release that is being left.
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
	uint64_t list; /* as keep.h has it */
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
	struct addr self; /* port 0: it takes no turns */
	bool has_command;
	struct course_release current;
	struct probation probation;
};

/* The release that its status is about. */
const struct record *course_goal(const struct course *c);

/* Returns the release to which the link is to be switched, or NULL. */
const struct record *course_to_run(const struct course *c);

/* Returns a release to prefetch if there is nothing to switch to, or if its download has failed:
 * the staged one, or for a machine without any release the one before the newest. Or NULL. */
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
	COURSE_STOP, /* in good order */
	COURSE_NEW_RECORDS,
	COURSE_COMMAND_STARTS,
	COURSE_COMMAND_SUCCEEDED,
	COURSE_COMMAND_FAILED,
};

/* These return the note that is to be written to the disk. */
struct probation course_after(const struct course *c, enum course_event event);
struct probation course_before_switch(const struct course *c, const struct record *next);

#endif
