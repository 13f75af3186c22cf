/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * verdict: which machines count as followers of a channel, how far each is, and whether the fleet
 * has a release (promise 18). Pure: fleet.h asks, and tells this module what it has heard.
 *
 * A machine counts if its dht share says that it is set to follow. One that does not answer counts
 * if the directory has ever named it, or it has said so before. It stops counting when it has
 * shortened its announcement, to shut down or for a new address, and that has run out. A follower
 * with --once counts only for a release that it has begun.
 *
 * A machine is complete only while its follower vouches for the release, so a success needs a round
 * in which all have answered.
 *
 * The directory is the only source of machines that have not been asked yet. If its server has
 * started after the channel began, it may have lost them. They announce themselves again within
 * RECORD_RENEW_MS, and until then there is no success.
 */
#ifndef DHT_SHARE_CHANNEL_VERDICT_H
#define DHT_SHARE_CHANNEL_VERDICT_H

#include "share/channel/channel_state.h"
#include "share/progress/report.h"

#define VERDICT_EXPECTED 1 /* machines that must have it, unless the question expects more */

#define VERDICT_DOUBT_S (RECORD_RENEW_MS / 1000 + 15)
#define VERDICT_SLACK_S 2 /* ages are whole seconds, and are taken at different moments */

/* How the command of --run has fared for a follower's current release. */
enum command_state {
	COMMAND_UNKNOWN,
	COMMAND_NONE, /* the follower has none */
	COMMAND_SUCCEEDED,
	COMMAND_RUNNING,
	COMMAND_FAILED, /* at its last try */
	COMMAND_STATES,
};

/* As a report, it is for people and verdicts. It never decides what a machine runs. */
struct follower_status {
	uint32_t current;     /* the release that the link leads to; 0: none */
	uint32_t sequence;    /* the release that the follower is heading for, */
	uint8_t list[32];     /* with its list, */
	struct report report; /* and how far it is with that */
	bool is_once;         /* it runs with --once */
	bool is_gone;         /* it has ended; if it says so itself, for good */

	/* dht 0.5.0 says none of these. */
	bool takes_turns; /* it switches in a batch when it gets its turn */
	bool is_ready;    /* it has the staged release, and waits for its turn */
	bool is_failing;  /* its last try has failed, even if it is trying again now */
	bool is_stale;    /* it knows that there is a newer record, and cannot get that */
	uint32_t worked;  /* the newest ordinary record, if its list has worked there; or 0 */

	/* Nor does dht 0.6.0 say these. */
	enum command_state command;
	bool has_failed_turn; /* for the staged release, and it takes no other turn for that */
	uint64_t record_s;    /* the time of the record that it is heading for; or 0 */

	/* Nor does dht 0.7.0 say this. */
	bool has_given_up; /* it does not try the failed command again before the next switch */

	/* Nor does dht 1.0.0 say this. */
	bool has_warning; /* it is complete, and the report's reason is meant for the publisher */

	/* Nor does dht 1.1.0 say this. */
	bool refuses; /* it is failing, and only another list or other options would cure that */
};

bool follower_heads_for(const struct follower_status *f, const struct record *r);

/* Whether the follower has switched to this release, and its command has succeeded. */
bool follower_has(const struct follower_status *f, const struct record *r);

/* Whether its last download or command has failed. */
static inline bool follower_is_failing(const struct follower_status *f)
{
	return f->is_failing || f->report.state == REPORT_FAILED || f->command == COMMAND_FAILED;
}

/* Whether the follower has ended with an error, which its report has. */
static inline bool follower_cannot_run(const struct follower_status *f)
{
	return f->report.state == REPORT_INTERRUPTED && f->report.reason[0];
}

enum machine_trouble {
	TROUBLE_NONE,
	TROUBLE_SILENT,
	TROUBLE_LEAVING, /* it is silent, and has shut down in good order */
	TROUBLE_STOPPED,
	TROUBLE_REPLACED, /* verdict_is_replaced() */
	TROUBLE_NOT_BEGUN,
	TROUBLE_FAILING,
	TROUBLE_REFUSES,
};

/* A publisher finds the first four anew in each round, and remembers the others. */
enum machine_turn {
	TURN_AWAITED,
	TURN_NEEDLESS,  /* it has the list to which a revert leads, or will get it */
	TURN_DEFERRED,  /* it is a newcomer (publish/batch.h) */
	TURN_INHERITED, /* it runs the staged release, and no turn was seen */
	TURN_GIVEN,
	TURN_SUCCEEDED,
	TURN_CONFIRMED, /* all machines have been asked since its success */
	TURN_UNSEEN,    /* it has succeeded, and no turn was seen */
	TURN_KINDS,
};

