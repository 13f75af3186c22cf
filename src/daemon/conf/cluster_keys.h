/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cluster_keys: the file with the cluster's keys, as `dhtctl keygen` writes it.
 *
 *     # a comment
 *     64 hexadecimal digits           the first key encrypts, each one decrypts
 *     64 hexadecimal digits
 *
 * A key's id is the first byte of its BLAKE2b. Two keys with the same id cannot be told apart,
 * which is a fault.
 */
#ifndef DHT_DAEMON_CONF_CLUSTER_KEYS_H
#define DHT_DAEMON_CONF_CLUSTER_KEYS_H

#include "conf/faults.h"
#include "core/seal/seal.h"

/* Gives 0 with 1 to SEAL_KEYS_MAX keys, which the caller wipes, or a negative error with faults
 * added. setting names the file, and was written at `at`. */
int cluster_keys_read(const char *file, struct place at, const char *setting,
	struct seal_keys *keys, struct faults *f);

#endif
