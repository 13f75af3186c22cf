/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/publish/obstacle.h"

#include <stdarg.h>

#include "base/units.h"

/* The files of a rollback may have been deleted everywhere. */
#define LOST_FILES_CURE "choose another release with --to if nobody has the files; otherwise "

[[gnu::format(printf, 2, 3)]] static struct obstacle obstacle(
	const char *cure, const char *format, ...)
{
	struct obstacle o;
	va_list args;

	va_start(args, format);
	vsnprintf(o.what, sizeof(o.what), format, args);
	va_end(args);
	snprintf(o.cure, sizeof(o.cure), "%s", cure);
	return o;
}

/* The machine's own reason follows `words` if it has failed. */
static struct obstacle of_machine(const struct fleet_view *v, const struct verdict_machine *m,
	const char *words, const char *cure)
{
	const struct machine_name name = machine_name(&m->at);
	bool is_unreachable = (m->is_silent && !m->is_leaving) || verdict_is_replaced(m);
	bool has_reason = !m->is_silent && m->status.report.reason[0] &&
	                  (m->status.is_failing || m->status.report.state <= REPORT_INTERRUPTED);
	struct obstacle o = obstacle("", "%s %s%s%s", name.text, words, has_reason ? ": " : "",
		has_reason ? m->status.report.reason : "");

	snprintf(o.cure, sizeof(o.cure), "%s, or leave that machine out with --ignore %s%s", cure,
		is_unreachable && !m->is_away ? "unreachable" : name.text,
		v->question.expected > 1 ? " and a lower --expect" : "");
	return o;
}

const char *obstacle_rejection(const struct verdict_machine *m)
{
	if (m->is_silent)
		return "is not back from a shutdown in its turn";
	return m->status.refuses ? "refuses the release" : "has given up";
}

static struct obstacle of_refusal(const struct fleet_view *v, const struct verdict_machine *m)
{
	return of_machine(
		v, m, obstacle_rejection(m), "change the release or that follower's options");
}

struct obstacle obstacle_of_trouble(const struct fleet_view *v, const struct verdict_machine *m)
{
	switch (m->trouble) {
	case TROUBLE_SILENT:
	case TROUBLE_LEAVING:
		if (m->is_away || (m->is_leaving && m->past.owes_turn))
			return of_machine(v, m, obstacle_rejection(m),
				"wait for it, or find out what keeps it down");
		return of_machine(v, m, "is unreachable", "check the machine and its dht share");
	case TROUBLE_STOPPED:
	case TROUBLE_REPLACED:
		return of_machine(v, m, "has no running follower",
			"start it there with systemctl start dht-follow@NAME");
	case TROUBLE_REFUSES: return of_refusal(v, m);
	case TROUBLE_FAILING:
		if (m->status.command == COMMAND_FAILED)
			return of_machine(v, m, "is failing", "fix that error");
		return of_machine(v, m, "cannot get the files",
			record_is_rollback(v->question.goal) ? LOST_FILES_CURE "fix that error"
							     : "fix that error");
	default:
		return of_machine(v, m, "does not begin the release",
			"run systemctl restart dht-follow@NAME there");
	}
}

bool obstacle_of_hold(struct obstacle *out, const struct lead *l, const struct fleet_view *v)
{
	const struct batch *b = &l->batch;

	switch (b->hold) {
	case BATCH_MACHINE: *out = obstacle_of_trouble(v, &v->machines[b->held_by]); break;
	case BATCH_NO_SERVER:
		*out = obstacle("check the servers with dht ping", "the dht servers do not answer");
		break;
	case BATCH_IN_DOUBT:
		*out = obstacle("wait, or give --expect the number of followers",
			"a dht server that has restarted in the last %d s "
			"may have forgotten followers",
			VERDICT_DOUBT_S);
		break;
	case BATCH_TOO_FEW:
		*out = obstacle("run dht follow CHANNEL FOLDER --service on the missing machines, "
				"or lower --expect",
			"too few machines follow the channel: %zu of %zu expected",
			batch_count_followers(b),
			v->question.expected ? v->question.expected : VERDICT_EXPECTED);
		if (v->question.expected <= VERDICT_EXPECTED)
			strcpy(out->cure, "check the channel's name, and start the followers");
		break;
	case BATCH_CUT_OFF:
		*out = obstacle("check this machine's network, or give --ignore the addresses of "
				"machines that are gone",
			"%zu machines are unreachable, so this machine may be cut off",
			b->tally.silent + b->tally.never_heard);
		break;
	default: return false;
	}
	return true;
}

/* ---- Time-outs ---- */

/* Why the batches wait for a machine, from the weakest reason. */
enum delay { DELAY_NONE, DELAY_DOWNLOAD, DELAY_COMMAND, DELAY_TROUBLE, DELAY_DOWN };