/* What a publisher has seen of a machine, and a later answer would not show. */
struct machine_past {
	bool was_broken;    /* its command was failing when it got its turn */
	bool has_switched;  /* it has left the former release, or has been allowed to */
	bool is_early;      /* it has had a follower since before this publisher's first turn */
	bool has_served;    /* its command has succeeded, for any release */
	bool failed_before; /* its command was failing while it waited for the new release */
};

struct verdict_machine {
	struct addr at; /* port 0: it has no dht share, and only the directory speaks for it */
	bool is_ignored;
	bool shares_address; /* with a machine that was found earlier */

	bool is_named;    /* as a follower, in the last lookup */
	bool is_leaving;  /* when it was last named, its announcement was about to end */
	bool is_follower; /* by all that is known so far */
	bool is_silent;
	bool has_answered; /* ever */
	bool is_fresh;     /* in this round */
	bool has_status;
	bool has_had_status;           /* in any answer */
	struct follower_status status; /* from its last answer, */
	struct record record;          /* as is this, the goal of its dht share */

	uint64_t asked_ms; /* the start of the last round that has asked it, */
	uint64_t heard_ms; /* and of the last one in which it has answered */
	bool is_skipped;   /* the next round need not ask it */

	/* The rules of publish/batch.h go by these three, and that module sets all but the first.
	 */
	enum command_state command; /* for a follower of dht 0.6.0, as far as its answers show it */
	enum machine_turn turn;
	enum machine_trouble trouble;
	uint64_t trouble_ms; /* since when it has had that */
	bool is_passed_over;
	struct machine_past past;
};

struct verdict_question {
	const struct record *goal;
	size_t expected; /* at least so many machines have to count, and at least one */
	bool ignores_unreachable;
	bool has_lookup;        /* the directory has answered in this round, */
	uint32_t uptime_s;      /* and its server had been up for so long before that */
	uint64_t channel_age_s; /* by the machine that has known it for the longest time */
};

/* All that a publisher has heard. question.goal is that of `state`. */
struct fleet_view {
	struct channel_state state;
	struct verdict_question question;
	struct verdict_machine *machines; /* in the order in which they were found */
	size_t count;
	bool has_tie; /* a machine of dht 0.5.0 keeps to another record with the newest number */
};

/* Appends a machine. v->machines must have room for it. */
void verdict_add_machine(struct fleet_view *v, struct addr at);

/* Each round begins with this for all machines. ttl_s: of its announcement as a follower. */
void verdict_note_lookup(struct verdict_machine *m, bool is_named, uint32_t ttl_s);

/* A mere holder that did not answer is not asked again. */
bool verdict_is_to_be_asked(const struct verdict_machine *m);

/* status: NULL if its dht share knows of no follower. */
void verdict_note_answer(struct verdict_machine *m, const struct follower_status *status);

/* Whether a dht share answers at a follower's address, and has never shown a follower. Clouds reuse
 * addresses, so the follower's machine may be gone. --ignore unreachable covers that too. */
static inline bool verdict_is_replaced(const struct verdict_machine *m)
{
	return m->has_answered && !m->has_had_status;
}

enum verdict_state {
	VERDICT_OUT, /* it does not count */
	VERDICT_COMPLETE,
	VERDICT_SILENT,
	VERDICT_UNSERVED,  /* it is not complete, and has no dht share that could say why */
	VERDICT_STOPPED,   /* its follower does not run */
	VERDICT_NOT_BEGUN, /* its status is about another release */
	VERDICT_AT_WORK,   /* its status says how far it is, or why it has failed */
};

enum verdict_state verdict_state(const struct verdict_question *q, const struct verdict_machine *m);

/* Whether the directory can be taken to have named all followers. */
bool verdict_trusts_directory(const struct verdict_question *q);

enum verdict {
	VERDICT_DONE,
	VERDICT_UNCONFIRMED, /* it is done if those that were complete earlier say so once more */
	VERDICT_IN_DOUBT,    /* all that count are complete, but the directory is not trusted */
	VERDICT_TOO_FEW,
	VERDICT_REFUSED, /* by a follower, and each other one is complete, or its command fails */
	VERDICT_OPEN,
};

enum verdict verdict_judge(
	const struct verdict_question *q, const struct verdict_machine *machines, size_t count);

/* Whether the release of this ordinary record is known to have worked nowhere. That takes an answer
 * from all who could speak for it. */
bool verdict_has_never_worked(const struct fleet_view *v, const struct record *r);

/* The same while a release is staged, for the ordinary one: whether that is known to have worked on
 * no follower, and no follower runs it. A follower need not have got any release. */
bool verdict_is_record_unused(const struct fleet_view *v);

#endif
