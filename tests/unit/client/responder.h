/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * responder: a server on a loopback address, in a thread of its own. It builds its answers byte by
 * byte, without the project's own codec.
 *
 * It has a provider for every hash whose first byte is even: 10.0.0.1, port 8000. It answers
 * ANNOUNCE and WITHDRAW with the status that is the hash's second byte. It tells a new watcher at
 * once that 10.0.0.2:9 has appeared, and answers a WANT with one HAVE, but does neither when the
 * hash's second byte is 9. It is too full to watch a hash whose second byte is 3. EXIT with
 * "sesame" closes the socket.
 */
#ifndef DHT_TESTS_UNIT_CLIENT_RESPONDER_H
#define DHT_TESTS_UNIT_CLIENT_RESPONDER_H

#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

struct responder {
	char address[32]; /* "127.8.0.1:40000", for struct dht_options */
	int fd, reply_fd, stop_fd;
	pthread_t thread;
	/* The server that it lists beside itself; NULL: it lists 10.0.0.1 and .2. */
	_Atomic(const struct responder *) knows;
	struct sockaddr_in at;
	_Atomic(bool) silent;      /* receives but never answers */
	_Atomic(bool) reply_apart; /* answers from another port */
	_Atomic(bool) deaf;        /* ignores the next EXIT */
	_Atomic(unsigned) lag_ms;  /* virtual time that passes after each datagram (test_clock.h) */
	_Atomic(uint8_t) prompt_type;   /* no time passes after a message of this type; 0: none */
	_Atomic(uint8_t) ignored_type;  /* messages of this type get no answer; 0: none */
	_Atomic(unsigned) received[32]; /* messages, by type */
	_Atomic(unsigned) ports;        /* changes of port from GET to GET */
	_Atomic(unsigned) biggest;      /* length of the longest datagram received */
	in_port_t last_port;
	/* The providers of every hash, instead of those above; to be set before the first LOOKUP.
	 */
	_Atomic(const struct sockaddr_in *) providers;
	_Atomic(uint8_t) provider_count;
};

/* Listens on 127.8.0.(1 + i), at any free port. */
void responder_start(struct responder *r, unsigned i);
void responder_stop(struct responder *r);

/* Waits until the responder has received count messages of a type. Fails when that takes too long,
 * or when it has received more. */
void responder_expect(struct responder *r, uint8_t type, unsigned count);

/* Writes an address "127.8.0.(1 + i):PORT" where no server listens. */
void responder_nobody(char address[static 32], unsigned i);

#endif
