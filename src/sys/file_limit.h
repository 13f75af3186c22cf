/* SPDX-License-Identifier: BSD-2-Clause */
/* file_limit: lets the process open as many files as it may. The soft limit, which is low for the
 * sake of select(2), is soon reached. */
#ifndef DHT_SYS_FILE_LIMIT_H
#define DHT_SYS_FILE_LIMIT_H

#include <sys/resource.h>

static inline void file_limit_raise(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
}

#endif
