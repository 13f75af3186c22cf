/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * own_limits: how much memory, and how many CPUs, this process may use.
 *
 * That is what the machine has, or less if the process is in a cgroup with a limit, as in a
 * container or a unit with MemoryMax=. Limits of ancestors apply too, so the smallest one counts:
 * memory.max in version 2, memory.limit_in_bytes in version 1 (cgroups(7)). So does memory.high
 * (MemoryHigh=), because without swap a process above it nearly stands still. A process in a
 * container cannot see the cgroups above the container's own.
 */
#ifndef DHT_SYS_OWN_LIMITS_H
#define DHT_SYS_OWN_LIMITS_H

#include <stdint.h>

uint64_t own_memory(void);

/* Whether own_memory() is the limit memory.high. */
bool own_memory_is_high(void);

/* Like own_memory(), for tests: machine is the physical memory in bytes, and root is put in front
 * of each path that is read. */
uint64_t own_memory_in(const char *root, uint64_t machine);

/* Converts a size, which may be a percentage (base/units.h), to bytes. A percentage is taken of
 * `memory`, and the result is then at least 1 MiB. */
uint64_t own_memory_share(uint64_t size, uint64_t memory);

/* Lowers `machine` to the whole CPUs that cpu.max allows, which only version 2 has. The result is
 * at least 1. root is "", except in tests. */
unsigned own_cpus_in(const char *root, unsigned machine);

#endif