static enum delay delay_of(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m)
{
	bool awaits_newcomers = l->batch.is_overtime && l->end == LEAD_NOT_HELD;

	if (verdict_state(&v->question, m) == VERDICT_OUT || m->is_passed_over ||
		(m->turn == TURN_DEFERRED && !awaits_newcomers))
		return DELAY_NONE;
	if (lead_awaits_recovery(l, v, m))
		return DELAY_DOWN;
	if (m->trouble != TROUBLE_NONE && m->trouble != TROUBLE_NOT_BEGUN)
		return DELAY_TROUBLE;
	if (m->command == COMMAND_RUNNING)
		return DELAY_COMMAND;
	return m->status.is_ready || m->status.report.state == REPORT_COMPLETE || m->at.port == 0
	               ? DELAY_NONE
	               : DELAY_DOWNLOAD;
}

/* In an outage, each --ignore would take one more machine down. */
static struct obstacle of_down(const struct fleet_view *v, const struct verdict_machine *m)
{
	struct obstacle o = of_machine(v, m, "keeps failing", "");

	snprintf(o.cure, sizeof(o.cure),
		"fix that error, which may be an outage that would hit any machine that restarts; "
		"add --ignore %s only if the fault is that machine's own",
		machine_name(&m->at).text);
	return o;
}

static struct obstacle of_delay(const struct lead *l, const struct fleet_view *v)
{
	const struct verdict_machine *worst = NULL;
	enum delay delay = DELAY_NONE;

	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (delay_of(l, v, m) > delay) {
			delay = delay_of(l, v, m);
			worst = m;
		}
	switch (delay) {
	case DELAY_DOWN: return of_down(v, worst);
	case DELAY_TROUBLE: return obstacle_of_trouble(v, worst);
	case DELAY_COMMAND:
		return obstacle("see there with journalctl -u dht-follow@NAME whether the hook "
				"hangs, and if not, give a longer --wait",
			"the hook was still running on %s", machine_name(&worst->at).text);
	case DELAY_DOWNLOAD:
		return obstacle(record_is_rollback(&l->own) ? LOST_FILES_CURE "give a longer --wait"
							    : "give a longer --wait",
			"%s did not have all files yet", machine_name(&worst->at).text);
	default: return obstacle("give a longer --wait", "not all machines have had their turn");
	}
}

static struct obstacle of_time_out(const struct lead *l, const struct fleet_view *v)
{
	bool is_extended = l->phase == LEAD_REVERTING && l->wait_ms < LEAD_STEP_MS;
	char time[UNITS_TEXT_MAX];
	struct obstacle o;

	if (!obstacle_of_hold(&o, l, v))
		o = of_delay(l, v);
	duration_format(l->wait_ms, time);
	if (is_extended)
		return obstacle(o.cure, "a step has timed out: %s", o.what);
	return obstacle(o.cure, "timed out after %s (--wait): %s", time, o.what);
}

/* ---- Failures ---- */

/* If no release has worked on any machine, an earlier failure says nothing against the machine. */
static bool has_any_release_worked(const struct fleet_view *v)
{
	for (const struct verdict_machine *m = v->machines; m < v->machines + v->count; m++)
		if (m->status.worked != 0 || m->past.has_served)
			return true;
	return false;
}

static struct obstacle of_failed_turn(const struct lead *l, const struct fleet_view *v)
{
	const struct verdict_machine *m = &v->machines[l->culprit];

	if (m->trouble == TROUBLE_LEAVING)
		return obstacle_of_trouble(v, m);
	if (m->is_silent)
		return obstacle("find out whether the release has crashed that machine, and bring "
				"the machine back",
			"%s has failed in its turn: it has stopped answering",
			machine_name(&m->at).text);
	if (m->past.failed_before && has_any_release_worked(v))
		return of_machine(v, m, "has failed in its turn",
			"repair the machine, whose hook was failing before this release too");
	struct obstacle o = of_machine(
		v, m, "has failed in its turn", "fix the cause of that error");
	if (!record_is_rollback(&l->own))
		strcpy(o.cure, "fix the cause of that error, in the release or on the machine");
	return o;
}

struct obstacle obstacle_of_stop(const struct lead *l, const struct fleet_view *v)
{
	switch (l->cause) {
	case BATCH_TURN_FAILED: return of_failed_turn(l, v);
	case BATCH_MANY_DIED:
		return obstacle("find out whether the release has crashed those machines, and "
				"bring them back",
			"%zu machines have stopped answering after they had switched",
			l->batch.tally.lost_switched);
	case BATCH_REFUSED: return of_refusal(v, &v->machines[l->culprit]);
	case BATCH_LAST_FAILED:
		return of_machine(v, &v->machines[l->culprit], "has failed after the last batch",
			"fix the cause of that error");
	default: return of_time_out(l, v);
	}
}
