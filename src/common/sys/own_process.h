/* SPDX-License-Identifier: BSD-2-Clause */
/* own_process: the resource usage of this process. */
#ifndef DHT_SYS_OWN_PROCESS_H
#define DHT_SYS_OWN_PROCESS_H

#include <stdint.h>

/* A field is 0 if the system does not report it. */
struct own_process {
	uint64_t cpu_us;       /* CPU time of all threads since the start */
	uint64_t memory_bytes; /* resident */
	uint64_t files;        /* open file descriptors */
	uint64_t files_max;
};

struct own_process own_process(void);

#endif
