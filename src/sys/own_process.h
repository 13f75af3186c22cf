/* SPDX-License-Identifier: BSD-2-Clause */
/* own_process: what this process takes of the machine. */
#ifndef DHT_SYS_OWN_PROCESS_H
#define DHT_SYS_OWN_PROCESS_H

#include <stdint.h>

/* What the system does not tell is 0. */
struct own_process {
	uint64_t cpu_us;       /* processor time of all threads since the start */
	uint64_t memory_bytes; /* resident */
	uint64_t files;        /* open file descriptors */
	uint64_t files_max;
};

struct own_process own_process(void);

#endif
