/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lend: the server side of local/lend_protocol.h, in `dht share`.
 *
 * A user gets a descriptor only of a file that he could open himself. That is judged by the modes
 * of the file and of all folders above it: each has to be his own, or open to all. Root and the
 * service's own user get any shared file. If the user may not read a file, he gets the same answer
 * as if it did not exist. That includes all image layers.
 */
#ifndef DHT_SHARE_SERVE_LEND_H
#define DHT_SHARE_SERVE_LEND_H

#include "folder/folders.h"

/* Answers a request for one file. With a share key, the answer says whether the file is private.
 * Returns false if the connection is broken. */
bool lend_answer(
	int connection, struct folders *folders, const uint8_t sha256[static 32], bool has_key);

/* Answers a request with LEND_MANY hashes. It lends no file, and only sends one byte for each hash:
 * whether the user could borrow that file. Returns false if the connection is broken. */
bool lend_answer_many(int connection, struct folders *folders, const uint8_t *hashes);

#endif
