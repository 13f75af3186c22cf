/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/control/health.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The health message for each error counter: the texts before and after the number. */
static const struct {
	const char *what, *why;
} sentences[HEALTH_COUNTED] = {
	[HEALTH_REFUSED] = {"records refused recently",
		"a limit is reached: raise records.max_records, max_memory or "
		"max_providers_per_hash"},
	[HEALTH_OVERFLOWS] = {"datagrams lost recently to receive buffer overflows",
		"requests arrive faster than they are answered, or net.core.rmem_max is too small"},
	[HEALTH_UNSENT] = {"datagrams for other servers that recently failed to send",
		"a local firewall blocks them, or there is no route; the log has the error"},
};

#define SECOND_US UINT64_C(1000000)

static const struct {
	const char *before;
	/* Ignore the problem just after the start, while the server looks for the others. */
	bool not_at_start;
	/* Ignore the problem until it has lasted this long: somebody may be about to reload. */
	uint64_t lasts_us;
	/* Log the problem only after it has lasted this long: somebody may be editing the files, or
	 * a server may be catching up. */
	uint64_t quiet_us;
} rules[HEALTH_TROUBLES] = {
	[HEALTH_CONFIG].before = "the configuration was rejected, and the next start would fail: ",
	[HEALTH_EDITED] = {"the next start would fail: ", .quiet_us = HEALTH_EDITING_S * SECOND_US},
	[HEALTH_UNREAD].lasts_us = HEALTH_DIFFERS_S * SECOND_US,
	[HEALTH_RESTART].lasts_us = HEALTH_DIFFERS_S * SECOND_US,
	[HEALTH_STARTING].quiet_us = HEALTH_MOMENT_S * SECOND_US,
	[HEALTH_ALONE].not_at_start = true,
	[HEALTH_QUORUM].not_at_start = true,
	[HEALTH_COPIES].not_at_start = true,
	[HEALTH_PARTIAL].quiet_us = HEALTH_MOMENT_S * SECOND_US,
	[HEALTH_BACKLOG].quiet_us = HEALTH_MOMENT_S * SECOND_US,
	[HEALTH_CATCHING_UP].quiet_us = HEALTH_MOMENT_S * SECOND_US,
};

static void observe(struct health *h, enum health_trouble which, uint64_t count, uint64_t now_us)
{
	if (h->grows[which].active &&
		now_us - h->grows[which].grew_us >= HEALTH_WINDOW_S * SECOND_US)
		h->grows[which].active = false;
	if (count > h->grows[which].count) {
		if (!h->grows[which].active)
			h->grows[which].start_count = h->grows[which].count;
		h->grows[which].active = true;
		h->grows[which].grew_us = now_us;
	}
	h->grows[which].count = count;
}

static bool is_stuck(const struct health *h)
{
	return h->backlog_us && h->now_us - h->backlog_us >= HEALTH_MOMENT_S * SECOND_US;
}

bool health_wants_look(const struct health *h)
{
	return h->backlog_us && !is_stuck(h);
}

/* Whether partitions that this server does not own may lack replicas. If our own partitions were
 * out of sync for long, the cause has probably lost writes to other partitions too. We cannot
 * compare those, and their owners do so only in the next periodic repair. Being out of sync after a
 * membership change is ignored, because repair compares with a returning member at once. */
static bool awaits_round(struct health *h, const struct health_facts *facts, bool was_stuck)
{
	bool counts = facts->round_us != 0 && facts->changes == h->changes &&
	              !facts->told[HEALTH_CATCHING_UP][0];

	h->changes = facts->changes;
	if (was_stuck)
		h->stuck_us = h->now_us;
	if (!counts || h->now_us - h->stuck_us >= facts->round_us + HEALTH_MOMENT_S * SECOND_US)
		h->stuck_us = 0;
	if (!counts || !facts->told[HEALTH_BACKLOG][0])
		h->backlog_us = 0;
	else if (h->backlog_us == 0)
		h->backlog_us = h->now_us;
	return h->stuck_us != 0 && !is_stuck(h);
}

void health_observe(struct health *h, const struct health_facts *facts)
{
	bool was_missing = h->told[HEALTH_ADDRESS][0] != '\0';
	bool was_stuck = is_stuck(h);

	h->now_us = facts->now_us;
	h->starting = facts->starting;
	h->lacks_memory = facts->lacks_memory;
	h->is_too_large = facts->is_too_large;
	if (facts->refused > h->grows[HEALTH_REFUSED].count)
		h->was_too_large = facts->is_too_large;
	observe(h, HEALTH_REFUSED, facts->refused, facts->now_us);
	observe(h, HEALTH_OVERFLOWS, facts->overflows, facts->now_us);
	/* While our address is missing, every send fails. Do not report that as a second reason. */
	if (was_missing || facts->told[HEALTH_ADDRESS][0])
		h->grows[HEALTH_UNSENT].count = facts->unsent;
	observe(h, HEALTH_UNSENT, facts->unsent, facts->now_us);
	for (int i = HEALTH_COUNTED; i < HEALTH_TROUBLES; i++)
		if (!h->told[i][0])
			h->since_us[i] = facts->now_us;
	/* If a reload finds that the edited settings need a restart, the grace period before they
	 * count as a problem does not start again. */
	if (h->told[HEALTH_UNREAD][0] && !h->told[HEALTH_RESTART][0])
		h->since_us[HEALTH_RESTART] = h->since_us[HEALTH_UNREAD];
	memcpy(h->told, facts->told, sizeof(h->told));
	if (awaits_round(h, facts, was_stuck))
		snprintf(h->told[HEALTH_UNCOMPARED], HEALTH_FAULT_MAX,
			"records that this server does not own may lack copies until their owners "
			"have compared them (that takes one cluster.repair_interval)");
}

bool health_counts(const struct health *h, enum health_trouble which)
{
	return h->told[which][0] && !(h->starting && rules[which].not_at_start) &&
	       h->now_us - h->since_us[which] >= rules[which].lasts_us;
}

static const char *cause_of(const struct health *h, enum health_trouble which)
{
	if (which == HEALTH_REFUSED && h->lacks_memory)
		return "out of memory: raise the process's limit (LimitDATA=, LimitAS=), or add "
		       "memory";
	if (which == HEALTH_REFUSED && h->is_too_large)
		return "the stored records fill the memory: add memory, and reload";
	if (which == HEALTH_REFUSED && h->was_too_large)
		return "the stored records did not fit in memory then; this ends by itself";
	return sentences[which].why;
}

static size_t write_reasons(
	const struct health *h, bool lasting, char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX])
{
	size_t n = 0;

	for (int i = 0; i < HEALTH_COUNTED; i++)
		if (h->grows[i].active)
			snprintf(reasons[n++], HEALTH_REASON_MAX, "%s: %" PRIu64 " (%s)",
				sentences[i].what, h->grows[i].count - h->grows[i].start_count,
				cause_of(h, (enum health_trouble)i));
	for (int i = HEALTH_COUNTED; i < HEALTH_TROUBLES; i++)
		if (health_counts(h, (enum health_trouble)i) &&
			(!lasting || h->now_us - h->since_us[i] >= rules[i].quiet_us))
			snprintf(reasons[n++], HEALTH_REASON_MAX, "%s%s",
				rules[i].before ? rules[i].before : "", h->told[i]);
	return n;
}

size_t health_reasons(const struct health *h, char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX])
{
	return write_reasons(h, false, reasons);
}

size_t health_lasting(const struct health *h, char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX])
{
	return write_reasons(h, true, reasons);
}
