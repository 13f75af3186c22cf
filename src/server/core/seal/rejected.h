/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rejected: a list of the senders whose envelopes this server cannot decrypt, so that an
 * administrator can find the server with the wrong key. It also lists servers that are behind a NAT
 * without knowing it: they name an address of their own at which they cannot be reached.
 *
 * The list is only for people to read, because anybody who can send a datagram can get into it,
 * under any address. It has REJECTED_MAX entries; a new sender evicts the least recently seen one.
 * An entry is identified by IP, key id and kind of error, but not by port: a server sends from
 * several ports.
 *
 * An entry is removed as soon as its error is fixed: when an envelope from the same socket can be
 * decrypted, when a new run of a server at that IP completes the handshake, or when this server's
 * keys change in a way that explains the error. Another server at that IP that still has the wrong
 * key is listed again when it next sends.
 *
 * Thread-safe. A zeroed list is empty.
 */
#ifndef DHT_CORE_SEAL_REJECTED_H
#define DHT_CORE_SEAL_REJECTED_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/spin.h"

#define REJECTED_MAX 16

enum rejected_fault : uint8_t {
	REJECTED_UNKNOWN_KEY, /* encrypted with a key whose id we do not have */
	REJECTED_FORGED,      /* the id is that of our key, but the key differs; or a forgery */
	REJECTED_IN_CLEAR,    /* not encrypted, and we have keys */
	REJECTED_SEALED,      /* encrypted, and we have no keys */
	REJECTED_ELSEWHERE,   /* has the key, but names another IP as its own */
};

struct rejected_sender {
	struct ip ip;
	uint16_t port; /* the port that it sent from last */
	enum rejected_fault fault;
	uint8_t key_id; /* 0 for REJECTED_IN_CLEAR and REJECTED_ELSEWHERE */
	struct ip says; /* for REJECTED_ELSEWHERE: the IP that it names */
	uint64_t count; /* datagrams; 0: the entry is free */
	uint64_t last_ms;
};

struct rejected {
	struct spin lock;
	_Atomic(bool) any; /* false: the list is empty, so the lock and search can be skipped */
	struct rejected_sender all[REJECTED_MAX];
};

/* Records a datagram with a key or address error from this sender. The caller sets what->fault, and
 * what->key_id or what->says. */
void rejected_note(struct rejected *s, const struct addr *from, const struct rejected_sender *what,
	uint64_t now_ms);

/* Removes the error entries that a valid datagram from this address shows to be fixed. anew: the
 * sender has just completed the handshake. */
void rejected_is_right(struct rejected *s, const struct addr *from, bool anew);

/* Clears the entries about a key id that this server has just added or removed. */
void rejected_key_changed(struct rejected *s, uint8_t key_id);

/* Copies all entries, the most recent first. Returns the count. */
size_t rejected_list(struct rejected *s, struct rejected_sender out[static REJECTED_MAX]);

#endif
