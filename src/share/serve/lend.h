/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lend: the side of `dht share` of line/lend_protocol.h.
 *
 * A user gets a descriptor only of a file that he could open himself. That is judged by the modes
 * of the file and of all folders above it: each has to be his own, or open to all. Root and the
 * service's own user get any shared file. For other files the answer is the same as for none.
 */
#ifndef DHT_SHARE_SERVE_LEND_H
#define DHT_SHARE_SERVE_LEND_H

#include "folder/folders.h"

/* Answers one question. Returns false if the connection is broken. */
bool lend_answer(int connection, struct folders *folders, const uint8_t sha256[static 32]);

/* The same for a question with LEND_MANY hashes. */
bool lend_answer_many(int connection, struct folders *folders, const uint8_t *hashes);

#endif
