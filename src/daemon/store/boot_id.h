/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * boot_id: which boot of the machine this is. Within one boot the boot's clock says how long ago
 * something was written, whatever was done to the wall clock since (core/keep/checkpoint.h).
 *
 * The kernel tells it below /proc/sys, which a unit may hide (ProcSubset=pid). There systemd
 * passes it in the environment (DHT_BOOT_ID=%b), which is read first.
 */
#ifndef DHT_DAEMON_STORE_BOOT_ID_H
#define DHT_DAEMON_STORE_BOOT_ID_H

#include <stdint.h>

#define BOOT_ID_LEN 16

/* Zeros when neither systemd nor the kernel tells it. */
void boot_id(uint8_t id[static BOOT_ID_LEN]);

#endif
