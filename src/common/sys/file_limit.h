/* SPDX-License-Identifier: BSD-2-Clause */
/* file_limit: raises the soft limit on open files to the hard limit. The default is kept low for
 * select(2), and a server soon reaches it. */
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
