/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lend_protocol: how one program of this machine lends an open file to another, over a Unix socket.
 *
 *     dht fetch ── a SHA-256: 32 bytes ──▶ dht share, at a socket of agent_protocol.h
 *               ◀── one byte, 1 for a private file, and a descriptor if it has the file ──
 *               ── LEND_MANY of them ──▶
 *               ◀── a byte for each: 1 if it has the file ──
 *
 * One connection may carry several requests.
 *
 * No path is sent: it would show names to the borrower. Each end checks the other's user, and the
 * borrower verifies what it gets.
 */
#ifndef DHT_SHARE_LOCAL_LEND_PROTOCOL_H
#define DHT_SHARE_LOCAL_LEND_PROTOCOL_H

#define LEND_QUESTION_LEN 32
#define LEND_MANY         128 /* hashes in one request */
#define LEND_MANY_LEN     (LEND_MANY * LEND_QUESTION_LEN)

/* Sends the answer. file: -1 for none; the caller still owns it. Returns false on an error. */
bool lend_send(int connection, int file, bool is_private);

/* Waits for the answer, for wait_ms at most. Sets *file to a descriptor, or to
 * -1 for none. Returns false if there was no answer. */
bool lend_receive(int connection, int wait_ms, int *file, bool *is_private);

#endif
