/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cluster_keys: reads the file with the cluster's keys, as `dhtctl keygen` writes it.
 *
 *     # a comment
 *     64 hexadecimal digits           the first key encrypts, each one decrypts
 *     64 hexadecimal digits
 *
 * A key's id is the first byte of its BLAKE2b hash. Two keys with the same id are an error, because
 * a receiver could not tell them apart.
 */
#ifndef DHT_DAEMON_CONF_CLUSTER_KEYS_H
#define DHT_DAEMON_CONF_CLUSTER_KEYS_H

#include "conf/faults.h"
#include "core/seal/seal.h"

/* Reads 1 to SEAL_KEYS_MAX keys, which the caller must wipe. Returns 0, or a negative error with
 * messages added to f. `setting` is the setting that names the file, and `at` where it was
 * written. */
int cluster_keys_read(const char *file, struct place at, const char *setting,
	struct seal_keys *keys, struct faults *f);

#endif
