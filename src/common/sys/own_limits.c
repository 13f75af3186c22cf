/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/own_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/units.h"

#define LEAST (UINT64_C(1) << 20)

enum resource { MEMORY, MEMORY_HIGH, CPUS };

static const char *const files[] = {
	[MEMORY] = "memory.max", [MEMORY_HIGH] = "memory.high", [CPUS] = "cpu.max"};

/* Lowers *limit to the number in the file, or to the quotient if it has two numbers, as cpu.max
 * does. A missing file, or "max", means no limit. */
static void heed(const char *path, uint64_t *limit)
{
	FILE *in = fopen(path, "re");
	uint64_t amount, period = 1;

	if (!in)
		return;
	if (fscanf(in, "%" SCNu64 "%" SCNu64, &amount, &period) >= 1 && period > 0 &&
		amount / period < *limit)
		*limit = amount / period;
	fclose(in);
}

/* Applies the limits of a cgroup and of all its ancestors. */
static void heed_groups(const char *mount, char *group, const char *file, uint64_t *limit)
{
	char path[4096];
	char *end = group + strlen(group);

	/* A path with ".." lies outside this process's cgroup namespace, so only the root's limit
	 * can be read. */
	if (strstr(group, "/.."))
		end = group;
	for (;;) {
		*end = '\0';
		if (snprintf(path, sizeof(path), "%s%s/%s", mount, group, file) < (int)sizeof(path))
			heed(path, limit);
		if (end == group)
			return;
		while (end > group && *--end != '/')
			;
	}
}

/* A line of /proc/self/cgroup: 0::/GROUP in version 2, NUMBER:CONTROLLERS:/GROUP in version 1. */
static void heed_line(const char *root, char *line, enum resource what, uint64_t *limit)
{
	char mount[512], *group = strstr(line, ":/");

	if (!group)
		return;
	line[strcspn(line, "\n")] = '\0';
	*group++ = '\0';
	if (strcmp(line, "0:") == 0) {
		snprintf(mount, sizeof(mount), "%s/sys/fs/cgroup", root);
		heed_groups(mount, group, files[what], limit);
	} else if (what == MEMORY && strstr(line, "memory")) {
		snprintf(mount, sizeof(mount), "%s/sys/fs/cgroup/memory", root);
		heed_groups(mount, group, "memory.limit_in_bytes", limit);
	}
}

static uint64_t find_limit(const char *root, enum resource what, uint64_t machine)
{
	char path[512], *line = NULL;
	uint64_t limit = machine;
	size_t size = 0;

	snprintf(path, sizeof(path), "%s/proc/self/cgroup", root);
	FILE *in = fopen(path, "re");
	if (!in)
		return limit;
	while (getline(&line, &size, in) > 0)
		heed_line(root, line, what, &limit);
	free(line);
	fclose(in);
	return limit;
}

unsigned own_cpus_in(const char *root, unsigned machine)
{
	unsigned cpus = (unsigned)find_limit(root, CPUS, machine);

	return cpus > 0 ? cpus : 1;
}

uint64_t own_memory_in(const char *root, uint64_t machine)
{
	return find_limit(root, MEMORY_HIGH, find_limit(root, MEMORY, machine));
}

uint64_t own_memory(void)
{
	long pages = sysconf(_SC_PHYS_PAGES), page = sysconf(_SC_PAGESIZE);

	return own_memory_in("", pages > 0 && page > 0 ? (uint64_t)pages * (uint64_t)page : LEAST);
}

bool own_memory_is_high(void)
{
	return find_limit("", MEMORY_HIGH, UINT64_MAX) == own_memory();
}

uint64_t own_memory_share(uint64_t size, uint64_t memory)
{
	uint64_t percent = size_percent(size), bytes = memory / 100 * percent;

	if (!percent)
		return size;
	return bytes > LEAST ? bytes : LEAST;
}
