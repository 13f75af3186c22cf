# SPDX-License-Identifier: BSD-2-Clause
"""A fault for each rule of the design, which the simulation must find.

Each has a name, a file in src/share, the text that is replaced there, what replaces it, words of
the finding, and the seed at which the search begins. Any white space matches that in the text.
"""
import collections

Fault = collections.namedtuple("Fault", "name file right wrong finding seed")

COURSE, TALLY = "follow/course.c", "publish/batch_tally.c"
BATCH, LEAD, PLAN = "publish/batch.c", "publish/lead.c", "publish/plan.c"
TOO_MANY, NOT_THERE = "more than a batch is out", "does not get to the right release"
CANARY, CANNOT_FINISH = "beyond the canary", "cannot finish"
LEAVING = "that the fleet is leaving"

FAULTS = [Fault(*row) for row in (
    # The follower protects itself.
    ("does not go back by itself", COURSE, "case COURSE_COMMAND_FAILED: return after_failure(c);",
     "default: break;", "stays out of service", 347),
    ("ignores the note after a crash", COURSE, "? PROBATION_FAILED : PROBATION_PAUSED",
     "? PROBATION_RUNNING : PROBATION_PAUSED", "crashes its machine again", 3),
    ("takes a failed turn again", COURSE, "course_has_failed_turn(c) ? &(struct addr){0} :",
     "", "crashes its machine again", 3),
    ("takes an orderly stop for a crash", COURSE, "p.phase = PROBATION_PAUSED;", ";",
     "nothing has failed", 189),
    # The check.
    ("goes on beside a machine in trouble", TALLY, "note_hold(o, m);", "", CANNOT_FINISH, 30),
    ("does not ask again before a batch", LEAD,
     "if (step == BATCH_CHECK) return poll_now(at, true);",
     "if (step == BATCH_CHECK) return poll_now(at, false);", CANNOT_FINISH, 470),
    ("ignores --expect", BATCH, "&& b->tally.counted >= v->question.expected", "", "--expect", 52),
    ("trusts a restarted directory", BATCH, "if (verdict_trusts_directory(&v->question) ||",
     "if (true ||", TOO_MANY, 187),
    ("gives a machine up at its first silence", TALLY,
     "TROUBLE_SILENT && has_lasted(o, m, BATCH_SILENT_MS)", "TROUBLE_SILENT", "is blamed", 1581),
    ("goes on over many dead machines", BATCH, "&& t->lost_switched > b->size", "&& false",
     "over dead machines", 10000),
    ("takes a shutdown for a failure", TALLY, "m->is_leaving ? TROUBLE_LEAVING :", "",
     NOT_THERE, 50641),
    ("ends with status 0 at a machine's first silence", LEAD, "!has_just_fallen_silent(at)",
     "true", "status 0 is false", 27631),
    # Who goes first, and how many.
    ("has no canary", BATCH, "p.limit = 1;", "", CANARY, 18),
    ("takes a canary without a command", BATCH, "p.needs_command = t->checking > 0;", "",
     "has no command", 205),
    ("believes a success without a turn", TALLY, "if (!m->turn.is_given) return;", "", CANARY, 365),
    ("takes a percentage of ports", TALLY, "&& !m->turn.shares_address", "", TOO_MANY, 43),
    ("lets healthy machines go before a broken one", BATCH, "if (b->tally.broken > 0)",
     "if (false)", "before a broken one", 59),
    ("lets a hanging command block a hotfix", BATCH,
     "if (m->command == COMMAND_RUNNING) return true;", "", NOT_THERE, 49),
    ("does not count a command without a turn", BATCH, "p->taken + p->busy <", "p->taken <",
     TOO_MANY, 41),
    # Two publishers.
    ("does not take over", PLAN, "r.time_s <= s->staged.time_s", "false", NOT_THERE, 323),
    ("goes on beside a newer publisher", LEAD, "|| goal->time_s != own->time_s", "",
     "overtaken goes on", 21),
    ("takes turns from an older publisher", "channel/channel_state.c",
     "&& a->time_s == b->time_s", "", "", 251),
    ("overlooks a publisher of the same second", LEAD, "if (twin)", "if (false)", TOO_MANY, 333),
    ("believes a status from before it took over", TALLY, "if (is_outdated(&m->status, q->goal))",
     "if (false)", TOO_MANY, 8234),
    ("signs although it hears few", BATCH, "|| t->answering > t->silent", "|| true",
     "cut off", 169),
    ("leads back from a finished release", LEAD, "return !l->has_promoted &&", "return false &&",
     "after status 0", 217),
    # The revert.
    ("leads all back at once", LEAD, "if (!batch_revert_needs_turns(&l->batch))", "if (true)",
     TOO_MANY, 10),
    ("takes back a release that stands", LEAD,
     "return is_late(at) ? end(l, LEAD_NOT_DONE)", "return is_late(at) ? abort_release(at)",
     "succeeded everywhere", 354),
    ("leaves a failed machine that takes no turns", LEAD, "if (failed)",
     "if (false)", NOT_THERE, 1619),
    ("gives turns to machines that are back", TALLY,
     "return m->status.current > s->record.sequence;", "return true;", "never switched", 20),
    ("closes the revert with its own number", PLAN, "channel_state_goal(s)->sequence + 1",
     "s->record.sequence + 2", NOT_THERE, 2503),
    ("has no time left for the revert", LEAD, "later(at->lead->wait_ms, LEAD_STEP_MS)", "0",
     NOT_THERE, 71),
    ("lets a report choose the revert", PLAN, "switch (p.step)",
     "memcpy(p.former.list, p.release.record.previous, LIST_LEN); switch (p.step)",
     "beyond the former", 49),
    ("names the failed list in a revert", PLAN, "memcpy(r.previous, former->previous,",
     "memcpy(r.previous, channel_state_goal(s)->list,", "names the failed list", 1),
    ("passes over a release by a restarted directory", "channel/verdict.c",
     "has_witness && verdict_trusts_directory(&v->question)", "has_witness", "passed over", 128),
    # Outages, and rollbacks that fail.
    ("does not count a failed command", BATCH, "t->busy + t->down", "t->busy", TOO_MANY, 97),
    ("reverts at once beside a failed command", TALLY, "|| batch_is_down(&o->view->state, m)", "",
     TOO_MANY, 264),
    ("does not wait for the end of an outage", TALLY, "|| batch_may_recover(",
     "|| false && batch_may_recover(", "does not finish after an outage", 3906),
    ("reverts a broken machine first", BATCH, "b->tally.waiting_fit > 0", "false",
     "holds up the revert", 20477),
    ("calls a failing fleet reverted", LEAD, "if (lead_is_returning(v, m))", "if (false)",
     "'reverted' is false", 34),
    ("treats a rollback as any release", PLAN, "r->is_rollback ||", "",
     "a rollback is reverted", 28),
    ("does not revert a release that kills two", BATCH, "has_lookup && hears_most(&b->tally)",
     "has_lookup && hears_most(&b->tally) && b->tally.lost_switched <= b->size",
     "although most machines answer", 749),
    ("puts a rollback on probation", COURSE, "|| record_is_rollback(next)", "", LEAVING, 2),
    ("leaves a rollback after a failed command", COURSE, "&& !record_is_rollback(&s->staged)", "",
     LEAVING, 2),
    ("takes the bad release for a rollback", PLAN, "? NULL :", "? s->staged.list :",
     "heads for the bad release", 6),
    ("reverts a hotfix to the bad release", PLAN, ": find_record(s, s->staged.previous)",
     ": s->record", "brings the bad release back", 10),
    ("gives a newcomer a turn", TALLY, "= is_newcomer(o, m)", "= false", "being set up", 636),
)]
