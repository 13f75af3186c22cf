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

FAULTS = [Fault(*row) for row in (
    # The follower protects itself.
    ("does not go back by itself", COURSE, "case COURSE_COMMAND_FAILED: return after_failure(c);",
     "default: break;", "stays out of service", 347),
    ("ignores the note after a crash", COURSE, "? PROBATION_FAILED : PROBATION_PAUSED",
     "? PROBATION_RUNNING : PROBATION_PAUSED", "crashes its machine again", 3),
    ("takes a failed turn again", COURSE, "course_has_failed_turn(c) ? &(struct addr){0} :",
     "", "crashes its machine again", 3),
    ("takes an orderly stop for a crash", COURSE, "p.phase = PROBATION_PAUSED;", ";",
     "nothing has failed", 35),
    # The check.
    ("goes on beside a machine in trouble", TALLY, "note_hold(o, m);", "", CANNOT_FINISH, 1),
    ("does not ask again before a batch", LEAD,
     "if (step == BATCH_CHECK) return poll_now(at, true);",
     "if (step == BATCH_CHECK) return poll_now(at, false);", CANNOT_FINISH, 305),
    ("ignores --expect", BATCH, "&& b->tally.counted >= v->question.expected", "", "--expect", 36),
    ("trusts a restarted directory", BATCH, "if (verdict_trusts_directory(&v->question) ||",
     "if (true ||", TOO_MANY, 138),
    ("gives a machine up at its first silence", TALLY,
     "TROUBLE_SILENT && has_lasted(o, m, BATCH_SILENT_MS)", "TROUBLE_SILENT", "is blamed", 1297),
    ("goes on over many dead machines", BATCH, "&& t->lost_switched > b->size", "&& false",
     "over dead machines", 2817),
    ("takes a shutdown for a failure", TALLY, "m->is_leaving ? TROUBLE_LEAVING :", "",
     NOT_THERE, 6148),
    ("ends with status 0 at a machine's first silence", LEAD, "!has_just_fallen_silent(at)",
     "true", "status 0 is false", 17567),
    # Who goes first, and how many.
    ("has no canary", BATCH, "p.limit = 1;", "", CANARY, 18),
    ("takes a canary without a command", BATCH, "p.needs_command = t->checking > 0;", "",
     "has no command", 205),
    ("believes a success without a turn", TALLY, "if (!m->turn.is_given) return;", "", CANARY, 297),
    ("takes a percentage of ports", TALLY, "&& !m->turn.shares_address", "", TOO_MANY, 35),
    ("lets healthy machines go before a broken one", BATCH, "if (b->tally.broken > 0)",
     "if (false)", "before a broken one", 53),
    ("lets a hanging command block a hotfix", BATCH,
     "if (m->command == COMMAND_RUNNING) return true;", "", NOT_THERE, 7),
    ("does not count a command without a turn", BATCH, "p->taken + p->busy <", "p->taken <",
     TOO_MANY, 7),
    # Two publishers.
    ("does not take over", PLAN, "r.time_s <= s->staged.time_s", "false", NOT_THERE, 122),
    ("goes on beside a newer publisher", LEAD, "|| goal->time_s != own->time_s", "",
     "overtaken goes on", 1),
    ("takes turns from an older publisher", "channel/channel_state.c",
     "&& a->time_s == b->time_s", "", "", 66),
    ("overlooks a publisher of the same second", LEAD, "if (twin)", "if (false)", TOO_MANY, 1),
    ("believes a status from before it took over", TALLY, "if (is_outdated(&m->status, q->goal))",
     "if (false)", TOO_MANY, 712),
    ("signs although it hears few", BATCH, "|| t->answering > t->silent", "|| true", "cut off", 31),
    ("leads back although many are lost", BATCH, "&& b->tally.silent_switched <= b->size", "",
     "more than a batch is lost", 280),
    ("leads back from a finished release", LEAD, "return !l->has_promoted &&", "return false &&",
     "after status 0", 200),
    # The revert.
    ("leads all back at once", LEAD, "if (!batch_revert_needs_turns(&l->batch))", "if (true)",
     TOO_MANY, 6),
    ("takes back a release that stands", LEAD,
     "return is_late(at) ? end(l, LEAD_NOT_DONE)", "return is_late(at) ? abort_release(at)",
     "succeeded everywhere", 124),
    ("leaves a failed machine that takes no turns", LEAD, "l->has_promoted && has_last_failure(at)",
     "false", NOT_THERE, 417),
    ("gives turns to machines that are back", TALLY,
     "return m->status.current > s->record.sequence;", "return true;", "never switched", 6),
    ("closes the revert with its own number", PLAN, "channel_state_goal(s)->sequence + 1",
     "s->record.sequence + 2", NOT_THERE, 1105),
    ("has no time left for the revert", LEAD, "later(at->lead->wait_ms, LEAD_STEP_MS)", "0",
     NOT_THERE, 58),
    ("lets a report choose the revert", PLAN, "p.release = plan_ordinary(v, r, sequence, now_s);",
     "p.release = plan_ordinary(v, r, sequence, now_s);"
     "memcpy(p.former.list, p.release.record.previous, LIST_LEN);", "beyond the former", 24),
    ("names the failed list in a revert", PLAN, "memcpy(r.previous, former->previous,",
     "memcpy(r.previous, channel_state_goal(s)->list,", "names the failed list", 1),
    ("passes over a release by a restarted directory", "channel/verdict.c",
     "has_witness && verdict_trusts_directory(&v->question)", "has_witness", "passed over", 97),
)]
