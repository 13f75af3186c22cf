/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * own_memory: how much memory this process may have.
 *
 * That is the machine's memory, or less when the process is in a control group with a limit, as in
 * a container or a unit with MemoryMax=. A group's limit also holds for all groups inside of it, so
 * the lowest one counts: memory.max in version 2, memory.limit_in_bytes in version 1 (cgroups(7)).
 * A process in a container cannot see the groups above the container's, which is the root for it.
 */
#ifndef DHT_SYS_OWN_MEMORY_H
#define DHT_SYS_OWN_MEMORY_H

#include <stdint.h>

uint64_t own_memory(void);

/* The same for a machine with so many bytes, and with root in front of each file's name. */
uint64_t own_memory_in(const char *root, uint64_t machine);

/* The bytes that a size (base/units.h) stands for. A share of the memory is at least 1 MB. */
uint64_t own_memory_share(uint64_t size, uint64_t memory);

#endif
