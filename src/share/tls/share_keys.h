/* SPDX-License-Identifier: BSD-2-Clause */
/* share_keys: reads the file with the share keys. It has the form of the cluster's key file
 * (base/clusterkey.h), and the same rules for its permissions (conf/secret.h). */
#ifndef DHT_SHARE_TLS_SHARE_KEYS_H
#define DHT_SHARE_TLS_SHARE_KEYS_H

#include "conf/faults.h"
#include "share/tls/pass.h"

/* Reads 1 to SHARE_KEYS_MAX keys, which the caller must wipe. Returns 0, or a negative error with
 * messages added to f. For those messages, `setting` is the name of the setting that has the file's
 * path, or NULL, and `at` is that setting's position in the configuration. */
[[nodiscard]] int share_keys_read(const char *file, struct place at, const char *setting,
	struct share_keys *keys, struct faults *f);

/* Makes a new pass with the first key. */
void share_keys_issue(const struct share_keys *keys, bool is_for_guest, struct pass *out);

#endif
