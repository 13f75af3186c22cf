/* SPDX-License-Identifier: BSD-2-Clause */
#include "sys/own_process.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "sys/clock.h"

/* The second number in statm is the resident memory, in pages. */
static uint64_t resident(void)
{
	FILE *f = fopen("/proc/self/statm", "re");
	uint64_t pages = 0;

	if (!f)
		return 0;
	if (fscanf(f, "%*u %" SCNu64, &pages) != 1)
		pages = 0;
	fclose(f);
	return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* Counts the open descriptors, except the one that opendir() itself uses. */
static uint64_t open_files(void)
{
	DIR *d = opendir("/proc/self/fd");
	const struct dirent *e;
	uint64_t n = 0;

	if (!d)
		return 0;
	while ((e = readdir(d)))
		n += e->d_name[0] != '.';
	closedir(d);
	return n ? n - 1 : 0;
}

struct own_process own_process(void)
{
	struct rlimit limit = {};

	getrlimit(RLIMIT_NOFILE, &limit);
	return (struct own_process){
		.cpu_us = clock_read_us(CLOCK_PROCESS_CPUTIME_ID),
		.memory_bytes = resident(),
		.files = open_files(),
		.files_max = limit.rlim_cur,
	};
}
