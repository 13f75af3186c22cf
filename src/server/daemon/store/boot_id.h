/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * boot_id: reads the id that identifies the machine's current boot. If a file was written in the
 * same boot, CLOCK_BOOTTIME gives its age even if the wall clock has been changed since
 * (core/keep/checkpoint.h).
 *
 * The kernel provides the id under /proc/sys, which a systemd unit may hide (ProcSubset=pid). So
 * the unit passes it in the environment (DHT_BOOT_ID=%b), which is read first.
 */
#ifndef DHT_DAEMON_STORE_BOOT_ID_H
#define DHT_DAEMON_STORE_BOOT_ID_H

#include <stdint.h>

#define BOOT_ID_LEN 16

/* Writes the boot id, or zeros if neither systemd nor the kernel provides it. */
void boot_id(uint8_t id[static BOOT_ID_LEN]);

#endif
